import type { BackupJob, BackupSettings } from '../../../contract/backups/backup.ts';
import type { BackupTask } from '../../../contract/backups/backupStatus.ts';
import { isChosen } from '../../../contract/backups/chosenVms.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';

/*
 * What a hook finds in its environment. The cluster's settings reach it only as these values, never as a
 * command.
 */

export type Variables = Record<string, string>;

/** `name` is empty for a backup that an admin has requested, and that no job covers. */
export type HookedJob = Pick<BackupJob, 'name' | 'repository' | 'from'>;

/**
 * `postponed`: it gave way to other work. `interrupted`: the agent or the host stopped before the closing
 * hooks.
 */
export type HookResult = 'done' | 'failed' | 'cancelled' | 'postponed' | 'interrupted';

export interface Outcome {
  result: HookResult;
  error?: string | undefined;
}

const longestError = 1000;

/** The job to which a backup or a copy belongs. Undefined for other tasks, which have no hooks. */
export function jobOfTask(
  { jobs }: BackupSettings,
  { kind, vm, repository }: Pick<BackupTask, 'kind' | 'vm' | 'repository'>,
): HookedJob | undefined {
  if (kind !== 'back-up' && kind !== 'copy') return undefined;
  const isOwn = (job: BackupJob): boolean =>
    job.repository === repository && (job.from !== undefined) === (kind === 'copy') && isChosen(job.vms, vm);
  return jobs.find(isOwn) ?? { name: '', repository };
}

export function jobVariables(host: string, job: HookedJob, { repositories }: BackupSettings): Variables {
  const placeOf = (wanted: string): string => repositories.find(({ name }) => name === wanted)?.folder ?? '';
  return {
    BACKUP_HOST: host,
    BACKUP_JOB: job.name,
    BACKUP_REPOSITORY: job.repository,
    BACKUP_PLACE: placeOf(job.repository),
    ...(job.from !== undefined && { BACKUP_FROM_PLACE: placeOf(job.from) }),
  };
}

export const vmVariables = ({ name, uuid }: { name: string; uuid: string }): Variables => ({
  BACKUP_VM: name,
  BACKUP_VM_UUID: uuid,
});

export const outcomeVariables = ({ result, error }: Outcome): Variables => ({
  BACKUP_RESULT: result,
  ...(error !== undefined && { BACKUP_ERROR: error.replace(/\p{Cc}+/gu, ' ').slice(0, longestError) }),
});

export function outcomeOfTask({ state, error }: Pick<BackupTask, 'state' | 'error'>): Outcome {
  if (state === 'failed' && error !== undefined) return outcomeOf(new MinimeError(error));
  return { result: state === 'done' ? 'done' : 'cancelled' };
}

export function outcomeOf(error: unknown, signal?: AbortSignal): Outcome {
  const { kind, message } = toErrorInfo(error);
  if (kind === 'cancelled' || signal?.aborted === true) return { result: 'cancelled' };
  return { result: kind === 'busy' ? 'postponed' : 'failed', error: message };
}

/**
 * The outcome of a job, from those of its tasks. One whose VM was not due any more does not spoil the others.
 */
export function worstOf(outcomes: readonly Outcome[]): Outcome {
  const [worst] = (['failed', 'postponed', 'done'] as const).flatMap((wanted) =>
    outcomes.filter(({ result }) => result === wanted),
  );
  return worst ?? { result: 'cancelled' };
}
