import { expect, test } from 'vitest';
import { fillDisk, setDiskFault } from '../../src/embedded/breakage.ts';
import { stallDisk } from '../../src/embedded/testing/breakage.ts';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { restoreToShared, vmcl } from './run/admin.ts';
import { boot, kill, power, restore, uuid, withWeb } from './run/web.ts';

const onE1 = (vm = {}) => ({
  linux: {},
  datastores: [{ name: 'shared' }, ...steps.localStores],
  vms: [{ name: 'web', host: 'e1', ...vm }],
});

test('autostart is taken over while the quorum disk hangs', () =>
  withWeb({ local: true }, async (site) => {
    stallDisk(site.cluster, 'n3');
    await site.wait(20);
    await site.outcome(site.host('n3').hypervisor.setAutostart(uuid, true));
    await site.wait(400);
    await kill(site, 'n3');
    await restore(site, 'n1');
    await boot(site, 'n3');
    expect(site.runsOn('web')).toEqual(['n1']);
  }));

test.each([
  ['is full', fillDisk, false],
  ['is full, and the keeper reboots', fillDisk, true],
  ['hangs', stallDisk, false],
])("a VM fails over that was started while the keeper's disk %s", (_, breakDisk, reboots) =>
  VmwareSite.run(onE1({ running: false }), async (site) => {
    await steps.protectHosts(site);
    await site.wait(60);
    breakDisk(site.cluster, 'n1');
    await site.wait(2);
    await steps.act(site, 'e1', 'start');
    await site.wait(40);
    site.esxi.cutPower('e1');
    site.cluster.kill('n1');
    if (reboots) site.cluster.powerOn('n1');
    await site.wait(600);
    expect(site.runsOn('web')).toEqual(['e2']);
  }),
);

test.each(['shut-down', 'force-off'] as const)('a %s that ESXi never got leaves the failover on', (action) =>
  VmwareSite.run(onE1(), async (site) => {
    await steps.protectHosts(site);
    site.esxi.set('e1', { sshOn: false });
    await steps.act(site, 'e1', action);
    await site.wait(60);
    site.esxi.cutPower('e1');
    await site.wait(5);
    await expect(steps.act(site, 'e1', action)).rejects.toThrow('e1');
    await site.wait(200);
    expect(site.runsOn('web')).toEqual(['e2']);
  }),
);

test.each(['gone', 'read-only'] as const)('a shutdown that a %s quorum disk misses is reported', (fault) =>
  withWeb({}, async (site) => {
    setDiskFault(site.cluster, 'n3', fault);
    await site.wait(5);
    const { results } = await power(site, 'n3', 'shut-down');
    expect(results[0].unsaved.message).toBe('n3 has stopped web, but cannot save that it is to stay off.');
    await site.wait(30);
    const { events } = await site.outcome(
      site.host('n1').peers.call('n3', 'events.list', {}, { timeoutMs: 3000 }),
    );
    expect(events.map(({ text }) => text).join()).toContain('n3 cannot save that it has stopped web');
  }),
);

test.each(['shut-down', 'start'] as const)('a %s that is saved has no such warning', (action) =>
  withWeb({}, async (site) => {
    if (action === 'start') await power(site, 'n3', 'shut-down');
    expect((await power(site, 'n3', action)).results).toEqual([{ uuid }]);
  }),
);

test.each([5, 18, 30])('no other copy is chosen %i s after the keeper died during a power-on', (seconds) =>
  VmwareSite.run(
    { ...onE1({ settings: { 'uuid.action': 'keep' } }), datastores: [{ name: 'shared', type: 'nfs' }] },
    async (site) => {
      await site.backUp('web');
      site.esxi.cutPower('e1');
      await site.wait(60);
      await restoreToShared(site, 'n2');
      await power(site, 'n2', 'shut-down');
      site.esxi.powerOn('e1');
      await site.wait(200);
      expect(await vmcl(site, 'n1', 'copies choose web --host e1 --yes')).toMatch(/^0/);
      await steps.protectHosts(site);
      await steps.act(site, 'e1', 'start');
      await site.wait(90);
      site.esxi.cutPower('e1');
      await site.wait(70);
      site.cluster.kill('n1');
      await site.wait(seconds);
      expect(await vmcl(site, 'n2', 'copies choose web --host n2 --yes')).toMatch(
        /is being started|runs on e2|may run on n1/,
      );
      await site.wait(200);
      expect(site.runsOn('web')).toEqual(['e2']);
    },
  ),
);

test('a VM gets its autostart although nobody could read why it had stopped', () =>
  VmwareSite.run(onE1({ autostart: true, datastore: 'local' }), async (site) => {
    await steps.protectHosts(site);
    await site.wait(60);
    site.esxi.set('e1', { sshOn: false });
    site.esxi.shutDownVm('web');
    await site.wait(90);
    site.esxi.shutDown('e1');
    await site.wait(30);
    site.esxi.powerOn('e1');
    site.esxi.set('e1', { sshOn: true });
    await site.wait(300);
    expect(site.runsOn('web')).toEqual(['e1']);
  }));

test('the last view of a killed agent is not shown as current', () =>
  VmwareSite.run({ ...onE1(), linux: { hosts: ['n1'], single: true } }, async (site) => {
    await steps.protectHosts(site);
    const { boot } = site.cluster.host('n1');
    if (boot !== undefined) site.cluster.agents.mask(boot);
    await site.wait(330);
    expect((await site.problems()).find(({ id }) => id === 'vmware-no-keeper')?.remedy).toContain('web');
  }));

test('a failed move is still shown beside a killed agent', () =>
  VmwareSite.run({ ...onE1(), linux: { hosts: ['n1'], single: true } }, async (site) => {
    site.esxi.set('e1', { sshOn: false });
    await steps.order(site, { ...steps.prepare, to: 'n1' });
    await site.phase('web', 'failed');
    const { boot } = site.cluster.host('n1');
    if (boot !== undefined) site.cluster.agents.mask(boot);
    await site.wait(330);
    expect((await site.problems()).map(({ id }) => id)).toContain('vmware-move-failed');
  }));
