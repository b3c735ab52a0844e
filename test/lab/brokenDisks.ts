import { readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError } from '../../src/contract/errors.ts';
import { must } from './command.ts';
import {
  exists,
  hostImagePath,
  imagePath,
  loopDevices,
  mebibyte,
  sharedDisks,
  takenPath,
  withLoopDevices,
} from './disks.ts';
import { labDirectory } from './names.ts';
import type { LabState } from './state.ts';

export const diskTroubles = ['unwritable', 'unreadable', 'gone'] as const;
/**
 * - `unwritable`: every write fails, as with a LUN whose storage has become read-only.
 * - `unreadable`: every read fails.
 * - `gone`: the device has no medium, as with a LUN that was unmapped. A host that is using the disk keeps
 *   it.
 */
export type DiskTrouble = (typeof diskTroubles)[number];

/** Replaces the disk's image. It is shorter than the device, so the kernel has nothing to read. */
const hollowPath = (lab: string, host: string, disk: string): string =>
  hostImagePath(lab, host, disk).replace(/img$/, 'hollow');

/**
 * Breaks a shared disk on all hosts. The lab's directory must be on ext4, which checks for this at each
 * write.
 */
export async function breakDisk(state: LabState, disk: string, trouble: DiskTrouble): Promise<void> {
  requireDisk(state, disk);
  if (trouble === 'unwritable') {
    await must(['chattr', '+i', imagePath(state.name, disk)]);
    return;
  }
  const size = trouble === 'gone' ? 0 : (sharedDisks(state.hosts).get(disk) ?? 0) * mebibyte;
  await withLoopDevices(async () => {
    for (const device of await loopDevices(state.name)) {
      if (device.disk !== disk) continue;
      await writeFile(takenPath(state.name, device.host, disk), device.path);
      if (!(await detach(state.name, device.path)) && trouble === 'gone') continue;
      // An empty disk looks like none, and keeps others from taking the device.
      const hollow = hollowPath(state.name, device.host, disk);
      await writeFile(hollow, '');
      await truncate(hollow, size);
      await must(['losetup', '--direct-io=on', device.path, hollow]);
      await truncate(hollow, 0);
    }
  });
}

/**
 * Detaches a loop device. If a host is just reading the disk, the kernel does it a moment later. False if a host keeps
 * using it.
 */
async function detach(lab: string, device: string): Promise<boolean> {
  await must(['losetup', '--detach', device]);
  for (let looks = 1; looks <= 100; looks++) {
    if (!(await loopDevices(lab)).some(({ path }) => path === device)) return true;
    await sleep(50);
  }
  return false;
}

/** Repairs a disk, whatever is wrong with it. Does nothing if it works. */
export async function mendDisk(state: LabState, disk: string): Promise<void> {
  requireDisk(state, disk);
  const { name: lab } = state;
  await must(['chattr', '-i', imagePath(lab, disk)]);
  await withLoopDevices(async () => {
    for (const host of state.hosts) {
      const device = await taken(lab, host, disk);
      if (device === undefined) continue;
      if ((await loopDevices(lab)).some(({ path }) => path === device)) await detach(lab, device);
      await must(['losetup', '--direct-io=on', device, hostImagePath(lab, host, disk)]);
      for (const path of [hollowPath(lab, host, disk), takenPath(lab, host, disk)])
        await rm(path, { force: true });
    }
  });
}

/** Makes all images writable, so they can be removed. Does nothing if there are none. */
export async function makeImagesRemovable(lab: string): Promise<void> {
  const folder = `${labDirectory(lab)}/disks`;
  if (await exists(folder)) await must(['chattr', '-R', '-i', folder]);
}

function requireDisk(state: LabState, disk: string): void {
  const disks = sharedDisks(state.hosts);
  if (disks.has(disk)) return;
  throw new MinimeError({
    kind: 'not-found',
    message: `Lab ${state.name} has no disk ${disk}.`,
    remedy: `Its disks are ${[...disks.keys()].join(', ')}.`,
  });
}

async function taken(lab: string, host: string, disk: string): Promise<string | undefined> {
  const path = takenPath(lab, host, disk);
  return (await exists(path)) ? await readFile(path, 'utf8') : undefined;
}
