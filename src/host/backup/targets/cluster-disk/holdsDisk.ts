import { backupDiskFolder } from '../../../../contract/backups/backupDisk.ts';
import type { Host } from '../../../host.ts';

/** True if this backup disk is mounted on this host. */
export async function holdsBackupDisk({ machine }: Pick<Host, 'machine'>, name: string): Promise<boolean> {
  const folder = backupDiskFolder(name);
  return (await machine.mounts()).some((mount) => mount.folder === folder);
}
