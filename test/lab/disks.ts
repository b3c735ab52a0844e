import { link, mkdir, readdir, stat, truncate, writeFile } from 'node:fs/promises';
import { z } from 'zod';
import { must } from './command.ts';
import { withLock } from './lock.ts';
import { hostDirectory, labDirectory, lockPath, sharedPath } from './names.ts';
import type { LabState } from './state.ts';

export const mebibyte = 1024 * 1024;

/** The path of a disk in every host: the same on all, though the devices behind it differ. */
export const devicePath = (disk: string): string => `/dev/disk/by-id/minime-lab-${disk}`;

export const imagePath = (lab: string, disk: string): string => `${labDirectory(lab)}/disks/${disk}.img`;
/** A hard link to the image, so the file name of a loop device shows which host it belongs to. */
export const hostImagePath = (lab: string, host: string, disk: string): string =>
  `${hostDirectory(lab, host)}/disks/${disk}.img`;

/**
 * Exists while a host's loop device is taken from it. Contains the device's path, so the host gets the same
 * one back.
 */
export const takenPath = (lab: string, host: string, disk: string): string =>
  `${hostImagePath(lab, host, disk)}.taken`;

/** Disks that every host of the lab sees, like LUNs: name and size in MiB. */
export function sharedDisks(hosts: readonly string[]): Map<string, number> {
  return new Map([
    ['sbd', 10],
    ...hosts.map((host): [string, number] => [`qd-${host}`, 100]),
    ['data', 64],
    // Sparse, so it uses no space until it is written.
    ['spare', 6144],
  ]);
}

/** Creates the missing image files (sparse). The `data` disk gets a file system with a file on it. */
export async function makeDisks(state: LabState): Promise<void> {
  await mkdir(`${labDirectory(state.name)}/disks`, { recursive: true });
  for (const [disk, mebibytes] of sharedDisks(state.hosts)) {
    const image = imagePath(state.name, disk);
    if (await exists(image)) continue;
    await writeFile(image, '');
    await truncate(image, mebibytes * mebibyte);
    if (disk === 'data') await fillWithData(state.name, image);
  }
}

async function fillWithData(lab: string, image: string): Promise<void> {
  const content = `${labDirectory(lab)}/data`;
  await mkdir(content, { recursive: true });
  await writeFile(`${content}/accounts.txt`, 'Somebody still needs this file.\n');
  await must(['mkfs.ext4', '-q', '-L', 'accounts', '-d', content, image]);
}

export interface LoopDevice {
  host: string;
  disk: string;
  /** `/dev/loopN`, the same on this machine and in the host. */
  path: string;
  /** `major:minor`, as in /proc/PID/mountinfo. */
  number: string;
}

const losetupSchema = z.object({
  loopdevices: z.array(
    z.object({
      name: z.string(),
      /** Null if another lab detaches the device at this moment. */
      'back-file': z.string().nullable(),
      'maj:min': z.string(),
    }),
  ),
});

/**
 * While a device is detached from one file and not yet attached to the next one, no other lab may take it: it would get
 * the first one that is free.
 */
export const withLoopDevices = <T>(work: () => Promise<T>): Promise<T> =>
  withLock(lockPath('loop-devices'), () => undefined, work);

/** All loop devices of a lab's hosts. */
export async function loopDevices(lab: string): Promise<LoopDevice[]> {
  const text = await must(['losetup', '--list', '--json', '--output', 'NAME,BACK-FILE,MAJ:MIN']);
  if (text.trim() === '') return [];
  const devices: LoopDevice[] = [];
  for (const device of losetupSchema.parse(JSON.parse(text)).loopdevices) {
    const file = device['back-file'];
    if (file === null || !file.startsWith(`${labDirectory(lab)}/hosts/`)) continue;
    const [, host = '', disk = ''] = /\/hosts\/([^/]+)\/disks\/([^/.]+)\./.exec(file) ?? [];
    devices.push({ host, disk, path: device.name, number: device['maj:min'].trim() });
  }
  return devices;
}

/**
 * Gives a host its own loop device for every shared disk that it lacks, and returns all its devices. With
 * direct I/O they behave like LUNs: a host can immediately read what another one wrote, and ext4's
 * multi-mount protection works between hosts.
 */
export async function attachDisks(state: LabState, host: string): Promise<LoopDevice[]> {
  const { name: lab } = state;
  await mkdir(`${hostDirectory(lab, host)}/disks`, { recursive: true });
  const attached = new Set((await loopDevices(lab)).filter((it) => it.host === host).map((it) => it.disk));
  for (const disk of sharedDisks(state.hosts).keys()) {
    if (attached.has(disk) || (await exists(takenPath(lab, host, disk)))) continue;
    const path = hostImagePath(lab, host, disk);
    if (!(await exists(path))) await link(imagePath(lab, disk), path);
    await withLoopDevices(() => must(['losetup', '--direct-io=on', '--find', path], { host }));
  }
  return (await loopDevices(lab)).filter((it) => it.host === host);
}

export async function detachDisks(lab: string): Promise<void> {
  for (const device of await loopDevices(lab)) await must(['losetup', '--detach', device.path]);
  // Hosts attach the image files on shared storage themselves. A host that lost its power did not detach
  // them.
  const shared = sharedPath(lab);
  const files = (await exists(shared)) ? await readdir(shared) : [];
  for (const file of files.filter((name) => name.endsWith('.img'))) {
    const argv = ['losetup', '--noheadings', '--output', 'NAME', '--associated', `${shared}/${file}`];
    for (const device of (await must(argv)).split('\n').filter((line) => line !== ''))
      await must(['losetup', '--detach', device.trim()]);
  }
}

/** The tmpfiles.d lines that create the device nodes and their stable names when a host boots. */
export function deviceNodes(devices: readonly LoopDevice[]): string {
  const lines = devices.flatMap((device) => [
    `b+ ${device.path} 0660 root disk - ${device.number}`,
    `L+ ${devicePath(device.disk)} - - - - ../../${device.path.slice('/dev/'.length)}`,
  ]);
  return `${lines.join('\n')}\n`;
}

export async function exists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}
