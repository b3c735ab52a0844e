import { noBackups } from '../../../contract/backups/backup.ts';
import { type BackupsSection } from '../../../contract/backups/backupStatus.ts';
import type { Finding } from '../../../contract/finding.ts';
import { readBackupSettings } from '../../backup/schedule/settings.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { configIfGood, type Host } from '../../host.ts';

const nothing = { repositories: [], vms: [], tasks: [], problems: [] };

export async function readBackupsSection(host: Host): Promise<BackupsSection> {
  const shown = (await readBackupStatus(host)) ?? { ...nothing, hooks: await host.backupHooks?.list() };
  if ((await configIfGood(host)) === undefined) return { revision: 0, settings: noBackups, ...shown };
  const { unreadable, ...inForce } = await readBackupSettings(host);
  return { ...inForce, ...shown, problems: [...(unreadable ? [notUnderstood] : []), ...shown.problems] };
}

const notUnderstood: Finding = {
  id: 'backup-settings-unreadable',
  severity: 'error',
  title: 'The backup settings cannot be read: no scheduled backups are made.',
  cause: 'A newer Minime wrote them, or they are damaged.',
  remedy: 'Update the host program from the console. If they are damaged, set them again.',
};
