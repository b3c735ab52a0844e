import { lstat, statfs } from 'node:fs/promises';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { backupJobOf } from '../../../adapters/linux/libvirt/backupJob.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Host } from '../../../host.ts';
import type { Clock } from '../../../ports/clock.ts';
import { mustNotDelayFailover, mustProgress } from '../guards.ts';

const lookMs = 250;
const useAnother = `mount a larger local disk at ${libvirtPaths.backupScratch} on this host`;
/**
 * libvirt and the host are queried only every so many looks, since that costs more than checking free space.
 */
const looksPerQuestion = 8;
/**
 * How often libvirt is asked whether it has dropped a job. Counted, because a busy host takes seconds for that, and may
 * stand still meanwhile.
 */
const dropLooks = 100;

export interface Guarded {
  host: Host;
  virsh: Virsh;
  uuid: string;
  scratchFolder: string;
  /** Bytes that must stay free where the scratch files are. */
  reserve: number;
  /** When something was last read or written, by `clock.elapsed`. */
  lastProgress(): number;
}

async function freeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder);
  return bavail * bsize;
}

/**
 * Called before a job begins: there must be room for what the guest overwrites during the backup. Rejects
 * with `storage`.
 */
export async function mustHaveRoom(folder: string, reserve: number): Promise<void> {
  const free = await freeBytes(folder);
  if (free >= 2 * reserve) return;
  throw new MinimeError({
    kind: 'storage',
    message: `${folder} has only ${mib(free)} MiB free, too little to back up or replicate a running VM.`,
    cause: `What the VM overwrites meanwhile is kept there, and ${mib(reserve)} MiB must stay free.`,
    remedy: `Make room there, or ${useAnother}.`,
  });
}

/** A snapshot of libvirt costs little, so the first slice is short. */
export const firstSliceMs = 20_000;
const mostScratchBytes = 4 * 2 ** 30;

/** True if these scratch files take half of the room that they may, or more than a backup should need. */
export async function isCrowded(
  { scratchFolder, reserve }: Pick<Guarded, 'scratchFolder' | 'reserve'>,
  files: readonly string[],
): Promise<boolean> {
  let taken = 0;
  // If the VM has stopped, they are gone, and `watchGuest` tells why.
  for (const file of files) taken += 512 * ((await lstat(file).catch(() => undefined))?.blocks ?? 0);
  const free = await freeBytes(scratchFolder).catch(() => Number.POSITIVE_INFINITY);
  return taken > Math.min(mostScratchBytes, free - reserve);
}

/**
 * Rejects as soon as the backup has to end to protect the guest, or because VMs of a failed host must start
 * here. Otherwise runs until `signal` is aborted. If the scratch files filled the disk, the guest's own
 * writes would fail.
 */
export async function watchGuest(guarded: Guarded, signal: AbortSignal): Promise<never> {
  const { host, uuid, virsh, scratchFolder, reserve } = guarded;
  const { clock } = host;
  for (let look = 1; ; look++) {
    await clock.sleep(lookMs, signal);
    // libvirt removes this folder when the VM stops.
    const free = await freeBytes(scratchFolder).catch(() => undefined);
    if (free !== undefined && free < reserve) throw scratchFull(scratchFolder, free);
    if (free === undefined || look % looksPerQuestion === 0) {
      await mustRun(virsh, uuid);
      await mustNotDelayFailover(host);
    }
    mustProgress(clock, guarded.lastProgress());
  }
}

/**
 * Rejects with `conflict` if the VM has stopped, with `busy` if it has migrated. If libvirt does not answer,
 * the VM and the job continue without it.
 */
export async function mustRun(virsh: Virsh, uuid: string): Promise<void> {
  let said: string;
  try {
    said = (await virsh.run(['domstate', uuid, '--reason'])).trim();
  } catch (error) {
    if (error instanceof MinimeError && ['unreachable', 'timeout'].includes(error.kind)) return;
    throw error;
  }
  if (/^(running|paused|idle)\b/.test(said)) return;
  throw said.includes('migrated') ? gaveWay() : stopped(said);
}

/**
 * Rejects with the reason why the connection to the disks of a running VM was lost, or with `error` if none
 * is found.
 */
export async function explainLoss(
  { virsh, clock }: { virsh: Virsh; clock: Pick<Clock, 'sleep'> },
  uuid: string,
  error: unknown,
): Promise<never> {
  await mustRun(virsh, uuid);
  // QEMU closes the connection first, and libvirt drops the job a moment later.
  for (let look = 1; look <= dropLooks; look++) {
    const job = await backupJobOf(virsh, uuid).catch((failure: unknown) => {
      if (toErrorInfo(failure).kind === 'timeout') throw error;
      return 'not known';
    });
    if (job === undefined) {
      // libvirt may have noticed only now that QEMU has died.
      await mustRun(virsh, uuid);
      throw gaveWay();
    }
    await clock.sleep(100);
  }
  throw error;
}

const mib = (bytes: number): number => Math.floor(bytes / 2 ** 20);

const scratchFull = (folder: string, free: number): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The backup was stopped to protect the VM: ${folder} has only ${mib(free)} MiB left.`,
    cause: 'What the VM overwrites during a backup is kept there. The VM was not affected.',
    remedy: `Back it up at a quieter time, or ${useAnother}.`,
  });

const gaveWay = (): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message:
      'The backup was ended from outside, as before a migration of the VM. There is no new restore point.',
    remedy: 'Run the backup again, on the host where the VM is now.',
  });

const stopped = (state: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The VM stopped during its backup (it is ${state}), so there is no new restore point.`,
    remedy: 'Run the backup again.',
  });
