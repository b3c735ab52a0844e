import { expect, it } from 'vitest';
import { listRecords } from '../../host/cluster/history/store.ts';
import { changeHost } from '../../host/cluster/vmware-access/settings.ts';
import { chooseKvm, confirmOff, protect } from '../../host/vmware/failover/admin.ts';
import { uuidOf } from '../description.ts';
import { VmwareSite, vmFolder } from '../testing/vmwareSite.ts';

const web = { name: 'web', host: 'e1', autostart: true };
const two = { vms: [web, { name: 'db', host: 'e1' }] };

async function protectBoth(site: VmwareSite, withBoard = false): Promise<void> {
  const boards = withBoard ? { e1: site.esxi.boardOf('e1') } : {};
  await site.outcome(protect(site.host(), { hosts: ['e1', 'e2'], boards }));
  await site.wait(10);
}

it.each([true, false])(
  'restarts what ran, and cleans the host that returns (invalid: %s)',
  (lockedVmxIsInvalid) =>
    VmwareSite.run(two, async (site) => {
      const { esxi } = site;
      esxi.switches.lockedVmxIsInvalid = lockedVmxIsInvalid;
      await protectBoth(site);
      esxi.shutDownVm('db');
      esxi.cutPower('e1');
      await site.wait(70);
      expect([esxi.runsOn('web'), esxi.runsOn('db')]).toEqual([['e2'], []]);
      const record = (await listRecords(site.host('n2').paths)).find(({ failed }) => failed[0] === 'e1');
      expect(record?.vms.map(({ outcome }) => outcome)).toEqual(['not-wanted', 'running']);
      expect(site.mails.join()).toContain('The failover of e1 has ended');
      esxi.powerOn('e1', 10_000);
      await site.wait(60);
      expect(esxi.registrations('web').map(({ host, autostart }) => [host.name, autostart])).toEqual([
        ['e2', true],
      ]);
      expect([esxi.record.twoWriters, esxi.record.lost]).toEqual([[], []]);
    }),
);

it('neither fences a host whose locks hold nor starts its VMs, and ends copies that lost them', () =>
  VmwareSite.run(two, async (site) => {
    const { esxi } = site;
    await protectBoth(site, true);
    esxi.set('e1', { connected: false });
    await site.wait(90);
    expect(esxi.runsOn('web')).toEqual(['e1']);
    expect(site.mails.join()).toContain('2 of 2 VMs are down');
    esxi.set('e1', { boardAnswers: false });
    esxi.setStorage('e1', false);
    await site.wait(90);
    esxi.setStorage('e1', true);
    esxi.set('e1', { connected: true });
    await site.wait(40);
    expect([esxi.runsOn('web'), esxi.runsOn('db'), esxi.record.twoWriters]).toEqual([['e2'], ['e2'], []]);
  }));

it('continues when the keeper dies during the starts', () =>
  VmwareSite.run(two, async (site) => {
    const { esxi } = site;
    await protectBoth(site);
    esxi.cutPower('e1');
    await site.wait(60, () => esxi.registrations('web').length > 1);
    site.cluster.kill('n1');
    await site.wait(200);
    expect([esxi.runsOn('web'), esxi.runsOn('db'), esxi.record.twoWriters]).toEqual([['e2'], ['e2'], []]);
  }));

it("starts a VM on KVM only after the admin's word, and its old copy stays off", () =>
  VmwareSite.run({ datastores: [{ name: 'local', hosts: ['e1'] }], vms: [web] }, async (site) => {
    const { esxi } = site;
    await site.backUp('web');
    await protectBoth(site);
    const target = { to: 'n1', folder: vmFolder, repository: 'Main' };
    await site.outcome(chooseKvm(site.host(), { uuids: [uuidOf('web')], target }));
    await site.wait(10);
    esxi.cutPower('e1');
    await site.wait(60);
    expect((await site.section()).moves).toEqual([]);
    await site.outcome(confirmOff(site.host(), { target: 'e1' }));
    expect((await site.phase('web', 'moved'))?.error).toBeUndefined();
    esxi.powerOn('e1', 10_000);
    await site.wait(60);
    expect([esxi.registrations('web'), esxi.record.lost]).toEqual([[], []]);
  }));

it.each([true, false])(
  'restarts a VM that crashes only if the probe finds power-offs marked: %s',
  (isMarked) =>
    VmwareSite.run(two, async (site) => {
      const { esxi } = site;
      esxi.switches.marksPowerOff = isMarked;
      const probe = await site.work('probe-vmware', { host: 'e1' });
      expect(probe.steps.flatMap(({ step, result }) => (result === 'failed' ? step : []))).toEqual(
        isMarked ? [] : ['mark'],
      );
      await site.outcome(changeHost(site.host(), 'e1', { probe }));
      await protectBoth(site);
      esxi.crashVm('web');
      await site.wait(20);
      expect([esxi.runsOn('web'), site.mails.length]).toEqual([isMarked ? ['e1'] : [], 1]);
    }),
);
