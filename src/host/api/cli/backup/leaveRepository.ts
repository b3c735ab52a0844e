import { isSamePlace } from '../../../../provision/unused.ts';
import {
  forgetRepository,
  mustBeWithoutJobs,
  readBackupSettings,
} from '../../../backup/schedule/settings.ts';
import { allTold } from '../../../cluster/history/note.ts';
import type { Host } from '../../../host.ts';
import { mustHaveQuorum } from '../../../ports/mustHaveQuorum.ts';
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
  await mustBeWithoutJobs(host, place);
  if (leave === undefined) return;
  // Without it, the settings here may be old, and cannot be changed.
  await mustHaveQuorum(host, 'change backup repositories');
  await leave();
  await forgetRepository(host, place, await adminHere(host));
  await allTold(host);
}

/**
 * The place as in the backup settings, if it is there. There it has the host key of its machine, which this host may
 * not know.
 */
export async function placeInSettings(host: Host, place: string): Promise<string | undefined> {
  if ((await host.config()) === undefined) return undefined;
  const { repositories } = (await readBackupSettings(host)).settings;
  return repositories.find(({ folder }) => isSamePlace(folder, place))?.folder;
}
