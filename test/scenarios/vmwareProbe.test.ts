import { expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { changeHost, vmwareSettings } from '../../src/host/cluster/vmware-access/settings.ts';
import { askForProbe, removeVmwareHost } from '../../src/host/vmware/admin.ts';

const web = { name: 'web', host: 'e1', datastore: 'shared' };
const linux = {};

async function probed(site: VmwareSite) {
  await site.outcome(askForProbe(site.host(), 'e1'));
  const { settings } = await site.until((now) => now.settings.hosts[0]?.probeWanted !== true);
  const steps = settings.hosts[0]?.probe?.steps ?? [];
  return steps.flatMap(({ step, result }) => (result === 'passed' ? [] : `${step} ${result}`));
}

const protectAsEarlierRelease = (site: VmwareSite) =>
  site.outcome(
    vmwareSettings.change(site.host().engine, (settings) => ({
      ...settings,
      hosts: settings.hosts.map((host) => ({
        ...host,
        protected: true,
        probe: { ...host.probe, locks: undefined },
      })),
    })),
  );

it('probes, clones and cleans up beside larger datastores that refuse writes', () => {
  const datastores = [
    { name: 'datastore1', hosts: ['e1'] },
    { name: 'iso', type: 'nfs', capacity: 6000, access: 'read-only' },
    { name: 'squashed', type: 'nfs', capacity: 5000, access: 'denied' },
  ];
  return VmwareSite.run({ linux, datastores, vms: [{ ...web, datastore: 'datastore1' }] }, async (site) => {
    expect(await probed(site)).toEqual(['lock skipped', 'takeover skipped']);
    site.esxi.set('e1', { nfcOn: false });
    await site.backUp('web');
    const starts = site.esxi.record.starts.length;
    await site.wait(130);
    expect([site.esxi.record.starts.length, site.leftovers(), (await site.section()).problems]).toEqual([
      starts,
      [],
      [],
    ]);
    await site.outcome(removeVmwareHost(site.host(), { name: 'e1' }));
  });
});

it('tries each datastore after an update, says which loses its protection, and fails over on the other', () => {
  const datastores = [{ name: 'shared' }, { name: 'nas', type: 'nfs41', capacity: 100, locking: false }];
  return VmwareSite.run(
    { linux, datastores, vms: [web, { name: 'db', host: 'e1', datastore: 'nas' }] },
    async (site) => {
      await protectAsEarlierRelease(site);
      const { settings } = await site.until((now) => now.settings.hosts.every(({ probe }) => probe?.locks));
      expect(settings.hosts[0]?.probe?.locks).toMatchObject([
        { name: 'shared', proved: true, tried: { reload: 'accepted; it is invalid, and keeps its path.' } },
        { name: 'nas', proved: false, tried: { refuted: true } },
      ]);
      expect(site.mails.join()).toContain('VMs on nas do not fail over');
      site.esxi.set('e1', { connected: false });
      await site.wait(90);
      expect(site.esxi.runsOn('db')).toEqual(['e1']);
      site.esxi.cutPower('e1');
      await site.wait(300, () => site.esxi.runsOn('web').length > 0);
      expect([site.esxi.runsOn('web'), site.esxi.runsOn('db')]).toEqual([['e2'], []]);
    },
  );
});

it('keeps the protection of a host that dies while its locks are tried', () =>
  VmwareSite.run({ linux, vms: [web] }, async (site) => {
    site.esxi.switches.lockedVmxIsInvalid = false;
    await protectAsEarlierRelease(site);
    await site.wait(60, () => site.esxi.state('e2').vms.length > 0);
    site.esxi.cutPower('e1');
    const { settings } = await site.until((now) => now.settings.hosts[0]?.probe?.locks !== undefined);
    expect(settings.hosts[0]?.probe?.locks).toMatchObject([{ proved: true, tried: { failures: 1 } }]);
    await site.wait(120, () => site.esxi.runsOn('web').length > 0);
    expect(site.esxi.runsOn('web')).toEqual(['e2']);
  }));

it("finds a host that cannot save, under the free licence, and leaves the admin's autostart alone", () =>
  VmwareSite.run({ linux, vms: [{ ...web, autostart: true }] }, async (site) => {
    const { autostartEntry } = site.esxi.state('e1').vms[0];
    site.esxi.set('e1', { freeLicence: true, failsToSave: true });
    expect(await probed(site)).toEqual(['autostart failed']);
    expect(site.esxi.state('e1').vms).toMatchObject([{ autostart: true, autostartEntry }]);
  }));

it('reads a VM with snapshots from a clone if NFC has failed at that, and else refuses it', () =>
  VmwareSite.run({ linux, vms: [web] }, async (site) => {
    const { probe } = (await site.section()).settings.hosts[0];
    const fail = (...failed: string[]) => {
      const steps = probe.steps.map((one) =>
        failed.includes(one.step) ? { ...one, result: 'failed' } : one,
      );
      return site.outcome(changeHost(site.host(), 'e1', { probe: { ...probe, steps } }));
    };
    site.esxi.snapshot('web', 'mine');
    await fail('chain');
    await site.backUp('web');
    const { points } = await site.work('points', { folder: repository, vm: uuidOf('web') });
    expect(points[0]?.disks).toMatchObject([{ via: 'clone' }]);
    await fail('chain', 'nfc');
    await expect(site.backUp('web')).rejects.toThrow('has not proved');
  }));
