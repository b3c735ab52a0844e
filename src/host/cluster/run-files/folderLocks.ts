import { join } from 'node:path';
import { z } from 'zod';
import { type FolderLocks, folderLocksSchema } from '../../../contract/cluster/storageLocks.ts';
import type { Host } from '../../host.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';

export const folderLocksFile = 'folder-locks.json';

const schema = z.array(folderLocksSchema);

/** What the agent has found out in this boot about the locks in the folders with disks of VMs. */
export async function readFolderLocks(host: Host): Promise<FolderLocks[]> {
  return (await readJsonIfExists(join(host.paths.run, folderLocksFile), schema)) ?? [];
}
