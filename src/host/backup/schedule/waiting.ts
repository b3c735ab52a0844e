import type { RepositorySettings } from '../../../contract/backups/backup.ts';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { onceNotBusy } from '../../util/onceNotBusy.ts';
import type { BackedUpVm } from './due.ts';
import type { StepAside, TaskProgress } from './tasks.ts';
import { HasMoved, IsRestored } from './words.ts';

const busyMs = 15_000;
const busyTries = 20;

export interface WaitingTask {
  vm: BackedUpVm;
  signal: AbortSignal;
  onProgress: (progress: TaskProgress) => void;
  stepAside: StepAside;
}

interface Waiting extends WaitingTask {
  host: Host;
  /** The repository that it writes to, by the current settings. Throws if that was removed. */
  target: () => RepositorySettings;
}

/**
 * Retries `work` while a failover or a migration takes precedence, or while enough other backups are written to
 * the repository. Rejects with `busy` if the former takes too long.
 */
export async function whenItsTurn<T>(waiting: Waiting, work: () => Promise<T>): Promise<T> {
  let hasWaited = false;
  try {
    return await onceNotBusy(work, async (error, tries) => {
      if (error instanceof IsRestored || tries === busyTries) throw error;
      hasWaited = true;
      waiting.onProgress({ waitsFor: toErrorInfo(error).message });
      await untilItsTurn(waiting);
    });
  } catch (error) {
    // Its place would hold up others for minutes. If the VM has moved, its new host has taken the place over.
    if (hasWaited && !(error instanceof HasMoved)) await leaveQueue(waiting);
    throw error;
  }
}

async function untilItsTurn(waiting: Waiting): Promise<void> {
  const pause = (): Promise<void> => waiting.host.clock.sleep(busyMs, waiting.signal);
  await pause();
  if (!(await isQueued(waiting))) return;
  await waiting.stepAside(async () => {
    do await pause();
    while (await isQueued(waiting));
  });
}

/** Never rejects: without it, the place expires. */
async function leaveQueue({ host, vm, target }: Waiting): Promise<void> {
  try {
    await host.backupWork.do('leave-queue', { folder: target().folder, vm: vm.uuid });
  } catch (error) {
    host.log.info(
      { error, vm: vm.name },
      'cannot leave the queue of a repository; the place expires in some minutes',
    );
  }
}

/** True while enough other backups to the repository come first. */
async function isQueued({ host, vm, target }: Waiting): Promise<boolean> {
  const { folder, atOnce = backupDefaults.maxConcurrent } = target();
  try {
    return (await host.backupWork.do('queue', { folder, vm: vm.uuid })).ahead >= atOnce;
  } catch {
    // The backups that come first may have slowed it down. If it is something else, the next attempt reports it.
    return false;
  }
}
