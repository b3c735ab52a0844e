import { beforeAll, expect, it } from 'vitest';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { boot, kill, power, uuid } from './run/web.ts';

// Virtual time does not wait for an import.
beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

const withHosts = (linux, play) =>
  VmwareSite.run(
    {
      hosts: [],
      datastores: [],
      linux: { ...linux, sharesNothing: true, vms: [{ name: 'web', host: 'n3', local: true }] },
    },
    play,
  );

async function expectSaved(site) {
  for (const host of ['n1', 'n3']) {
    const { quorumDisks } = site.host(host);
    expect(await site.outcome(quorumDisks.mounted())).toContainEqual(expect.objectContaining({ home: host }));
    await site.outcome(quorumDisks.publish(host));
  }
}

async function goOnAlone(site, host, other) {
  await boot(site, host);
  await site.order(host, 'fence.confirm', { target: other });
  await site.wait(60);
}

it.each([
  ['n1', 'n3'],
  ['n3', 'n1'],
])('definitions are saved again after %s and then %s have gone on alone', (first, second) =>
  withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
    await kill(site, second);
    await kill(site, first);
    await goOnAlone(site, first, second);
    await kill(site, first);
    await goOnAlone(site, second, first);
    await boot(site, first);
    await site.wait(120);
    await expectSaved(site);
  }),
);

it('a host that has tried in vain to take a disk over still stores it for a later holder', () =>
  withHosts({}, async (site) => {
    for (const host of site.members) site.cluster.kill(host);
    await boot(site, 'n1');
    await expect(site.outcome(site.host('n1').quorumDisks.mount('n3'))).rejects.toThrow('majority');
    await kill(site, 'n1');
    for (const host of ['n2', 'n3', 'n1']) await boot(site, host);
    await kill(site, 'n2');
    await site.wait(120);
    await expectSaved(site);
  }));

it.each([8, 10, 12])(
  'a VM that started while the partner was off fails over %i s after its power-on',
  (seconds) =>
    withHosts({ hosts: ['n1', 'n3'], witness: true }, async (site) => {
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 900 } },
      });
      await site.wait(40);
      await power(site, 'n3', 'shut-down');
      await kill(site, 'n1');
      await power(site, 'n3', 'start');
      site.cluster.powerOn('n1');
      await site.wait(seconds);
      await kill(site, 'n3');
      expect(site.runsOn('web')).toEqual(['n1']);
    }),
);
