import { MinimeError } from '../../../../contract/errors.ts';
import { libvirtControl } from '../../../../provision/libvirtDaemons.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Virsh } from './virsh.ts';

/**
 * Part of the names of the sockets and scratch files of Minime's backup jobs. Tells them apart from those of
 * other programs.
 */
export const backupMark = 'minime-backup';

const endMs = 30_000;
/** QEMU usually ends a job within some milliseconds. Later looks are further apart. */
const firstLookMs = 10;
const lookEveryMs = 100;
/** libvirt refuses a second request to end a job while QEMU ends it, and takes its time to say so. */
const askAgainMs = 2000;

/** XML of the VM's current backup job. Undefined if it has none. */
export async function backupJobOf(virsh: Virsh, uuid: string): Promise<string | undefined> {
  try {
    return await virsh.run(['backup-dumpxml', uuid]);
  } catch (error) {
    const said = error instanceof MinimeError ? (error.info.details ?? '') : '';
    if (/no domain backup job|domain is not running/.test(said)) return undefined;
    throw error;
  }
}

/**
 * Ends Minime's backup of a VM, whether its process still runs or not. Does nothing if there is none. Rejects
 * with `busy` if the job belongs to another program or does not end in time.
 */
export async function endBackupJob(virsh: Virsh, clock: Clock, uuid: string): Promise<void> {
  if ((await endJobWith(backupMark, virsh, clock, uuid)) !== undefined) throw othersBackup();
}

/**
 * Ends the backup job of a VM if its XML contains `mark`. Resolves when that job is gone, with the XML of another
 * one if there is any.
 */
export async function endJobWith(
  mark: string,
  virsh: Virsh,
  clock: Clock,
  uuid: string,
): Promise<string | undefined> {
  const deadline = clock.elapsed() + endMs;
  let askedAt = Number.NEGATIVE_INFINITY;
  for (let waitMs = firstLookMs; ; waitMs = Math.min(2 * waitMs, lookEveryMs)) {
    const job = await backupJobOf(virsh, uuid);
    if (job?.includes(mark) !== true) return job;
    if (clock.elapsed() > deadline) throw notEnded(uuid);
    if (clock.elapsed() - askedAt > askAgainMs) {
      await virsh.run(['domjobabort', uuid]).catch((error: unknown) => {
        if (!(error instanceof MinimeError) || error.kind !== 'tool-failed') throw error;
      });
      askedAt = clock.elapsed();
    }
    await clock.sleep(waitMs);
  }
}

const othersBackup = (): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: 'Another program is backing up this VM.',
    remedy: 'Wait until it has finished. If it no longer runs, end its job: virsh domjobabort VM.',
  });

export const notEnded = (uuid: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: 'The backup job of this VM could not be ended: libvirt does not end it.',
    cause: 'As long as it lasts it takes more and more room, and the VM cannot be migrated.',
    remedy: `Run ${libvirtControl('restart')}; VMs keep running. Then: virsh domjobabort ${uuid}`,
  });
