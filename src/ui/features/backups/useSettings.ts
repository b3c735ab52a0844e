import type { BackupSettings } from '../../../contract/backups/backup.ts';
import type { ClusterBackups } from '../../../health/site/backups.ts';
import { useCall } from '../../store/ConsoleContext.tsx';

/** Changes the backup settings. Rejects if another admin has changed them meanwhile. */
export function useSettings(
  clusterId: string,
  { settings, revision }: Pick<ClusterBackups, 'settings' | 'revision'>,
): (change: (settings: BackupSettings) => BackupSettings) => Promise<void> {
  const call = useCall();
  return async (change) => {
    await call('backups.set', { clusterId, settings: change(settings), revision });
  };
}
