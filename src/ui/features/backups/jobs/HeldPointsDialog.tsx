import type { BackupJob } from '../../../../contract/backups/backup.ts';
import { timeOf } from '../../../../contract/backups/retention.ts';
import type { BackupRow, ClusterBackups } from '../../../../health/site/backups.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { retentionWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';

const words = texts.jobs;
const day = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

/** The VMs of a job with restore points that it would delete, but did not make. */
export const heldOf = ({ rows, copies }: ClusterBackups, { name }: BackupJob): BackupRow[] =>
  [...rows, ...copies].filter(({ job, held }) => job === name && held !== undefined);

interface HeldPointsDialogProps {
  clusterId: string;
  backups: ClusterBackups;
  job: BackupJob;
  close: () => void;
}

/** Shows these points, and asks whether the job may delete them. */
export function HeldPointsDialog({ clusterId, backups, job, close }: HeldPointsDialogProps) {
  const set = useSettings(clusterId, backups);
  const allowed = (other: BackupJob): BackupJob =>
    other.name === job.name ? { ...other, prunesOthers: true } : other;
  return (
    <ActionDialog
      title={words.reviewTitle(job.name)}
      action={words.reviewAction}
      isDanger
      perform={() => set((settings) => ({ ...settings, jobs: settings.jobs.map(allowed) }))}
      close={close}
    >
      <p>{words.reviewMeaning(retentionWord(job.retention))}</p>
      <ul className="mm-lines">
        {heldOf(backups, job).map(({ uuid, name, held = [] }) => (
          <li key={uuid}>
            <strong>{name}</strong>: {held.map((point) => day.format(timeOf(point))).join('; ')}
          </li>
        ))}
      </ul>
    </ActionDialog>
  );
}
