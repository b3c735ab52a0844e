import { useState } from 'react';
import type { BackupJob } from '../../../../contract/backups/backup.ts';
import { isVaultJob } from '../../../../contract/backups/backup.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { isVaultPlace } from '../../../../contract/backups/vault.ts';
import type { ClusterBackups } from '../../../../health/site/backups.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import type { BackupVms } from '../../../store/useBackupVms.ts';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';
import { JobFields } from './JobFields.tsx';
import { formOf, type JobForm, type JobProblems, newJob, readJob } from './jobForm.ts';

const words = texts.job;

interface JobDialogProps {
  clusterId: string;
  backups: ClusterBackups;
  /** Undefined for a new job. */
  job: BackupJob | undefined;
  proposed?: Partial<JobForm>;
  vms: BackupVms;
  close: () => void;
}

export function JobDialog({ clusterId, backups: now, job, proposed, vms, close }: JobDialogProps) {
  // The settings that the fields were filled from. Saved as a change of these, so that the host refuses if
  // another admin has changed them since.
  const [backups] = useState(now);
  const { jobs, repositories } = backups.settings;
  const [form, setForm] = useState<JobForm>(() =>
    job === undefined
      ? {
          ...newJob(
            (repositories.find(({ folder }) => !isVaultPlace(folder)) ?? repositories[0])?.name ?? '',
          ),
          ...proposed,
        }
      : formOf(job),
  );
  const [problems, setProblems] = useState<JobProblems>({});
  const set = useSettings(clusterId, backups);
  const change = (part: Partial<JobForm>) => {
    setForm((old) => ({ ...old, ...part }));
    setProblems({});
  };
  const isToVault = isVaultJob(backups.settings, form);
  const submit = async () => {
    if (isToVault && form.from === '') {
      setProblems({ repository: texts.vaults.onlyCopies });
      return false;
    }
    const others = jobs.filter((other) => other.name !== job?.name);
    const read = readJob(
      form,
      others.map(({ name }) => name),
      vms.rows,
    );
    if ('problems' in read) {
      setProblems(read.problems);
      return false;
    }
    await set((settings) => ({
      ...settings,
      jobs:
        job === undefined
          ? [...jobs, read.value]
          : jobs.map((other) => (other.name === job.name ? read.value : other)),
    }));
    return true;
  };
  return (
    <FormDialog
      title={job === undefined ? words.newTitle : words.title(job.name)}
      description={words.what}
      action={job === undefined ? words.add : words.save}
      size="medium"
      submit={submit}
      close={close}
    >
      <TextField
        label={words.name}
        isRequired
        value={form.name}
        problem={problems.name}
        onChange={(name) => change({ name })}
      />
      {repositories.length > 1 ? (
        <SelectField
          label={words.backUp}
          value={form.from}
          options={[
            ['', words.backUpVms],
            ...repositories.map(({ name }) => [name, words.copiesOf(name)] as const),
          ]}
          onChange={(from) => change({ from })}
        />
      ) : null}
      <SelectField
        label={words.to}
        value={form.repository}
        options={repositories.map(({ name, folder }) => [name, words.repository(name, shownPlace(folder))])}
        onChange={(repository) => change({ repository })}
      >
        {problems.repository === undefined ? null : (
          <div role="status" className="mm-field-problem">
            {problems.repository}
          </div>
        )}
      </SelectField>
      <JobFields
        form={form}
        problems={problems}
        change={change}
        vms={vms}
        points={now.rows}
        isToVault={isToVault}
      />
    </FormDialog>
  );
}
