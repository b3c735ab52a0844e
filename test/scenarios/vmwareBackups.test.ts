import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { type ErrorInfo, toErrorInfo } from '../../src/contract/errors.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { readBackupsSection } from '../../src/host/api/sections/backups.ts';
import { readCapacity } from '../../src/host/backup/schedule/capacity.ts';
import { setBackupSettings } from '../../src/host/backup/schedule/settings.ts';
import { withHost } from '../../src/host/cluster/vmware-access/reach.ts';
import { actOnVmware } from '../../src/host/vmware/actions.ts';
import { askForProbe, removeVmwareHost } from '../../src/host/vmware/admin.ts';
import { KeptFiles, keeperDisk } from '../../src/host/vmware/keptFiles.ts';
import { MiB } from '../../src/util/units.ts';
import { parseVmx } from '../../src/vmware/vmx.ts';

const web = { name: 'web', host: 'e1' };
const ofWeb = { folder: repository, vm: uuidOf('web') };
const failure = (work: Promise<unknown>): Promise<ErrorInfo | undefined> =>
  work.then(() => undefined, toErrorInfo);
const lastDisk = async (site: VmwareSite) => (await site.work('points', ofWeb)).points.at(-1)?.disks[0];
const bytesOf = (site: VmwareSite, vm: string): Buffer => {
  const disk = site.esxi.diskOf(vm);
  return disk.read(0, disk.size);
};

/** Shuts the VM down, so that its disk stands still, and compares a new point with it. */
async function expectExactPoint(site: VmwareSite): Promise<void> {
  site.esxi.shutDownVm('web');
  await site.wait(30);
  const { point } = await site.backUp('web');
  const to = { kind: 'images', folder: vmFolder, format: 'raw' } as const;
  const { disks } = await site.work('restore', { ...ofWeb, point: point.name, to });
  expect((await readFile(site.cluster.at(disks[0] ?? ''))).equals(bytesOf(site, 'web'))).toBe(true);
}

async function probed(site: VmwareSite, name = 'e1'): Promise<Record<string, string>> {
  await site.outcome(askForProbe(site.host(), name));
  const { settings } = await site.until((now) => now.settings.hosts.every(({ probeWanted }) => !probeWanted));
  const steps = settings.hosts.find((host) => host.name === name)?.probe?.steps ?? [];
  return Object.fromEntries(
    steps.flatMap(({ step, result }) => (result === 'passed' ? [] : [[step, result]])),
  );
}

describe('backups of VMware VMs', () => {
  it('read only what has changed, and leave no snapshot', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await site.backUp('web');
      await site.wait(5);
      const { point } = await site.backUp('web');
      expect(point.consistency).toBe('clean');
      expect(await lastDisk(site)).toMatchObject({ via: 'nfc' });
      expect((await lastDisk(site))?.readAll).toBeUndefined();
      await expectExactPoint(site);
      expect((await lastDisk(site))?.readAll).toBeUndefined();
      await site.wait(5);
      expect(await site.backUp('web')).toMatchObject({ read: 0 });
      expect(site.leftovers()).toEqual([]);
    }));

  it('are made by the jobs of the cluster, by the next keeper too', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      const job = {
        ...({
          name: 'All',
          repository: 'Main',
          limit: 0,
          verify: 'no',
          vms: { kind: 'all', except: [] },
        } as const),
        schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: ['00:10'] },
        retention: { last: 3, days: 0, weeks: 0, months: 0, years: 0 },
      };
      const settings = { repositories: [{ name: 'Main', folder: repository }], jobs: [job] };
      await site.outcome(setBackupSettings(site.host(), settings, { revision: 1, by: 'admin' }));
      await site.wait(120);
      const { onVmware } = await site.outcome(readCapacity(site.host()));
      expect(new Set(onVmware.get(ofWeb.vm)).size).toBe(2);
      site.cluster.kill('n1');
      await site.wait(600);
      const sections = await Promise.all(['n2', 'n3'].map((name) => readBackupsSection(site.host(name))));
      expect(sections.flatMap(({ vms }) => vms)).toMatchObject([{ name: 'web', points: 2, failures: 0 }]);
    }));

  it('fall back to a clone without NFC, and say so', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await site.backUp('web');
      site.esxi.set('e1', { nfcOn: false });
      const { warnings } = await site.backUp('web');
      expect(warnings?.join()).toContain('could not be read over NFC');
      expect(await lastDisk(site)).toMatchObject({ via: 'clone' });
      expect((await lastDisk(site))?.readAll).toBeUndefined();
      await expectExactPoint(site);
      expect(site.leftovers()).toEqual([]);
    }));

  it('read all without tracking, which costs one restart under the free licence', () =>
    VmwareSite.run(
      { hosts: [{ name: 'e1', freeLicence: true }], vms: [{ ...web, tracking: false }] },
      async (site) => {
        await site.backUp('web');
        await site.backUp('web');
        expect((await lastDisk(site))?.readAll).toBe('changed block tracking is off');
        await site.wait(10);
        const order = { host: 'e1', uuids: [ofWeb.vm], action: 'track-changes' as const };
        expect(await site.outcome(actOnVmware(site.host(), order))).toEqual([{ uuid: ofWeb.vm }]);
        expect(site.esxi.runsOn('web')).toEqual(['e1']);
        await site.backUp('web');
        await site.backUp('web');
        expect((await lastDisk(site))?.readAll).toBeUndefined();
      },
    ));

  it('switch tracking on where the licence allows it', () =>
    VmwareSite.run({ vms: [{ ...web, tracking: false }] }, async (site) => {
      await site.backUp('web');
      await site.backUp('web');
      expect((await lastDisk(site))?.readAll).toBeUndefined();
    }));

  it.each([
    [
      'was reset',
      /was reset/,
      (site: VmwareSite) => (site.esxi.cutPower('e1'), site.esxi.powerOn('e1', 1000)),
    ],
    [
      'lies',
      /had missed changes/,
      (site: VmwareSite) => (site.esxi.setTrackingLies('web', true), site.backUp('web')),
    ],
    [
      'covers a smaller disk',
      /size|reset/,
      (site: VmwareSite) => site.esxi.growDisk('web', 2 * site.esxi.diskOf('web').size),
    ],
  ])('read all if the tracking %s', (_what, why, happen) =>
    VmwareSite.run({ vms: [{ ...web, autostart: true }] }, async (site) => {
      await site.backUp('web');
      await site.wait(10);
      await Promise.resolve(happen(site));
      await site.wait(60);
      await expectExactPoint(site);
      expect((await lastDisk(site))?.readAll).toMatch(why);
    }),
  );

  it("keep the admin's snapshots, and name an independent disk", () =>
    VmwareSite.run(
      { vms: [{ ...web, disks: 2, settings: { 'scsi0:1.mode': 'independent-persistent' } }] },
      async (site) => {
        site.esxi.snapshot('web', 'before the update');
        const { point } = await site.backUp('web');
        expect(point.leftOut).toMatchObject([{ target: 'sdb', why: expect.stringContaining('independent') }]);
        expect(point.slots).toEqual({ sda: 'scsi0:0', sdb: 'scsi0:1' });
        await expectExactPoint(site);
        expect(site.esxi.state('e1').vms[0]?.snapshots).toMatchObject([{ name: 'before the update' }]);
      },
    ));

  it.each([
    ['on vSAN', { datastores: [{ name: 'v', type: 'vsan' as const }], vms: [web] }, /vSAN/],
    ['with a twin', { vms: [web, { name: 'copy', host: 'e2', uuid: ofWeb.vm }] }, /copy of the other/],
  ])('refuse a VM %s', (_what, description, cause) =>
    VmwareSite.run(description, async (site) => {
      expect(await failure(site.backUp('web'))).toMatchObject({
        cause: expect.stringMatching(cause),
        remedy: expect.any(String),
      });
    }),
  );

  it('end before a datastore is full', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      site.esxi.timing.bytesPerMs = 10;
      const backup = failure(site.host().backupWork.do('back-up', { ...ofWeb, limit: 0 }));
      await site.wait(60, () => site.leftovers().length > 0);
      site.esxi.setFree('shared', 900 * MiB);
      expect(await site.outcome(backup)).toMatchObject({
        kind: 'storage',
        message: expect.stringContaining('was ended'),
      });
      await site.wait(10);
      expect(site.leftovers()).toEqual([]);
      expect((await failure(site.backUp('web')))?.message).toContain(
        'is not backed up: the datastore shared',
      );
    }));

  it.each([1, 2, 3, 5, 8, 12])('leave nothing behind if the keeper dies after %i s', (seconds) =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      site.esxi.set('e1', { nfcOn: false });
      site.esxi.timing.bytesPerMs = 200;
      void failure(site.host().backupWork.do('back-up', { ...ofWeb, limit: 0 }));
      await site.wait(seconds);
      site.cluster.kill('n1');
      await site.wait(3);
      expect(site.leftovers()).not.toEqual([]);
      await site.wait(240);
      expect(site.leftovers()).toEqual([]);
      expect(site.esxi.record.lost).toEqual([]);
    }),
  );
});

describe('restores to VMware', () => {
  const to = { kind: 'vmware', host: 'e2', datastore: 'shared' } as const;

  it('make a copy that shares nothing with the original', () =>
    VmwareSite.run({ vms: [{ ...web, running: false }] }, async (site) => {
      site.esxi.diskOf('web').write(70_000, Buffer.from('data'));
      const { point } = await site.backUp('web');
      const name = `it's "new" $(reboot)`;
      const { vm, disks } = await site.work('restore', { ...ofWeb, point: point.name, to: { ...to, name } });
      const [copy] = site.esxi.state('e2').vms;
      expect(copy).toMatchObject({ name, uuid: vm.uuid, power: 'off', disks: [{ file: disks[0] }] });
      expect(vm.uuid).not.toBe(ofWeb.vm);
      expect(bytesOf(site, name).equals(bytesOf(site, 'web'))).toBe(true);
      const vmx = parseVmx(
        await site.outcome(
          withHost(site.host(), 'e2', ({ vmware }) => vmware.readFile(copy?.vmx ?? '', MiB)),
        ),
      );
      expect([vmx.get('ethernet0.generatedAddress'), vmx.get('ethernet0.startConnected')]).toEqual([
        undefined,
        'FALSE',
      ]);
      expect(site.leftovers()).toEqual([]);
    }));

  it('replace a VM only once it is lost, on VMware and on KVM', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      const at = { ...ofWeb, point: (await site.backUp('web')).point.name };
      const onKvm = { kind: 'in-place', folder: vmFolder, start: 'no' } as const;
      for (const target of [to, onKvm])
        expect((await failure(site.work('restore', { ...at, to: target })))?.message).toContain(
          'still exists on e1',
        );
      site.esxi.cutPower('e1');
      expect((await site.work('preview-restore', { ...at, to: onKvm })).notes.join()).toContain(
        'e1 does not answer',
      );
      await site.work('restore', { ...at, to });
      expect(site.esxi.state('e2').vms).toMatchObject([
        { uuid: ofWeb.vm, vmx: expect.stringContaining('/web-2/') },
      ]);
    }));
});

describe('the keeper', () => {
  it('probes a host, offers only what has passed, and leaves nothing', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      expect(await probed(site)).toEqual({});
      site.esxi.set('e1', { nfcOn: false });
      expect(await probed(site)).toEqual({ nfc: 'failed' });
      expect((await site.backUp('web')).warnings).toBeUndefined();
      site.esxi.set('e1', { failsToStart: [`minime-${site.cluster.id.slice(0, 8)}-probe`] });
      expect(await probed(site)).toMatchObject({ start: 'failed', snapshot: 'skipped' });
      expect((await failure(site.backUp('web')))?.message).toBe(
        'e1 has not proved that its VMs can be backed up.',
      );
      expect(site.leftovers()).toEqual([]);
      expect(site.esxi.state('e2').vms).toEqual([]);
    }));

  it('probes a host again after a patch', () =>
    VmwareSite.run({ vms: [] }, async (site) => {
      site.esxi.set('e2', { build: '99' });
      const { settings } = await site.until((now) => now.settings.hosts[1]?.probe?.build === '99');
      expect(settings.hosts[1]?.probe?.steps.every(({ result }) => result === 'passed')).toBe(true);
    }));

  it('hands the VMs of a dead host and their .vmx on to the next keeper', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      site.esxi.cutPower('e1');
      site.cluster.kill('n1');
      await site.wait(180);
      const [keeper = ''] = (
        await Promise.all(['n2', 'n3'].map(async (name) => ((await site.section(name)).keeper ? name : [])))
      ).flat();
      const section = await site.section(keeper);
      expect(section.keeper?.hosts[0]).toMatchObject({ silent: {}, state: { vms: [{ name: 'web' }] } });
      expect(section.problems).toMatchObject([{ id: 'vmware-host-silent', host: 'e1' }]);
      const disk = await keeperDisk(site.host(keeper), 'n1');
      const copy = disk && (await site.outcome(new KeptFiles(disk, 'e1').vmx(ofWeb.vm)));
      expect(parseVmx(Buffer.from(copy?.bytes ?? '', 'base64')).get('displayName')).toBe('web');
    }));

  it.each([
    [{ sshOn: false }, 'vmware-files-not-copied'],
    [{ hostKey: 'ecdsa-sha2-nistp256 AAAA' }, 'vmware-files-not-copied'],
    [{ certificate: 'f'.repeat(64) }, 'vmware-host-silent'],
    [{ hasAccount: false }, 'vmware-host-silent'],
    [{ hostdHangs: true }, 'vmware-host-silent'],
  ])('reports %o once, with a remedy, and keeps the VMs', (traits, id) =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      site.esxi.set('e1', traits);
      await site.wait(400);
      const { problems, keeper } = await site.section();
      expect(problems).toMatchObject([{ id, host: 'e1', remedy: expect.any(String) }]);
      expect(keeper?.hosts[0]?.state?.vms).toHaveLength(1);
      expect(site.mails).toHaveLength(1);
    }),
  );

  it('takes its key and account away when a host is removed', () =>
    VmwareSite.run({ vms: [web] }, async (site) => {
      await site.outcome(removeVmwareHost(site.host(), { name: 'e1' }));
      expect(site.esxi.host('e1')).toMatchObject({ hasKey: false, hasAccount: false });
      site.esxi.cutPower('e2');
      expect(await failure(site.outcome(removeVmwareHost(site.host(), { name: 'e2' })))).toMatchObject({
        kind: 'unreachable',
      });
      await site.outcome(removeVmwareHost(site.host(), { name: 'e2', force: true }));
      expect(await site.until(({ keeper }) => keeper === undefined)).toMatchObject({
        settings: { hosts: [] },
        problems: [],
      });
    }));
});

it.each([
  ['its slot, although its name has shifted', { disk: 'sdb', slot: 'scsi0:2' }, ['sda', 'sdb']],
  ['nothing if its slot is empty now', { disk: 'sdb', slot: 'scsi1:0' }, ['sda', 'sdb', 'sdc']],
  ['its name if it has no slot', { disk: 'sdb' }, ['sda', 'sdc']],
])('the choice of a disk excludes %s', (_case, choice, targets) =>
  VmwareSite.run({ vms: [{ ...web, disks: 3 }] }, async (site) => {
    await site.work('back-up', { ...ofWeb, exclude: [choice] });
    const { points } = await site.work('points', ofWeb);
    expect(points[0]?.disks.map(({ target }) => target)).toEqual(targets);
  }),
);
