import { join } from 'node:path';
import { z } from 'zod';
import { syncReportSchema } from '../../../contract/host-api/hostState.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { open, stat } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';

/**
 * The modification time of this file is the time of the last complete sync. Setting it needs no space, so it
 * works on a full disk too.
 */
const markName = 'synced';

/**
 * Unix milliseconds of the last complete sync to the quorum disk mounted at `folder`; null if there was none.
 */
export async function readLastSync(folder: string): Promise<number | null> {
  try {
    return Math.floor((await stat(join(folder, markName))).mtimeMs);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

export async function markSynced(folder: string, now: number): Promise<void> {
  const mark = await open(join(folder, markName), 'a', 0o600);
  try {
    await mark.utimes(now / 1000, now / 1000);
    await mark.sync();
  } finally {
    await mark.close();
  }
}

const recordSchema = z.object({
  report: syncReportSchema,
  /**
   * Since when stored definitions have had no VM, for those that are not removed yet. Unix milliseconds by
   * UUID.
   */
  missingSince: z.record(z.string(), z.number()),
});
export type SyncRecord = z.infer<typeof recordSchema>;

/**
 * The result of this host's last sync since it booted. Undefined if there was none, or if it cannot be read.
 * `folder`: in memory, so that consoles get the result even while the system disk is full.
 */
export const readRecord = (folder: string): Promise<SyncRecord | undefined> =>
  readJsonIfExists(recordPath(folder), recordSchema);

export const writeRecord = (folder: string, record: SyncRecord): Promise<void> =>
  writeUntilReboot(recordPath(folder), `${JSON.stringify(record)}\n`);

const recordPath = (folder: string): string => join(folder, 'sync.json');
