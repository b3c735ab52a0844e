import { describe, expect, test } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { onEsxi, restoreToShared, vmcl } from './run/admin.ts';
import { moveStorage, reboot, withStores } from './run/chores.ts';
import { power, uuid } from './run/web.ts';

describe('autostart that Minime holds on ESXi', () => {
  test.each([false, true])('starts the VM after a reboot; its storage was moved: %s', (isMoved) =>
    VmwareSite.run(withStores, async (site) => {
      await steps.protectHosts(site);
      await site.wait(60);
      if (isMoved) await moveStorage(site, 'ssd');
      await reboot(site, 'e1');
      expect(site.runsOn('web')).toEqual(['e1']);
    }),
  );

  test.each(['a reboot', 'a power cut'])('does not start the old files of a copied VM after %s', (how) =>
    VmwareSite.run(withStores, async (site) => {
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
      await site.wait(60);
      site.esxi.shutDownVm('web');
      site.esxi.add({ vms: [{ name: 'web-new', uuid, host: 'e1', datastore: 'ssd' }] });
      await site.wait(150);
      if (how === 'a reboot') await reboot(site, 'e1');
      else {
        site.esxi.cutPower('e1');
        site.esxi.powerOn('e1', 120_000);
        await site.wait(400);
      }
      expect(site.esxi.runsOn('web')).toEqual([]);
    }),
  );

  test('starts a VM whose clone with the same UUID runs on another host, as ESXi did', () =>
    VmwareSite.run({ ...onEsxi, vms: [steps.web, { name: 'shop', uuid, host: 'e2' }] }, async (site) => {
      await steps.protectHosts(site);
      await site.wait(60);
      await reboot(site, 'e1');
      expect(site.esxi.runsOn('web')).toEqual(['e1']);
    }));

  test('names the VM if protection ends while its host is off', () =>
    VmwareSite.run(onEsxi, async (site) => {
      await steps.protectHosts(site);
      await site.wait(60);
      await site.order('n1', 'vmware.planStop', { name: 'e1', stopped: true });
      site.esxi.shutDownVm('web');
      await site.wait(30);
      site.esxi.shutDown('e1');
      await site.wait(30);
      await steps.protectHosts(site, []);
      site.esxi.powerOn('e1', 30_000);
      await site.wait(120);
      expect(site.mails.join()).toContain('web is off: it had no autostart');
    }));
});

describe('two machines with a local folder at one path, as with Workstation', () => {
  /** e2 gets a VM with the `.vmx` that web has on e1. */
  async function addNamesake(site: VmwareSite, vm: { uuid: string; running: boolean }): Promise<void> {
    const { path } = site.esxi.datastore('local');
    Object.assign(site.esxi.datastore('local2'), { path, folders: new Set([path]) });
    site.esxi.add({ vms: [{ name: 'web', host: 'e2', ...vm }] });
    await site.wait(60);
  }
  const plain = { ...onEsxi, vms: [{ name: 'web', host: 'e1' }] };

  test('do not take another VM for the one that is down', () =>
    VmwareSite.run(plain, async (site) => {
      await addNamesake(site, { uuid: uuidOf('another'), running: true });
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
      await site.wait(30);
      site.esxi.cutPower('e1');
      await site.wait(300);
      site.esxi.powerOn('e1', 30_000);
      await site.wait(300);
      expect(site.esxi.state('e1').vms).toMatchObject([{ power: 'on' }]);
    }));

  test('do not start an old copy beside the VM', () =>
    VmwareSite.run(plain, async (site) => {
      await addNamesake(site, { uuid, running: false });
      await steps.act(site, 'e2', 'start');
      await site.wait(120);
      expect(site.runsOn('web')).toEqual(['e1']);
    }));

  test('do not back up an old copy in place of the VM', () =>
    VmwareSite.run(plain, async (site) => {
      await addNamesake(site, { uuid, running: false });
      site.write('web');
      site.esxi.cutPower('e1');
      await site.wait(60);
      await expect(site.backUp('web')).rejects.toThrow('same UUID');
    }));
});

test('the .vmx that is kept is that of the VM, not of an outdated copy beside it', () =>
  VmwareSite.run(onEsxi, async (site) => {
    const { point } = await site.backUp('web');
    await site.wait(30);
    site.esxi.cutPower('e1');
    await site.wait(60);
    await restoreToShared(site, 'n2');
    site.esxi.powerOn('e1', 30_000);
    await site.wait(120);
    site.esxi.shutDownVm('web');
    await power(site, 'n2', 'shut-down');
    await site.outcome(site.host('n2').hypervisor.undefine(uuid));
    const to = { kind: 'vmware', host: 'e1', datastore: 'local' } as const;
    await site.work('restore', { folder: repository, vm: uuid, point: point.name, to });
    await site.wait(300);
    expect(await vmcl(site, 'n1', 'vmware vmx web')).toContain('web-sda.vmdk');
  }));

test('removing a silent ESXi host by force names the VMs whose autostart stays off', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.protectHosts(site);
    await site.wait(60);
    site.esxi.set('e1', { connected: false });
    const said = await vmcl(site, 'n1', 'vmware remove e1 --force');
    expect(said).toMatch(/^0/);
    await site.wait(120);
    expect([said, ...site.letters.map(({ text }) => text)].join()).toContain('autostart');
  }));

test.each([
  ['force-off', 0],
  ['force-off', 14],
  ['shut-down', 10],
])('a VM fails over although its clone gets %s %i s after the loss', (action, afterS) =>
  VmwareSite.run({ linux: {}, vms: [steps.web, { name: 'shop', uuid, host: 'e2' }] }, async (site) => {
    await steps.protectHosts(site);
    await site.wait(60);
    site.esxi.cutPower('e1');
    await site.wait(afterS);
    await site.order('n1', 'vmware.act', { host: 'e2', uuids: [uuid], action });
    await site.wait(400);
    expect([site.esxi.runsOn('web'), site.esxi.runsOn('shop')]).toEqual([['e2'], []]);
  }),
);
