import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { backupDiskFolder } from '../../../src/contract/backups/backupDisk.ts';
import type { LabConsole } from '../../support/labConsole.ts';
import type { Lab } from '../lab.ts';
import { ballastBytes, Recorder } from './recorder.ts';

interface Site {
  lab: Lab;
  console_: LabConsole;
}

const name = 'san-1';
const place = `disk://${name}`;
const resource = `backup-disk-${name}`;
const vm = 'on-disk';
/** The host with the VM. It never holds the disk. */
const host = 'n1';

async function holderOf({ console_ }: Site, isWanted: (holder: string) => boolean): Promise<string> {
  let holder = '';
  await console_.until(
    'a host holds the backup disk',
    ({ hosts }) => {
      const clusters = hosts.flatMap(({ sections }) => sections.cluster ?? []);
      holder =
        clusters.find(({ quorate }) => quorate)?.backupDisks?.find((disk) => disk.name === name)?.on ?? '';
      return holder !== '' && isWanted(holder);
    },
    240_000,
  );
  return holder;
}

async function moveTo(site: Site, node: string): Promise<void> {
  if ((await holderOf(site, () => true)) === node) return;
  await site.lab.exec(host, ['crm_resource', '--move', '--resource', resource, '--node', node]);
  await holderOf(site, (holder) => holder === node);
  await site.lab.exec(host, ['crm_resource', '--clear', '--resource', resource]);
}

const vmcl = ({ lab }: Site, ...argv: string[]) => lab.run(host, ['vmcl', 'backup', ...argv]);

async function backUp(site: Site): Promise<{ stored: number }> {
  const argv = ['run', vm, '-r', place, '--limit', '0', '--reserve', '100', '--json'];
  const ended = await vmcl(site, ...argv);
  expect(ended).toMatchObject({ exitCode: 0 });
  return JSON.parse(ended.stdout);
}

/** Leaves the disk on n3. */
export function backupDiskTests(site: () => Site): void {
  test('a backup disk is held by one host and used by all, even after it has moved', {
    concurrent: false,
  }, async () => {
    const { lab, console_ } = site();
    const { spare: device } = lab.devices;
    const clusterId = (await console_.view('n1')).sections.cluster?.id ?? '';
    const guest = await Recorder.start(lab, host, vm);
    const found = async () => (await console_.call('backups.disks', { clusterId })).disks;
    expect(await found()).toMatchObject([{ device, holds: 'nothing' }]);
    const made = await vmcl(site(), 'add-disk', name, device, '--yes');
    expect(made).toMatchObject({ exitCode: 0, stdout: `Made: ${place}\n` });
    const make = () => console_.call('backups.makeDisk', { clusterId, name, device });
    // Continues, as after an interrupted first run.
    expect(await make()).toEqual({ folder: place });
    expect(await found()).toMatchObject([{ device, holds: 'backups', name }]);

    // The cluster releases the disk, then takes it over again as a new cluster would.
    await console_.call('backups.leaveDisk', { clusterId, folder: place });
    expect((await vmcl(site(), 'list', '-r', place)).stderr).toContain('has no backup disk');
    const [left] = await found();
    expect(left).toMatchObject({ device, holds: 'backups' });
    expect(left).not.toHaveProperty('name');
    expect(await make()).toEqual({ folder: place });

    await moveTo(site(), 'n2');
    const { hosts } = await console_.call('backups.look', { clusterId, folder: place, make: false });
    expect(hosts.map(({ error }) => error)).toEqual([undefined, undefined, undefined]);
    expect(new Set(hosts.map(({ place: seen }) => seen?.id)).size).toBe(1);
    expect(hosts.map(({ place: seen }) => seen?.clones)).toEqual([true, true, true]);
    await backUp(site());
    await guest.expectStillWriting();

    // The disk moves during a backup. That backup fails and leaves nothing behind.
    const cut = vmcl(site(), 'run', vm, '-r', place, '--full', '--limit', '2', '--reserve', '100');
    while ((await lab.run(host, ['virsh', 'backup-dumpxml', vm])).exitCode !== 0) await sleep(100);
    await moveTo(site(), 'n3');
    const { exitCode, stderr } = await cut;
    expect(stderr).toContain(`The connection to n2, which holds the backup disk ${name}, is lost.`);
    expect(exitCode).not.toBe(0);

    await guest.expectStillWriting();
    const second = await backUp(site());
    expect(second.stored).toBeLessThan(ballastBytes);
    const inside = await lab.exec('n3', ['find', backupDiskFolder(name), '-name', '.new-*']);
    expect(inside).toBe('');
    expect(await vmcl(site(), 'verify', vm, '-r', place)).toMatchObject({ exitCode: 0 });

    // A VM runs from its restore point, and only waits while the disk moves.
    const quick = 'quick';
    const atOnce = ['--into', '/srv/vms', '--as', quick, '--at-once'];
    const restored = await vmcl(site(), 'restore', vm, '-r', place, ...atOnce);
    expect(`${restored.exitCode}: ${restored.stdout}${restored.stderr}`).toMatch(/^0:/);
    await lab.exec(host, ['virsh', 'start', quick]);
    for (const node of ['n2', 'n3']) await moveTo(site(), node);
    expect(await vmcl(site(), 'finish', quick, '-r', place)).toMatchObject({ exitCode: 0 });
    expect(await lab.exec(host, ['virsh', 'domstate', quick])).toContain('running');
    expect(await lab.exec(host, ['virsh', 'dumpxml', quick, '--inactive'])).not.toContain(place);
    await lab.exec(host, ['virsh', 'destroy', quick]);
    await lab.exec(host, ['virsh', 'undefine', quick]);
  });
}

/** Requires that n3 has lost its power since `backupDiskTests`. */
export function backupDiskAfterFailover(site: () => Site): void {
  test('another host takes over a backup disk once its holder is fenced, with all restore points', async () => {
    await holderOf(site(), (holder) => holder !== 'n3');
    await backUp(site());
    const { stdout } = await vmcl(site(), 'list', vm, '-r', place, '--json');
    expect(JSON.parse(stdout).points).toHaveLength(3);
    for (const action of ['destroy', 'undefine']) await site().lab.exec(host, ['virsh', action, vm]);
  });
}
