import type { Boot } from '../world/boot.ts';
import { type Life, never } from '../world/life.ts';
import type { SharedDisk } from '../world/sharedStorage.ts';
import type { DiskPatience } from './diskPatience.ts';
import { fileError } from './fileError.ts';

export type Access = 'look' | 'read' | 'change';

/** Waits while the disk is stalled, but not for long. Then fails if it has a fault. */
export function withDiskFault<T>(
  place: Place,
  access: Access,
  call: string,
  work: () => Promise<T>,
): Promise<T> {
  const { disk, viewer } = place;
  if (disk?.stall !== undefined) {
    // Only the kernel of a host that is still up can complete the call.
    const complete = (): Promise<T> =>
      viewer.boot.life.over ? never() : withDiskFault(place, access, call, work);
    return viewer.patience.wait(disk, disk.stall, complete);
  }
  const refused = place.disk?.fault === undefined ? undefined : refusalOf(place, access, call);
  return refused === undefined ? work() : Promise.reject(refused);
}

function refusalOf({ disk, path }: Place, access: Access, call: string): Error | undefined {
  switch (disk?.fault) {
    case undefined:
      return undefined;
    case 'read-only':
      return access === 'change' ? fileError('EROFS', call, path) : undefined;
    case 'unreadable':
    case 'gone':
      return fileError('EIO', call, path);
  }
}

export interface Place {
  viewer: Viewer;
  /** The real path. */
  path: string;
  disk?: SharedDisk;
  /** Path on that disk. */
  onDisk: string;
}

/** A program on a host. Its view of the file system is in its own folder. */
export interface Viewer {
  life: Life;
  boot: Boot;
  patience: DiskPatience;
}
