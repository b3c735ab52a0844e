import type { BackupJob } from '../../../../contract/backups/backup.ts';
import { Fold } from '../../../components/fields/Fold.tsx';
import { retentionWord, scheduleWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';
import { JobFields, type JobFieldsProps, WhenFields } from './JobFields.tsx';
import { readJob } from './jobForm.ts';

const words = texts.firstJob;

/**
 * Says what the job of the first repository will do, and has its fields behind a fold. `knowsVms` is false for a
 * host that does not have Minime yet.
 */
export function FirstJobFields({ knowsVms, ...fields }: JobFieldsProps & { knowsVms: boolean }) {
  const read = readJob(fields.form, [], fields.vms.rows);
  return (
    <div>
      <p>{'value' in read ? summaryOf(read.value) : words.incomplete}</p>
      <Fold
        title={knowsVms ? words.change : words.changeSchedule}
        hasProblem={Object.keys(fields.problems).length > 0}
      >
        {knowsVms ? <JobFields {...fields} /> : <WhenFields {...fields} />}
      </Fold>
    </div>
  );
}

const summaryOf = ({ vms, exclude = [], schedule, retention }: BackupJob): string =>
  words.summary(words.vms(vms, exclude.length), scheduleWord(schedule), retentionWord(retention));
