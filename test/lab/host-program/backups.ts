import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { BackupTask } from '../../../src/contract/backups/backupStatus.ts';
import type { Snapshot } from '../../../src/contract/console-api/consoleApi.ts';
import type { SnapshotChange } from '../../../src/contract/vm/vmSnapshot.ts';
import { lostForSnapshots } from '../../../src/host/backup/sources/libvirt/trackingPlan.ts';
import { runBackupTask } from '../../support/backupTasks.ts';
import type { LabConsole } from '../../support/labConsole.ts';
import { overdueOnce } from '../../support/schedule.ts';
import { ballastOf, Recorder, recordsOf } from '../backup/recorder.ts';
import { must } from '../command.ts';
import type { Lab } from '../lab.ts';
import { sharedMountPoint } from '../names.ts';

const folder = `${sharedMountPoint}/backup`;
const repository = 'Main';
const vmName = 'recorder';
const minuteMs = 60_000;

interface Site {
  lab: Lab;
  console_: LabConsole;
}

const clusterIdOf = async ({ console_ }: Site): Promise<string> =>
  (await console_.view('n1')).sections.cluster?.id ?? '';

async function pointsOf(site: Site, vm: string) {
  const clusterId = await clusterIdOf(site);
  return (await site.console_.call('backups.points', { clusterId, node: 'n1', folder, vm })).points;
}

/** The agents of a cluster back up a VM on n2 that writes all the time, and migrates to n3. */
export function backupTests(site: () => Site): void {
  let guest: Recorder;
  const settingsNow = async () => {
    const section = (await site().console_.view('n2')).sections.backups;
    if (section === undefined) throw new Error('n2 reports no backups');
    return section;
  };

  test('a host backs up its running VM as soon as there is a job for it', { concurrent: false }, async () => {
    const { lab, console_ } = site();
    guest = await Recorder.start(lab, 'n2', vmName);
    const clusterId = await clusterIdOf(site());
    const { hosts } = await console_.call('backups.look', { clusterId, folder, make: true });
    expect(new Set(hosts.map(({ place }) => place?.id)).size).toBe(1);
    const job = {
      ...{
        name: 'Recorders',
        repository,
        limit: 0,
        verify: 'blocks' as const,
        vms: { kind: 'named' as const, pattern: 'rec*' },
      },
      schedule: overdueOnce(),
      retention: { last: 5, days: 0, weeks: 0, months: 0, years: 0 },
    };
    const settings = { repositories: [{ name: repository, folder }], jobs: [job] };
    await console_.call('backups.set', { clusterId, settings, revision: 0 });
    await console_.until('it has a restore point', ({ hosts: views }) =>
      views.some(({ sections }) => sections.backups?.vms.some(({ last }) => last !== undefined)),
    );
    await guest.expectStillWriting();
  });

  test('it is backed up over SSH to a machine outside the cluster, and restored from there', {
    concurrent: false,
  }, async () => {
    const { lab, console_ } = site();
    const clusterId = await clusterIdOf(site());
    const { address, sshPort: port } = console_.host('n1');
    const machine = { address, port, user: 'root', identityFile: lab.sshKeyPath };
    const outside = { clusterId, machine, folder: '/srv/outside' };
    const { folder: place } = await console_.call('backups.prepareMachine', outside);
    const { hosts } = await console_.call('backups.look', { clusterId, folder: place, make: false });
    expect(hosts.map(({ error }) => error)).toEqual(hosts.map(() => undefined));
    expect(new Set(hosts.map(({ place: seen }) => seen?.id)).size).toBe(1);

    const before = await settingsNow();
    const { jobs, repositories } = before.settings;
    const name = 'Outside';
    const settings = { jobs, repositories: [...repositories, { name, folder: place }] };
    const { revision } = await console_.call('backups.set', {
      ...{ clusterId, settings, revision: before.revision },
    });
    const uuid = (await lab.exec('n2', ['virsh', 'domuuid', vmName])).trim();
    const of = { vm: { uuid, name: vmName }, repository: name };
    for (let count = 0; count < 2; count++)
      expect(await runBackupTask(site().console_, 'n2', { kind: 'back-up', ...of })).toMatch(
        /read, .* stored/,
      );
    expect(await runBackupTask(site().console_, 'n2', { kind: 'verify', ...of })).toContain(
      'All blocks of 2',
    );
    const { points } = await console_.call('backups.points', {
      ...{ clusterId, node: 'n3', folder: place, vm: uuid },
    });
    expect(points[1]?.stored).toBeLessThan((points[0]?.stored ?? 0) / 5);

    const copy = 'recorder-outside';
    const to = { kind: 'new-vm', name: copy, start: 'no' } as const;
    const point = points[1]?.name ?? '';
    expect(await runBackupTask(site().console_, 'n2', { kind: 'restore', ...of, point, to })).toContain(
      'is restored',
    );
    const raw = async (vm: string, disk: string): Promise<string> => {
      const [from, result] = ['qcow2', 'raw'].map((ending) =>
        join(lab.sharedDirectory, `${vm}-${disk}.${ending}`),
      );
      await must(['qemu-img', 'convert', '--force-share', '-O', 'raw', from ?? '', result ?? '']);
      return result ?? '';
    };
    const restored = [await raw(copy, 'vda'), await raw(copy, 'vdb')] as const;
    expect(await recordsOf(...restored)).toBeGreaterThan(0);
    const original = await raw(vmName, 'vda');
    expect((await ballastOf(restored[0])).equals(await ballastOf(original))).toBe(true);

    await lab.exec('n2', ['virsh', 'undefine', copy]);
    for (const file of [...restored, original]) await rm(file);
    // Later tests switch hosts off, and this backup machine is one of them.
    await console_.call('backups.set', { clusterId, settings: before.settings, revision });
  });

  test('a backup gives way to a migration, and the new host makes it by itself', {
    concurrent: false,
  }, async () => {
    const { lab, console_ } = site();
    const clusterId = await clusterIdOf(site());
    const uuid = (await lab.exec('n2', ['virsh', 'domuuid', vmName])).trim();
    const finished = async ({ operationId }: { operationId: string }): Promise<void> => {
      expect(await console_.finished(operationId)).toMatchObject({ state: 'done' });
    };
    const changeSnapshot = async (node: string, change: SnapshotChange): Promise<void> =>
      finished(await console_.call('vm.changeSnapshot', { clusterId, node, uuid, change }));
    await changeSnapshot('n2', { what: 'take', name: 'before-update', description: '' });

    // At 1 MiB per second, the next backup takes at least as many seconds as this writes MiB, so it lasts until the
    // VM migrates.
    const write = `qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "write -P 7 140M 32M"`;
    await lab.exec('n2', ['virsh', 'qemu-monitor-command', vmName, '--hmp', write]);
    const last = (await pointsOf(site(), uuid)).at(-1)?.at ?? 0;
    // Schedules have whole minutes, and this one must be due after the last backup.
    await sleep(minuteMs * (Math.floor(last / minuteMs) + 1) - Date.now());
    const time = (await lab.exec('n2', ['date', '+%H:%M'])).trim();
    const { settings, revision } = await settingsNow();
    const limited = (limit: number) => {
      const schedule = { days: [1, 2, 3, 4, 5, 6, 7], times: [time] };
      return { ...settings, jobs: settings.jobs.map((job) => ({ ...job, limit, schedule })) };
    };
    const slow = await console_.call('backups.set', { clusterId, settings: limited(1), revision });
    const backupsOn = ({ hosts }: Snapshot, node: string) =>
      hosts.find(({ sections }) => sections.system?.nodeName === node)?.sections.backups;
    const taskOn = (now: Snapshot, node: string) =>
      backupsOn(now, node)?.tasks.find(({ kind }) => kind === 'back-up');
    await console_.until('the backup reads disks', (now) => taskOn(now, 'n2')?.share !== undefined);
    await finished(await console_.call('vm.migrate', { clusterId, vms: [{ node: 'n2', uuid }], to: 'n3' }));
    guest = guest.on('n3');
    await guest.expectStillWriting();

    await console_.call('backups.set', { clusterId, settings: limited(0), revision: slow.revision });
    await console_.until('n3 has backed it up, and n2 has given up', (now) => {
      const vm = backupsOn(now, 'n3')?.vms.find((each) => each.uuid === uuid);
      return vm?.next !== undefined && taskOn(now, 'n2')?.state === 'cancelled';
    });
    const points = await pointsOf(site(), uuid);
    expect(points.map(({ host }) => host)).toEqual(['n2', 'n3']);
    // A VM with snapshots is tracked in memory, which does not migrate. All of it is read, and little is stored.
    expect(points[1]?.disks.map(({ readAll }) => readAll)).toEqual([lostForSnapshots, lostForSnapshots]);
    expect(points[1]?.stored).toBeLessThan((points[0]?.stored ?? 0) / 2);
    for (const host of ['n2', 'n3'])
      expect(await lab.exec(host, ['find', '/var/lib/libvirt', '-name', '*minime-backup*'])).toBe('');

    // libvirt would kill a VM that reverts to a snapshot while a backup's checkpoint exists.
    await changeSnapshot('n3', { what: 'revert', name: 'before-update' });
    await guest.expectStillWriting();
    const { snapshots } = await console_.call('vm.snapshots', { clusterId, node: 'n3', uuid });
    expect(snapshots).toMatchObject([{ name: 'before-update', hasMemory: true, isCurrent: true }]);
    await changeSnapshot('n3', { what: 'delete', name: 'before-update' });
  });
}

/** Requires that n3 has lost its power since `backupTests`. */
export function backupsAfterFailover(site: () => Site): void {
  test('after a failover, the new host continues the same chain of restore points', async () => {
    const { lab, console_ } = site();
    let host = '';
    let uuid = '';
    await console_.until('the VM runs on another host', ({ hosts }) => {
      const found = hosts.find(
        ({ entry, sections }) =>
          entry.id !== console_.hostIds.get('n3') &&
          sections.vms?.vms.some(({ name, state }) => name === vmName && state === 'running'),
      );
      host = found?.sections.system?.nodeName ?? '';
      uuid = found?.sections.vms?.vms.find(({ name }) => name === vmName)?.uuid ?? '';
      return found !== undefined;
    });
    const of = { vm: { uuid, name: vmName }, repository };
    expect(await runBackupTask(site().console_, host, { kind: 'back-up', ...of })).toMatch(/read, .* stored/);
    const points = await pointsOf(site(), uuid);
    expect(points.map((point) => point.host)).toEqual(['n2', 'n3', host]);
    // QEMU was killed with its host, so it is unknown what has changed and everything is read. Still, little
    // is stored.
    expect(points[2]?.disks[0]?.readAll).toBeDefined();
    // Not a fixed size, because the guest keeps writing while other tests run.
    expect(points[2]?.stored).toBeLessThan((points[0]?.stored ?? 0) / 2);
    expect(await runBackupTask(site().console_, host, { kind: 'verify', ...of })).toContain(
      'All blocks of 3',
    );

    const to = { kind: 'new-vm', name: 'recorder-copy', start: 'at-once' } as const;
    const restored = await runBackupTask(site().console_, host, {
      kind: 'restore',
      ...of,
      point: points[1]?.name ?? '',
      to,
    });
    expect(restored).toContain('recorder-copy is restored');
    let copying: BackupTask | undefined;
    await console_.until('its disks are copied', ({ hosts }) => {
      const tasks = hosts.flatMap(({ sections }) => sections.backups?.tasks ?? []);
      copying = tasks.find(({ kind, vm }) => kind === 'finish-restore' && vm.name === 'recorder-copy');
      return copying?.endedAt !== undefined;
    });
    expect(copying).toMatchObject({ state: 'done', result: expect.stringContaining('what was backed up') });
    for (const vm of [vmName, 'recorder-copy']) {
      await lab.exec(host, ['virsh', 'destroy', vm]);
      await lab.exec(host, ['virsh', 'undefine', vm, '--snapshots-metadata']);
    }
  });
}
