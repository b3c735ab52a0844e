import { expect, test } from 'vitest';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { withHost } from '../../src/host/cluster/vmware-access/reach.ts';
import { onEsxi, onSingle, restoreToShared, vmcl } from './run/admin.ts';
import { boot, kill, power, uuid, withWeb } from './run/web.ts';

test('a VM of an unprotected ESXi host keeps its autostart when it is restored on a single host', () =>
  VmwareSite.run(onSingle, async (site) => {
    await site.backUp('web');
    site.esxi.cutPower('e1');
    await site.wait(60);
    await restoreToShared(site, 'n1');
    await site.wait(60);
    await kill(site, 'n1');
    await boot(site, 'n1');
    await site.wait(300);
    expect(site.runsOn('web')).toEqual(['n1']);
  }));

test('vmcl autostart forget also ends an autostart that was kept', () =>
  withWeb({ local: true, autostart: true }, async (site) => {
    expect(await vmcl(site, 'n3', 'autostart keep web')).toMatch(/^0/);
    expect(await vmcl(site, 'n3', 'autostart forget web')).toMatch(/^0/);
    await power(site, 'n3', 'shut-down');
    await site.wait(30);
    await kill(site, 'n3');
    await boot(site, 'n3');
    expect(site.runsOn('web')).toEqual([]);
  }));

test('a single host keeps the autostart of its router when it grows', () =>
  VmwareSite.run(
    { hosts: [], linux: { single: true, vms: [{ name: 'web', host: 'n1', local: true, autostart: true }] } },
    async (site) => {
      expect(await vmcl(site, 'n1', 'autostart keep web')).toMatch(/^0/);
      await site.outcome(site.membership.grow(['n2', 'n3']));
      await site.wait(200);
      expect(site.copies('web')).toMatchObject([{ autostartOn: ['n1'] }]);
    },
  ));

test('a new VM in the folder of a deleted one does not inherit its held autostart', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.protectHosts(site);
    await site.wait(30);
    await steps.act(site, 'e1', 'force-off');
    const id = site.esxi.state('e1').vms[0]?.id ?? '';
    await site.outcome(withHost(site.host(), 'e1', ({ vmware }) => vmware.unregister(id)));
    site.esxi.datastore('local').files.clear();
    const { folders, path } = site.esxi.datastore('local');
    folders.delete(`${path}/web`);
    await site.wait(300);
    site.esxi.add({
      vms: [{ name: 'web', host: 'e1', running: false, uuid: '564d0000-0000-4000-8000-000000000001' }],
    });
    await site.wait(30);
    site.esxi.shutDown('e1');
    await site.wait(60);
    site.esxi.powerOn('e1', 30_000);
    await site.wait(200);
    expect(site.esxi.state('e1').vms.map((vm) => vm.power)).toEqual(['off']);
  }));

test('a VM keeps its autostart when it is brought back on another ESXi host', () =>
  VmwareSite.run(onEsxi, async (site) => {
    const { point } = await site.backUp('web');
    site.esxi.cutPower('e1');
    await site.wait(60);
    const to = { kind: 'vmware', host: 'e2', datastore: 'local2' } as const;
    await site.work('restore', { folder: repository, vm: uuid, point: point.name, to });
    await site.wait(120);
    expect(site.esxi.state('e2').vms).toMatchObject([{ autostart: true }]);
  }));

test('an admin ends an autostart that Minime holds', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.protectHosts(site);
    await site.wait(30);
    expect(await vmcl(site, 'n1', 'vmware forget-autostart web')).toMatch(/^0/);
    await steps.act(site, 'e1', 'force-off');
    site.esxi.shutDown('e1');
    await site.wait(60);
    site.esxi.powerOn('e1', 30_000);
    await site.wait(120);
    expect(site.runsOn('web')).toEqual([]);
    expect(await vmcl(site, 'n1', 'vmware forget-autostart web')).toContain('holds no autostart');
  }));
