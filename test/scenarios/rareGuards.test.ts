import { expect, it, vi } from 'vitest';
import { powerOn } from '../../src/embedded/esxi/power.ts';
import { setAutostart } from '../../src/embedded/esxi/settings.ts';
import { act, order, ready, runsOn, small } from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { withHost } from '../../src/host/cluster/vmware-access/reach.ts';
import { pendingRestarts, recordRestart } from '../../src/host/cluster/vmware-access/restarts.ts';
import { web, withSite } from '../esxi-disasters/withSite.ts';
import { expectDone, ofWeb, power, running, uuid, withWeb } from './run/web.ts';

it('an admin starts a VM that is off on another host', () =>
  withWeb({}, async (site) => {
    await power(site, 'n3', 'shut-down');
    await site.order('n3', 'vm.startOn', { uuid, to: 'n1', by: 'admin' });
    expect(running(site)).toEqual([{ host: 'n1', data: [1, 2] }]);
  }));

it('a VM does not start on another host while a copy that no record knows runs on ESXi', () =>
  VmwareSite.run(
    { linux: { vms: [{ name: 'web', host: 'n3', running: false }] }, vms: [web], ...small },
    async (site) => {
      const start = () => site.order('n3', 'vm.startOn', { uuid, to: 'n1' });
      await expect(start()).rejects.toThrow('another copy of it runs on e1');
      expect(runsOn(site)).toEqual(['e1']);
      site.esxi.shutDownVm('web');
      await site.wait(15);
      await start();
      expect(runsOn(site)).toEqual(['n1']);
    },
  ));

it('a restore starts the new VM that it has made', () =>
  withWeb({}, async (site) => {
    const id = await site.ask('n1', {
      kind: 'restore',
      ...ofWeb,
      point: site.points('web')[0]?.name ?? '',
      to: { kind: 'new-vm', name: 'twin', folder: vmFolder, start: 'when-complete' },
    });
    expectDone(await site.task('n1', id));
    expect(site.starts).toMatchObject([{ name: 'twin', host: 'n1', data: [1] }]);
  }));

/** With these settings, ESXi neither locks the disks nor asks whether the VM was moved. */
const unguarded = { 'disk.locking': 'FALSE', 'uuid.action': 'keep' };

it('the keeper does not restart a VM without locks that an admin has started on another ESXi host', () =>
  VmwareSite.run({ vms: [{ ...web, settings: unguarded }], ...small }, async (site) => {
    const { esxi } = site;
    const [vm = expect.unreachable()] = esxi.state('e1').vms;
    const askForRestart = async (): Promise<void> => {
      await site.outcome(withHost(site.host(), 'e1', (reached) => recordRestart(reached, vm)));
      await site.wait(30);
    };
    esxi.shutDownVm('web');
    await site.outcome(withHost(site.host(), 'e2', ({ vmware }) => vmware.register(vm.vmx)));
    esxi.startVm('web', 'e2');
    await site.wait(15);
    await askForRestart();
    expect(esxi.runsOn('web')).toEqual(['e2']);
    expect(await site.outcome(pendingRestarts.read(site.host().engine))).toMatchObject({ restarts: [] });
    esxi.shutDownVm('web', 'e2');
    await site.wait(15);
    await askForRestart();
    expect(esxi.runsOn('web')).toEqual(['e1']);
  }));

it('a VM without locks does not fail over while its dead host would start it at its boot', () =>
  withSite(
    { vms: [{ ...web, settings: { 'disk.locking': 'FALSE' } }], boards: ['e1'] },
    async ({ esxi, wait, mails }) => {
      esxi.set('e1', { sshOn: false });
      for (const vm of esxi.registrations('web')) setAutostart(esxi, vm, true);
      await wait(30);
      esxi.cutPower('e1');
      await wait(180);
      expect(esxi.runsOn('web')).toEqual([]);
      expect(mails()).toContain('e1 would start it a second time');
    },
  ));

it('a keeper that has lost its own network takes no ESXi host for dead', () =>
  withSite({}, async ({ esxi, keepers, wait, problems }) => {
    keepers.isConnected = false;
    await wait(120);
    expect(problems()).not.toContain('vmware-vms-down');
    keepers.isConnected = true;
    esxi.cutPower('e1');
    await wait(120);
    expect(esxi.runsOn('web')).toEqual(['e2']);
  }));

it('a host whose API hangs keeps its power and its VM while it answers pings', () =>
  withSite({ vms: [{ ...web, settings: { 'disk.locking': 'FALSE' } }], boards: ['e1'] }, async (site) => {
    const { esxi } = site;
    esxi.set('e1', { hostdHangs: true });
    await site.wait(420);
    expect(site.problems()).toContain('vmware-vms-unseen');
    expect(site.mails()).not.toMatch(/takes over|cut the power/);
    expect([esxi.host('e1').power, esxi.runsOn('web')]).toEqual(['on', ['e1']]);
  }));

it('an isolated host is not fenced for a VM without locks while the lock of another VM holds', () => {
  const db = { name: 'db', host: 'e1', settings: { 'disk.locking': 'FALSE' } };
  return withSite({ vms: [web, db], boards: ['e1'] }, async ({ esxi, wait }) => {
    esxi.set('e1', { connected: false });
    await wait(420);
    expect([esxi.host('e1').power, esxi.runsOn('web'), esxi.runsOn('db')]).toEqual(['on', ['e1'], ['e1']]);
  });
});

/** Runs `work` once a move to KVM has shut web down, and is about to copy its last changes. */
const duringSwitch = (work: (site: VmwareSite) => Promise<void>): Promise<void> =>
  VmwareSite.run({ vms: [web], ...small }, async (site) => {
    await ready(site);
    await order(site, { kind: 'switch' });
    await site.wait(900, () =>
      [...site.cluster.engine.documents.all()].some(([, text]) => text.includes('"offAt"')),
    );
    await work(site);
  });

it('an admin cannot start a VM on ESXi during its switch to KVM', () =>
  duringSwitch(async (site) => {
    expect(await act(site, 'e1', 'start')).toMatchObject({
      message: expect.stringContaining('is being moved'),
    });
    await site.phase('web', 'moved');
    expect(runsOn(site)).toEqual(['n2']);
  }));

it('a VM that is started in VMware during its switch stays there', () =>
  duringSwitch(async (site) => {
    // The last backup would notice an earlier start, so this one comes as the move records its point.
    const { boot = expect.unreachable() } = site.cluster.host('n1');
    const documents = site.cluster.engine.documents.of(boot);
    const writing = vi.spyOn(documents, 'set').mockImplementation((name, text) => {
      if (text.includes('"point"')) {
        writing.mockRestore();
        for (const vm of site.esxi.registrations('web')) powerOn(site.esxi, vm, 'admin', true);
      }
      return Map.prototype.set.call(documents, name, text) as typeof documents;
    });
    await site.wait(60);
    expect(runsOn(site)).toEqual(['e1']);
    expect(site.letters.map(({ text }) => text).join()).toContain('was started again during its switch');
  }));

it('the keeper leaves the snapshot of a long backup alone', () =>
  VmwareSite.run({ vms: [web], ...small, timing: { diskCopyMs: 90_000 } }, async (site) => {
    const task = await site.ask('n1', { kind: 'back-up', ...ofWeb });
    await site.wait(70);
    expect(site.esxi.state('e1').vms[0]?.snapshots).toHaveLength(1);
    expectDone(await site.task('n1', task));
  }));
