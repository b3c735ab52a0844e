import { backupDiskFolder } from '../../../../contract/backups/backupDisk.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Host } from '../../../host.ts';
import type { Images } from '../../images/images.ts';
import { openFolder } from '../repository/folder/folderRepository.ts';
import { makeRepository, placeOf } from '../repository/folder/place.ts';
import type { Repository } from '../repository/repository.ts';
import { holdsBackupDisk } from './holdsDisk.ts';

/**
 * Opens the repository on a backup disk that is mounted on this host. A disk that was just formatted has none yet:
 * whichever host needs it first has it made here.
 */
export async function openHeld(host: Host, images: Images, name: string): Promise<Repository> {
  const folder = backupDiskFolder(name);
  try {
    return await openFolder(images, folder);
  } catch (error) {
    if (toErrorInfo(error).kind !== 'not-found') throw error;
    const { holds, onSystemDisk } = await placeOf(images, folder);
    // The disk is damaged, or has just moved to another host. A repository would then be made below its mount point,
    // and later backups would fill the disk there.
    if (holds !== 'nothing' || onSystemDisk || !(await holdsBackupDisk(host, name))) throw error;
  }
  await host.exclusively(`backup-disk-${name}`, () => makeRepository(images, folder, false));
  return await openFolder(images, folder);
}
