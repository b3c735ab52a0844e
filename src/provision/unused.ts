import type { BackupSettings } from '../contract/backups/backup.ts';
import { shownPlace } from '../contract/backups/machinePlace.ts';
import { type ErrorKind, MinimeError, toErrorInfo } from '../contract/errors.ts';

/** The host key of its machine may be part of a place or not. */
export const isSamePlace = (one: string, other: string): boolean => shownPlace(one) === shownPlace(other);

/**
 * Throws `conflict` if a job reads from or writes to the repository at this place: without the repository, it would
 * fail every time.
 */
export function mustHaveNoJobs({ repositories, jobs }: BackupSettings, place: string): void {
  const here = new Set(
    repositories.filter(({ folder }) => isSamePlace(folder, place)).map(({ name }) => name),
  );
  const users = jobs.filter(({ repository, from = repository }) => here.has(repository) || here.has(from));
  if (users.length === 0) return;
  const names = users.map(({ name }) => name).join(', ');
  throw new MinimeError({
    kind: 'conflict',
    message: `The backup ${users.length === 1 ? 'job' : 'jobs'} ${names} still ${users.length === 1 ? 'uses' : 'use'} ${shownPlace(place)}.`,
    remedy: `Under Backups, choose another repository for ${users.length === 1 ? 'it' : 'them'}, or delete ${users.length === 1 ? 'it' : 'them'}.`,
  });
}

/** Errors of a survey that say that there is no repository, that it is broken, or that it refuses the hosts. */
const lost: readonly ErrorKind[] = ['not-found', 'storage', 'auth-failed'];

/**
 * Rejects with `conflict` if a VM runs from a restore point in this repository, according to `survey`. If the
 * repository is already lost, it can be given up. If it only does not answer, rejects like `survey`: a VM that runs
 * from it would hang for good.
 */
export async function mustBeUnused(
  place: string,
  survey: () => Promise<{ users: readonly unknown[] }>,
): Promise<void> {
  const { users } = await survey().catch((error: unknown) => {
    if (lost.includes(toErrorInfo(error).kind)) return { users: [] };
    throw error;
  });
  if (users.length === 0) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `A VM still runs from a restore point in ${shownPlace(place)}.`,
    remedy:
      'Wait until its disks are copied: see the tasks under Backups. If that VM was deleted, the cluster notices that after a day. You can also delete its file in the folder .in-use of the repository.',
  });
}
