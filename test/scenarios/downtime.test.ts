import { expect, it } from 'vitest';
import { downSince, durationOf } from '../../src/contract/cluster/failover.ts';
import { setDiskFault } from '../../src/embedded/breakage.ts';
import { allowKvm, localStores, protectHosts, small, web } from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { withSite } from '../esxi-disasters/withSite.ts';
import { parseCommands } from './run/commands.ts';
import { outcomeOf } from './run/outcome.ts';
import { Scenario, scenarioClusterSchema } from './run/scenario.ts';

it('a dead ESXi host shows after one missed poll, and downtime counts from its last answer', () =>
  VmwareSite.run(
    { hosts: [{ name: 'e1' }, { name: 'e2' }], vms: [{ name: 'web', host: 'e1' }] },
    async (site) => {
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
      await site.wait(30);
      const lastSeen = async () => (await site.section()).keeper?.hosts.map((host) => host.lastSeen);
      expect(await lastSeen()).toEqual([undefined, undefined]);
      const cutAt = site.clock.now();
      site.esxi.cutPower('e1');
      await site.wait(10);
      const [seen, other] = await lastSeen();
      expect([seen <= cutAt, seen > cutAt - 4000, other]).toEqual([true, true, undefined]);

      await site.wait(90);
      const { history } = (await site.order('n1', 'status', {})).sections;
      expect(downSince(history.failovers.find(({ ofVmware }) => ofVmware))).toBe(seen);
      expect(site.letters.map(({ text }) => text).join()).toMatch(/Now on e2: \w/);
      const said = Number(/down for up to (\d+) s/.exec(site.letters.map(({ text }) => text).join())?.[1]);
      expect(said).toBe(Math.ceil(durationOf(history.failovers.find(({ ofVmware }) => ofVmware)) / 1000));
      expect(said).toBeGreaterThanOrEqual((site.starts.at(-1).at - cutAt) / 1000);
    },
  ));

it('the downtime of a KVM host counts from its power cut', async () => {
  const hosts = ['n1', 'n2', 'n3'].map((name) => ({ name }));
  const scenario = new Scenario(
    scenarioClusterSchema.parse({ hosts, vms: [{ name: 'db', host: 'n1' }] }),
    parseCommands('at 0s kill n1\nuntil 100s'),
  );
  await scenario.run();
  const cutAt = scenario.clock.now() - scenario.now;
  const { records } = await outcomeOf(scenario.cluster);
  scenario.cluster.close();
  expect(downSince(records[0].record.times)).toBeCloseTo(cutAt, -1);
});

it('the downtime includes a VM that starts after its failover has ended', () =>
  VmwareSite.run(
    { hosts: [{ name: 'e1' }, { name: 'e2' }], vms: [{ name: 'web', host: 'e1' }] },
    async (site) => {
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
      await site.wait(30);
      site.esxi.cutPower('e1');
      site.esxi.set('e2', { maintenance: true });
      await site.wait(200);
      site.esxi.set('e2', { maintenance: false });
      await site.wait(120);
      const { history } = (await site.order('n1', 'status', {})).sections;
      expect(durationOf(history.failovers.find(({ ofVmware }) => ofVmware))).toBeGreaterThan(200_000);
      expect(site.letters.map(({ text }) => text).join()).toMatch(/down for up to [4-6] min/);
    },
  ));

it.each(['n1', 'n2'])('the downtime includes the time without a keeper, until %s took over', (next) =>
  withSite({}, async ({ esxi, keepers, wait, mails }) => {
    await wait(600);
    esxi.cutPower('e1');
    keepers.kill();
    await wait(200);
    keepers.start(next);
    await wait(90);
    expect(mails()).toMatch(/down for up to [4-6] min/);
  }),
);

it('the downtime survives the loss of the quorum disk that the keeper had', () =>
  VmwareSite.run(
    { linux: {}, hosts: [{ name: 'e1' }, { name: 'e2' }], vms: [{ name: 'web', host: 'e1' }] },
    async (site) => {
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
      await site.wait(600);
      setDiskFault(site.cluster, 'n1', 'gone');
      await site.until(({ problems }) => problems.some(({ id }) => id === 'vmware-no-keeper'), 'n3');
      const cutAt = site.clock.now();
      site.esxi.cutPower('e1');
      await site.wait(200);
      const { history } = (await site.order('n2', 'status', {})).sections;
      const since = downSince(history.failovers.find(({ ofVmware }) => ofVmware));
      expect([since <= cutAt, since > cutAt - 360_000]).toEqual([true, true]);
    },
  ));

it('a failover to KVM tells the age of its backup, and the same downtime as its record', () =>
  VmwareSite.run({ ...small, vms: [web], datastores: localStores }, async (site) => {
    await protectHosts(site);
    await allowKvm(site);
    await site.wait(300);
    site.esxi.cutPower('e1');
    await site.phase('web', 'moved');
    await site.wait(30);
    const { history, vmware } = (await site.order('n1', 'status', {})).sections;
    expect(vmware.moves[0].offAt).toBe(downSince(history.failovers.find(({ ofVmware }) => ofVmware)));
    expect(site.letters.map(({ text }) => text).join()).toMatch(
      /from its backup, and has lost up to [67] min/,
    );
  }));
