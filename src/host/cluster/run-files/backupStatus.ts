import { join } from 'node:path';
import { z } from 'zod';
import { backupsSectionSchema, backupTaskSchema } from '../../../contract/backups/backupStatus.ts';
import type { Host } from '../../host.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { StatusFile } from './statusFile.ts';

/** The part of the section `backups` that the agent provides. The settings come from the cluster. */
const shownSchema = backupsSectionSchema.pick({
  repositories: true,
  vms: true,
  passedOver: true,
  names: true,
  hooks: true,
  tasks: true,
  loggedAt: true,
  problems: true,
});
export type BackupStatus = z.infer<typeof shownSchema>;

const fileName = 'backups.json';

export const backupStatusFile = (host: Host): StatusFile<BackupStatus> => new StatusFile(host, fileName);

/** Undefined if the agent has written nothing since this host booted. */
export const readBackupStatus = (host: Host): Promise<BackupStatus | undefined> =>
  readJsonIfExists(join(host.paths.run, fileName), shownSchema);

/** Tasks that the previous agent left. The rest of its file may be invalid. */
export async function tasksOfPreviousAgent(host: Host): Promise<BackupStatus['tasks']> {
  const schema = z.object({ tasks: z.array(backupTaskSchema) });
  return (await readJsonIfExists(join(host.paths.run, fileName), schema))?.tasks ?? [];
}
