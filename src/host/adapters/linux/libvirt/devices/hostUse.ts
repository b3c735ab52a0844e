import { basename, dirname, join, sep } from 'node:path';
import { mountsNow } from '../definitions/realPath.ts';
import { readInMemory } from '../processes/processes.ts';
import { deviceFolder, linkAt, namesIn, textAt } from './sysfs.ts';

/** Folders in /sys of things that depend on the device above them. */
export interface Dependents {
  /**
   * Everything that would break if the device were taken away from this host: disks, active network interfaces,
   * mediated devices, and USB devices that a program or a VM has claimed.
   */
  inUse: string[];
  /** All network interfaces, active or not. Those of containers are not visible. */
  interfaces: string[];
}

export async function readDependents(sys: string): Promise<Dependents> {
  const [disks, interfaces, active, parts, usb] = await Promise.all([
    listed(join(sys, 'class/block'), isDiskUsed),
    listed(join(sys, 'class/net')),
    listed(join(sys, 'class/net'), isUp),
    listed(join(sys, 'bus/mdev/devices')),
    listed(join(sys, 'bus/usb/devices'), isClaimed),
  ]);
  return { inUse: [...disks, ...active, ...parts, ...usb], interfaces };
}

async function listed(folder: string, isUsed?: (path: string) => Promise<boolean>): Promise<string[]> {
  const found = await Promise.all(
    (await namesIn(folder)).map(async (name) => {
      const path = join(folder, name);
      return isUsed === undefined || (await isUsed(path)) ? [await deviceFolder(path)] : [];
    }),
  );
  return found.flat();
}

/**
 * Dongles, modems and remote consoles show removable disks that nobody uses. These count only while they are
 * mounted or part of something else. All other disks always count.
 */
async function isDiskUsed(path: string): Promise<boolean> {
  const disk = await deviceFolder(path);
  // Above a partition is the folder of its disk.
  const marks = await Promise.all([disk, dirname(disk)].map((folder) => textAt(join(folder, 'removable'))));
  if (!marks.some((mark) => mark.trim() === '1')) return true;
  const isMounted = mountsNow().some(({ source }) => source === `/dev/${basename(disk)}`);
  return isMounted || (await namesIn(join(disk, 'holders'))).length > 0;
}

const isUp = async (card: string): Promise<boolean> => (Number(await textAt(join(card, 'flags'))) & 1) === 1;

/** The kernel binds what a program has claimed to this driver. */
const isClaimed = async (part: string): Promise<boolean> =>
  basename(await linkAt(join(part, 'driver'))) === 'usbfs';

/** True if any of these folders belongs to the device. */
export const isAnyBelow = (folders: readonly string[], device: string): boolean =>
  folders.some((folder) => folder.startsWith(device + sep));

const linkScope = '20';

/**
 * True if this host has an address on the interface, also while its cable is unplugged. Every interface has a
 * link-local one, which does not count.
 */
export function hasAddress(card: string, proc = '/proc'): boolean {
  const [routes, addresses] = ['route', 'if_inet6'].map((name) =>
    readInMemory(join(proc, 'net', name))
      .split('\n')
      .map((line) => line.trim().split(/\s+/)),
  );
  return (
    routes?.some(([name]) => name === card) === true ||
    addresses?.some((line) => line.at(-1) === card && line[3] !== linkScope && isPermanent(line[4])) === true
  );
}

/** Routers announce addresses on any interface that is up. Those are not permanent. */
const isPermanent = (flags = ''): boolean => (Number.parseInt(flags, 16) & 0x80) !== 0;
