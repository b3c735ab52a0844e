import { Checkbox } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { folderSchema } from '../../../../contract/backups/backup.ts';
import type { ClusterBackups } from '../../../../health/site/backups.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';
import { recoveredJobs, recoveryOrder } from './recovery.ts';
import type { StoredVm } from './useStored.ts';

const words = texts.recovery;

interface RestoreAllDialogProps {
  clusterId: string;
  backups: ClusterBackups;
  lost: readonly StoredVm[];
  close: () => void;
}

/** Brings back the VMs that are only in backups, on one host, and the jobs that backed them up. */
export function RestoreAllDialog({ clusterId, backups, lost, close }: RestoreAllDialogProps) {
  const call = useCall();
  const set = useSettings(clusterId, backups);
  const [id, now] = [useId(), useNow()];
  const [all] = useState(() => recoveryOrder(lost));
  /** UUIDs of those that the admin does not want, and of those whose restore has been requested. */
  const [skipped, setSkipped] = useState(() =>
    all.flatMap(({ uuid, ofVmware }) => (ofVmware === true ? uuid : [])),
  );
  const [folder, setFolder] = useState('/var/lib/libvirt/images');
  const [starts, setStarts] = useState(true);
  const [problem, setProblem] = useState<string>();
  const chosen = all.filter(({ uuid }) => !skipped.includes(uuid));
  const jobs = recoveredJobs(all, backups.settings);
  const submit = async (): Promise<boolean> => {
    const read = folderSchema.safeParse(folder);
    setProblem(read.error?.issues[0]?.message);
    if (!read.success) return false;
    if (jobs.length > 0) await set((settings) => ({ ...settings, jobs: [...settings.jobs, ...jobs] }));
    for (const { uuid, name, repository, last } of chosen) {
      const to = { kind: 'in-place', folder: read.data, start: starts ? 'when-complete' : 'no' } as const;
      const request = {
        kind: 'restore',
        vm: { uuid, name },
        repository,
        point: last?.name ?? '',
        to,
      } as const;
      await call('backups.ask', { clusterId, node: backups.from.name, request });
      setSkipped((before) => [...before, uuid]);
    }
    return true;
  };
  return (
    <FormDialog
      title={words.title}
      description={words.what(backups.from.name)}
      action={words.action(chosen.length)}
      isDisabled={chosen.length === 0}
      size="medium"
      submit={submit}
      close={close}
    >
      <div>
        {all.map(({ uuid, name, last, ofVmware }) => (
          <Checkbox
            key={uuid}
            id={`${id}-${uuid}`}
            label={words.vm(name, momentWord(last?.at ?? 0, now))}
            description={ofVmware === true ? words.ofVmware : undefined}
            isChecked={!skipped.includes(uuid)}
            onChange={(_event, isChecked) =>
              setSkipped(isChecked ? skipped.filter((other) => other !== uuid) : [...skipped, uuid])
            }
          />
        ))}
      </div>
      <TextField label={words.folder} isRequired value={folder} problem={problem} onChange={setFolder} />
      <Checkbox
        id={id}
        label={words.start}
        description={words.startWarning}
        isChecked={starts}
        onChange={(_event, isChecked) => setStarts(isChecked)}
      />
      {jobs.length === 0 ? null : <p>{words.jobs(jobs.map(({ name }) => name))}</p>}
    </FormDialog>
  );
}
