import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { Host } from '../../host.ts';
import { mountOf } from '../../util/proc.ts';

/*
 * This file finds out whether this host's system disk is full or read-only, and describes that to admins. The
 * host's state shows the finding, and `noteSystemDisk` records it in the history.
 */

/** A disk is nearly full if less than `bytes` is free. On a small disk, the limit is `share` of its size. */
const nearlyFull = { bytes: 2 ** 30, share: 0.05 };
/** A disk is full below these limits, which apply in the same way. Even a small file may then not fit. */
const full = { bytes: 2 ** 22, share: 0.001 };

export type DiskTrouble = 'nearly-full' | 'full' | 'read-only';
export const diskTroubles: readonly DiskTrouble[] = ['nearly-full', 'full', 'read-only'];

/** Judges a disk by its size and free space, both in bytes. Undefined if it has enough room. Pure. */
export function troubleOf(disk: { size: number; free: number }): DiskTrouble | undefined {
  const isBelow = ({ bytes, share }: typeof full): boolean => disk.free < Math.min(bytes, disk.size * share);
  if (isBelow(full)) return 'full';
  return isBelow(nearlyFull) ? 'nearly-full' : undefined;
}

/**
 * Says what is wrong with the file system that holds the files of Minime and libvirt. Undefined if it is
 * fine, or if its state cannot be read.
 */
export async function systemDiskTrouble(host: Host): Promise<DiskTrouble | undefined> {
  const { machine, paths, log } = host;
  try {
    const readOnly = mountOf(paths.state, await machine.mounts())?.readOnly === true;
    // We do not measure a read-only disk: it may have failed, and the tool that measures may be on it.
    if (readOnly) return 'read-only';
    return troubleOf(await machine.space(paths.state));
  } catch (error) {
    if (!(error instanceof MinimeError)) throw error;
    log.warn({ error }, 'cannot read how full the system disk is');
    return undefined;
  }
}

const consequence =
  'This host cannot take over VMs, nor record when another host fails: the VMs of that host may wait for you.';
const freeSpace = 'Free space on it, for example with journalctl --vacuum-size=200M.';

const texts: Readonly<Record<DiskTrouble, { condition: string; cause: string; remedy: string }>> = {
  'nearly-full': {
    condition: 'nearly full',
    cause: 'Once it is full, this host cannot take over VMs.',
    remedy: freeSpace,
  },
  full: { condition: 'full', cause: consequence, remedy: freeSpace },
  'read-only': {
    condition: 'read-only',
    cause: `Linux usually does this after an error of the disk. ${consequence}`,
    remedy: 'Look at the kernel log and check the disk. Move the VMs away before you reboot the host.',
  },
};

/** Describes the trouble with the system disk of the host that is named `host`. */
export function systemDiskFinding(trouble: DiskTrouble, host: string): Finding {
  const { condition, ...advice } = texts[trouble];
  return {
    id: `system-disk-${trouble}`,
    severity: trouble === 'nearly-full' ? 'warning' : 'error',
    host,
    title: `The system disk of ${host} is ${condition}.`,
    ...advice,
  };
}
