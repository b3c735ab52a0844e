import { basename, join } from 'node:path';
import { volumePoolTypes } from '../../../../../contract/backups/volumes.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import type { Pool, Volume } from '../../../../ports/volumes.ts';

/* Decides what a storage pool can do for a restore, and how its new volume is called. Pure. */

/** Types of pools whose volumes are files in the folder of the pool. Source: libvirt's "Storage Management". */
const filePoolTypes = ['dir', 'fs', 'netfs', 'vstorage'];

export const holdsFiles = ({ type }: Pool): boolean => filePoolTypes.includes(type);
export const makesDevices = ({ type }: Pool): boolean => volumePoolTypes.includes(type);

/** ZFS takes only sizes that are multiples of its blocks. */
export const volumeBytes = (diskBytes: number): number => Math.ceil(diskBytes / MiB) * MiB;

/** Throws unless this host has the pool, and a disk can be restored to it. */
export function usablePool(pools: readonly Pool[], name: string): Pool {
  const pool = pools.find((each) => each.name === name);
  if (pool === undefined) {
    const others = pools.map((each) => each.name).join(', ');
    throw new MinimeError({
      kind: 'not-found',
      message: `This host has no storage pool ${name}.`,
      remedy: `${others === '' ? '' : `It has ${others}. `}To make one of a volume group: virsh pool-define-as NAME logical --source-name GROUP, then virsh pool-start NAME.`,
    });
  }
  if (!holdsFiles(pool) && !makesDevices(pool))
    throw new MinimeError({
      kind: 'unsupported',
      message: `Minime cannot create a volume in ${name}, which is a pool of the type ${pool.type}.`,
      remedy:
        'Create the volume on the storage, attach it to this host as a block device, and name that (vmcl: --device). Or restore to a folder, and copy the file with qemu-img convert.',
    });
  if (pool.isActive) return pool;
  throw new MinimeError({
    kind: 'conflict',
    message: `The storage pool ${name} is not active.`,
    remedy: `Start it: virsh pool-start ${name}`,
  });
}

/** `taken`: the names of its volumes. libvirt demands that a partition is called as the kernel will call it. */
export function newVolume(pool: Pool, wanted: string, taken: readonly string[]): Volume {
  const { disk } = pool;
  // LVM allows the fewest characters, and takes some words after an underscore for its own.
  const stem = wanted
    .replace(/[^A-Za-z0-9.-]+/g, '-')
    .slice(-80)
    .replace(/^[.-]+/, '')
    .replace(/^(?=snapshot|pvmove)/, 'vm-');
  for (let number = 1; ; number++) {
    const name =
      disk === undefined
        ? `${stem}${number === 1 ? '' : `-${number}`}`
        : `${basename(disk)}${/\d$/.test(disk) ? 'p' : ''}${number}`;
    if (!taken.includes(name)) return { name, path: join(disk === undefined ? pool.folder : '/dev', name) };
  }
}
