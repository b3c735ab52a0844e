import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { RestoreTarget } from '../../src/contract/backups/restoreTarget.ts';
import { MinimeError } from '../../src/contract/errors.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { register } from '../../src/embedded/esxi/registry.ts';
import {
  act,
  localStores,
  moved,
  order,
  prepare,
  protectHosts,
  runsOn,
  small,
  watched,
  web,
} from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import * as booting from '../../src/host/backup/restore/kvm/boot/testBoot.ts';
import * as restarts from '../../src/host/cluster/vmware-access/restarts.ts';
import { actOnVmware } from '../../src/host/vmware/actions.ts';
import { actingDisk, readKeeperState } from '../../src/host/vmware/keeperState.ts';

const restore = (site: VmwareSite, point: string, to: RestoreTarget) =>
  site.work('restore', { folder: repository, vm: uuidOf('web'), point, to });
const toKvm = { kind: 'in-place', folder: vmFolder, start: 'at-once' } as const;
const toE2 = { kind: 'vmware', host: 'e2', datastore: 'local2' } as const;

describe('a second copy of a VMware VM', () => {
  it('is neither started nor backed up after its move has left the list', () =>
    VmwareSite.run({ ...small, vms: [web] }, async (site) => {
      const vmx = site.esxi.registrations('web')[0]?.vmx ?? '';
      await moved(site);
      expect(site.mails).toEqual([]);
      await order(site, { kind: 'forget' });
      register(site.esxi, site.esxi.host('e1'), vmx);
      await site.wait(10);
      expect((await act(site, 'e1', 'start'))?.kind).toBe('conflict');
      await expect(site.backUp('web')).rejects.toThrow('There is no VM');
      expect(runsOn(site)).toEqual(['n2']);
    }));

  it('is not backed up in place of the VM while the host of that is silent', () =>
    VmwareSite.run({ ...small, vms: [web], datastores: localStores }, async (site) => {
      const old = { name: 'web-old', host: 'e2', datastore: 'local2', uuid: uuidOf('web'), running: false };
      site.esxi.add({ hosts: [], datastores: [], vms: [old] });
      await site.wait(10);
      site.esxi.cutPower('e1');
      await site.wait(60);
      await expect(site.backUp('web')).rejects.toThrow('have the same UUID');
    }));

  it('is restored only once, and is then the one that is backed up', () =>
    VmwareSite.run({ ...small, vms: [web], datastores: localStores }, async (site) => {
      const { point } = await site.backUp('web');
      site.esxi.cutPower('e1');
      await restore(site, point.name, toE2);
      for (const to of [toE2, toKvm])
        await expect(restore(site, point.name, to)).rejects.toThrow('still exists on e2');
      expect(site.esxi.state('e2').vms).toHaveLength(1);
      await site.wait(10);
      expect((await site.backUp('web')).point.name).not.toBe(point.name);
    }));

  it('is not restored while its host has only lost its storage', () =>
    VmwareSite.run({ ...small, vms: [web] }, async (site) => {
      site.esxi.switches.invalidWithoutStorage = true;
      const { point } = await site.backUp('web');
      await site.wait(10);
      site.esxi.setStorage('e1', false);
      await site.wait(60);
      await expect(restore(site, point.name, toKvm)).rejects.toThrow('e1');
      site.esxi.setStorage('e1', true);
      await watched(site, 30);
      expect(runsOn(site)).toEqual(['e1']);
    }));
});

describe('Track changes under the free licence', () => {
  const untracked = { hosts: [{ name: 'e1', freeLicence: true }], vms: [{ ...web, tracking: false }] };

  it('has the next keeper start the VM', () =>
    VmwareSite.run(untracked, async (site) => {
      actOnVmware(site.host(), { host: 'e1', uuids: [uuidOf('web')], action: 'track-changes' }).catch(
        () => undefined,
      );
      await site.wait(5);
      site.cluster.kill('n1');
      await site.wait(60, () => runsOn(site).length === 0);
      expect(runsOn(site)).toEqual([]);
      await site.wait(90);
      expect(runsOn(site)).toEqual(['e1']);
    }));

  it.each([10, 11, 12, 13, 320])(
    'lists the restart until the journal has the VM, which is off after %i s',
    (seconds) =>
      VmwareSite.run(untracked, async (site) => {
        await protectHosts(site, ['e1']);
        site.esxi.timing.guestShutdownMs = seconds * 1000;
        const { dropRestarts, pendingRestarts } = restarts;
        const wanted = [];
        const drop = vi.spyOn(restarts, 'dropRestarts').mockImplementation(async (host, ...rest) => {
          const { journal } = await readKeeperState(await actingDisk(host), []);
          wanted.push(journal.hosts.flatMap((each) => each.wanted.map(({ name }) => name)));
          await dropRestarts(host, ...rest);
        });
        onTestFinished(() => drop.mockRestore());
        await act(site, 'e1', 'track-changes');
        await site.wait(90);
        expect(wanted).toEqual([['web']]);
        expect(await site.outcome(pendingRestarts.read(site.host().engine))).toMatchObject({ restarts: [] });
      }),
  );

  it('starts a guest that shuts down too late', () =>
    VmwareSite.run(untracked, async (site) => {
      site.esxi.timing.guestShutdownMs = 320_000;
      expect((await act(site, 'e1', 'track-changes'))?.message).toContain('is started again');
      await site.wait(60);
      expect(runsOn(site)).toEqual(['e1']);
    }));
});

it.each([
  ['for a moment', 3, 'ready'],
  ['for good', Number.POSITIVE_INFINITY, 'failed'],
])('a move whose host is too busy for its test boot %s', (_case, refusals, phase) =>
  VmwareSite.run({ ...small, vms: [web] }, async (site) => {
    const { testBoot } = booting;
    let tries = 0;
    const spy = vi
      .spyOn(booting, 'testBoot')
      .mockImplementation((...all) =>
        tries++ < refusals
          ? Promise.reject(new MinimeError({ kind: 'busy', message: 'This host is starting a VM.' }))
          : testBoot(...all),
      );
    onTestFinished(() => spy.mockRestore());
    await order(site, prepare);
    if (phase === 'failed') await site.wait(600);
    await site.phase('web', phase);
    expect(tries).toBeGreaterThan(3);
  }),
);
