import { join } from 'node:path';
import { backupMark } from '../../../adapters/linux/libvirt/backupJob.ts';
import { rm } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';

const beginOf = (uuid: string): string => `${backupMark}-${uuid}-`;

/** `run`: tells the backups of a VM apart. */
export const scratchName = (uuid: string, run: string, target: string): string =>
  `${beginOf(uuid)}${run}-${target}`;
export const socketName = (run: string): string => `${backupMark}-${run}.sock`;

/**
 * Removes what earlier backups of this VM have left in these folders. They leave something if they were killed
 * together with their cleanup process, as in a power cut: libvirt then keeps the folder of that run of the VM.
 */
export async function removeScratchFiles(uuid: string, folders: readonly string[]): Promise<void> {
  const begin = beginOf(uuid);
  const runs = new Set<string>();
  for (const folder of folders)
    for (const name of await namesIn(folder)) {
      if (!name.startsWith(begin)) continue;
      runs.add(name.slice(begin.length).split('-')[0] ?? '');
      await rm(join(folder, name), { force: true });
    }
  for (const folder of folders)
    for (const run of runs) await rm(join(folder, socketName(run)), { force: true });
}
