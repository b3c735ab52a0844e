import { join } from 'node:path';
import type { Files } from '../../host/ports/files.ts';
import type { Boot } from './boot.ts';

/** Has the same content on every host. */
export const sharedFolder = '/shared';

/** Each host has its own. */
export const localFolder = '/var/lib/libvirt/images';

export const isBelow = (folder: string, path: string): boolean => `${path}/`.startsWith(`${folder}/`);
export const isShared = (path: string): boolean => isBelow(sharedFolder, path);

/** The block device that all hosts share. */
export const poisonPillDisk = '/dev/embedded-poison-pill';

export type DiskFault = 'read-only' | 'unreadable' | 'gone';

export const quorumDiskBytes = 100 * 1024 ** 2;

/** `over`: resolves when the storage answers again. */
export interface Stall {
  over: Promise<void>;
  end: () => void;
}

/** A quorum disk: a folder on shared storage that only one host at a time can mount. */
export interface SharedDisk {
  home: string;
  folder: string;
  fault: DiskFault | undefined;
  /** Hosts that have lost their path to the disk. */
  noPathFrom: Set<string>;
  /** Bytes taken by foreign data. */
  filler: number;
  /** Set while the storage is stalled: reads and writes wait for `over`, and the disk cannot be unmounted. */
  stall: Stall | undefined;
  /** The boot that mounted the disk last and has not unmounted it. */
  holder: Boot | undefined;
}

export function newDisk(storageFolder: string, home: string): SharedDisk {
  return {
    home,
    folder: join(storageFolder, 'quorum-disks', home),
    fault: undefined,
    noPathFrom: new Set(),
    filler: 0,
    stall: undefined,
    holder: undefined,
  };
}

/** Bytes used on the disk, including foreign data. */
export async function usedBytes(files: Files, disk: SharedDisk): Promise<number> {
  return disk.filler + (await sizeBelow(files, disk.folder));
}

async function sizeBelow(files: Files, path: string): Promise<number> {
  const stat = await files.stat(path);
  if (!stat.isDirectory()) return stat.size;
  let sum = 0;
  for (const name of await files.readdir(path)) sum += await sizeBelow(files, join(path, name));
  return sum;
}
