import { isSamePlace } from '../../../../provision/unused.ts';
import type { Host } from '../../../host.ts';
import { adminHere } from '../admin.ts';

/**
 * Runs `leave`, after which the hosts of the cluster cannot use a repository any more, and removes it from the backup
 * settings. Rejects with `conflict` instead, and names the jobs, if any uses it, or if this host has no quorum.
 * `leave`: undefined to only check the jobs.
 */
export async function leaveRepository(
  host: Host,
  place: string,
  leave: (() => Promise<void>) | undefined,
): Promise<void> {
  // Without a cluster there are no jobs.
  if ((await host.config()) === undefined) {
    await leave?.();
    return;
  }
  // Other backup commands do not need this, and should not wait for it.
  const { forgetRepository, mustBeWithoutJobs } = await import('../../../backup/schedule/settings.ts');
  const { requireQuorum } = await import('../../../backup/schedule/clusterDisks.ts');
  await mustBeWithoutJobs(host, place);
  if (leave === undefined) return;
  // Without it, the settings here may be old, and cannot be changed.
  await requireQuorum(host);
  await leave();
  await forgetRepository(host, place, await adminHere(host));
  await (await import('../../../history/note.ts')).allTold(host);
}

/**
 * The place as in the backup settings, if it is there. There it has the host key of its machine, which this host may
 * not know.
 */
export async function placeInSettings(host: Host, place: string): Promise<string | undefined> {
  if ((await host.config()) === undefined) return undefined;
  const { readBackupSettings } = await import('../../../backup/schedule/settings.ts');
  const { repositories } = (await readBackupSettings(host)).settings;
  return repositories.find(({ folder }) => isSamePlace(folder, place))?.folder;
}
