import { statfs } from 'node:fs/promises';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { MiB } from '../../../util/units.ts';
import { formatBytes } from '../../../util/words.ts';

/** VMs whose disks are in the same folder would be paused if it were full. */
const reserve = backupDefaults.reserve * MiB;

/** Asked again and again while a disk is written: only reading it tells how much of it is zeros. */
export async function mustHaveRoom(folder: string): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize >= reserve) return;
  throw new MinimeError({
    kind: 'storage',
    message: `${folder} has too little room for the disks of the VM.`,
    cause: `An import leaves ${formatBytes(reserve)} free there.`,
    remedy: 'Nothing was changed. Make room there, or choose another folder.',
  });
}
