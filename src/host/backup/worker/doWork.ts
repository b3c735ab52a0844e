import type { BackupWorkName } from '../../../contract/backups/backupWork.ts';
import { pointOfFile } from '../../../contract/backups/pointPlace.ts';
import { replicaWork } from '../../../contract/backups/replicaWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { pathOfError } from '../../util/pathOfError.ts';
import type { Platform } from './platform.ts';
import { type WorkOptions, workers } from './work.ts';
/** Carries out one task. `params` must have passed the schema of that name. */
export async function doWork(
  platform: Platform,
  name: BackupWorkName,
  params: unknown,
  options: WorkOptions,
): Promise<unknown> {
  const all: Partial<Record<BackupWorkName, unknown>> =
    name in replicaWork
      ? (await import('./replicaWorkers.ts')).replicaWorkers({
          ...platform,
          replication: await platform.replication(),
        })
      : workers(platform);
  const work = all[name] as (params: unknown, options: WorkOptions) => Promise<unknown>;
  try {
    return await work(params, options);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const path = pathOfError(error) ?? '';
    const place = code === 'ENOENT' ? pointOfFile(path) : undefined;
    if (place === undefined) throw error;
    // An admin may delete any point that a task reads, or builds on.
    throw new MinimeError(
      {
        kind: 'conflict',
        message: `The restore point ${place.point} was deleted while it was in use, or lacks a file.`,
        cause: `${path} is not there.`,
        remedy: 'Try again. If that restore point is still listed, verify it.',
      },
      { cause: error },
    );
  }
}
