import { expect, it } from 'vitest';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { stateOf } from '../../src/health/judge.ts';
import { selectClusters } from '../../src/health/site/clusters.ts';
import { stopEstimateOf, stopFacts } from '../../src/health/site/stopEstimate.ts';
import { vmcl } from '../released/make/samples/siteRecorder.ts';
import { problemIds, withSite } from './run/routineSite.ts';

const kind = 'three with shared storage';

async function estimate(site, host = 'n1') {
  const state = stateOf((await site.health(host)).reports, { id: site.cluster.id, name: 'site' });
  return stopEstimateOf(selectClusters(state)[0], stopFacts(state));
}
const lastStops = async (site, host) =>
  Object.fromEntries(
    (await estimate(site, host)).tiers.flatMap(({ vms }) => vms.map((vm) => [vm.name, vm.last])),
  );
const took = (seconds) => ({
  outcome: 'off',
  seconds: expect.toSatisfy((s) => s >= seconds && s <= seconds + 2),
});

async function stopAndReturn(site, withinS) {
  const begun = site.clock.elapsed();
  await site.order('n1', 'site.stop', { withinS });
  await site.wait(withinS + 60, () =>
    site.members.every((name) => site.cluster.host(name).boot === undefined),
  );
  const seconds = (site.clock.elapsed() - begun) / 1000;
  for (const name of site.members) site.cluster.powerOn(name);
  await site.wait(120);
  return seconds;
}

it('a stop of the site is measured, and the next one takes as long as the estimate says', () =>
  withSite(
    kind,
    async (site) => {
      const tiers = [
        { ...initialPolicy.tiers[0], name: 'Data', vms: [uuidOf('db')] },
        ...initialPolicy.tiers,
      ];
      await site.order('n1', 'policy.set', { policy: { ...initialPolicy, tiers }, editedBy: 'ann' });
      await stopAndReturn(site, 600);
      expect(await lastStops(site)).toMatchObject({ db: took(100), web: took(100) });
      const { totalS, withinS, areHostsMeasured } = await estimate(site);
      expect(areHostsMeasured).toBe(true);
      const realS = await stopAndReturn(site, withinS);
      expect(totalS - realS).toSatisfy((spare) => spare >= 0 && spare <= 35);

      await vmcl(site, 'n2', 'site ups 200');
      expect(await problemIds(site)).toContain('warning site-stop-too-long');
      expect(JSON.stringify(await vmcl(site, 'n3', 'site estimate'))).toContain(`--within ${withinS}`);
      await vmcl(site, 'n2', 'site ups 300');
      expect(await problemIds(site)).not.toContain('warning site-stop-too-long');

      await stopAndReturn(site, 60);
      expect((await lastStops(site)).web).toMatchObject({ outcome: 'forced' });
      expect((await estimate(site)).tiers[0].seconds).toBeGreaterThanOrEqual(100);
    },
    100_000,
  ));

it('the time of an admin’s shutdown follows the VM when its host dies', () =>
  withSite(
    kind,
    async (site) => {
      for (const action of ['shut-down', 'start'])
        await site.order('n2', 'vm.power', { uuids: [uuidOf('web')], action });
      await site.wait(20);
      site.cluster.kill('n2');
      await site.wait(60);
      expect(await lastStops(site)).toMatchObject({ db: undefined, web: took(40) });
    },
    40_000,
  ));

it('counts the VMs of ESXi hosts once those are protected', () =>
  VmwareSite.run({ vms: [{ name: 'erp', host: 'e1' }] }, async (site) => {
    for (const action of ['shut-down', 'start'])
      await site.order('n1', 'vmware.act', { host: 'e1', uuids: [uuidOf('erp')], action });
    await site.wait(30);
    expect(await lastStops(site)).not.toHaveProperty('erp');
    await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
    await site.wait(30);
    expect((await lastStops(site)).erp).toMatchObject({ outcome: 'off' });
  }));

it('a single host measures its VMs when it stops as a site, and warns too', () =>
  VmwareSite.run(
    { hosts: [], linux: { single: true, vms: [{ name: 'db', host: 'n1', local: true, autostart: true }] } },
    async (site) => {
      await site.order('n1', 'site.setUps', { seconds: 60 });
      expect(await problemIds(site)).toContain('warning site-stop-too-long');
      await stopAndReturn(site, 300);
      expect((await lastStops(site)).db).toMatchObject({ outcome: 'off' });
      expect(await problemIds(site)).not.toContain('warning site-stop-too-long');
    },
  ));
