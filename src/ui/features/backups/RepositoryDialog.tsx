import { Alert, Button } from '@patternfly/react-core';
import { type ReactNode, useState } from 'react';
import { parseDiskPlace } from '../../../contract/backups/backupDisk.ts';
import { sameDiskWarnings } from '../../../contract/backups/sameDisk.ts';
import type { SeenPlace } from '../../../contract/console-api/calls/backupCalls.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { ClusterBackups } from '../../../health/site/backups.ts';
import { type Cluster } from '../../../health/site/clusters.ts';
import { formatBytes } from '../../../util/words.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { formatSpan } from '../../components/format.ts';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import type { BackupVms } from '../../store/useBackupVms.ts';
import { retentionWord } from './backupWords.ts';
import { ForeignPoints } from './ForeignPoints.tsx';
import { JobFields, WhenFields } from './jobs/JobFields.tsx';
import { type JobForm, type JobProblems, newJob, readJob } from './jobs/jobForm.ts';
import { PlaceFields } from './place/PlaceFields.tsx';
import {
  diskNameFor,
  type NewPlace,
  type PlaceForm,
  type PlaceProblems,
  readPlace,
} from './place/placeForm.ts';
import { SeenPlaces } from './SeenPlaces.tsx';
import { texts } from './texts/index.ts';
import { VaultDialog } from './vaults/VaultDialog.tsx';

const words = texts.newRepository;

interface RepositoryDialogProps {
  /** Undefined while its only host does not have Minime. */
  cluster: Cluster | undefined;
  backups: Pick<ClusterBackups, 'settings' | 'revision'>;
  /** Makes no job: those in the repository come back with its VMs. */
  isRecovery?: boolean;
  /** For a host that does not have Minime yet. `run` resolves with its `clusterId`; `step`: what it is doing. */
  install?: {
    hostId: string;
    title: string;
    what: string;
    step: string | undefined;
    notice: ReactNode;
    isChecking: boolean;
    /** Resolves with false if there is something new in `notice`, which the admin must read first. */
    confirm: () => Promise<boolean>;
    run: () => Promise<string>;
    done: (clusterId: string) => void;
  };
  vms: BackupVms;
  close: () => void;
}

/**
 * Creates a repository. The first repository comes with its first job, so one dialog is enough to set up
 * backups.
 */
export function RepositoryDialog(props: RepositoryDialogProps) {
  const { cluster, backups, isRecovery = false, install, vms, close } = props;
  const isEmbedded = cluster?.viewFrom.embedded === true;
  const members = cluster?.view.members.map((member) => member.name) ?? [];
  const isShared = members.length > 1;
  const { repositories } = backups.settings;
  // Stays as it was opened: another admin may create the first repository meanwhile.
  const [isFirst] = useState(repositories.length === 0);
  const call = useCall();
  const hasJob = isFirst && !isRecovery;
  const hostsOf = (found: readonly SeenPlace[]) => (isShared ? members : found.map(({ host }) => host));
  const [name, setName] = useState(isFirst ? words.nameOfFirst : '');
  const [form, setForm] = useState<PlaceForm>({
    kind: 'folder',
    folder: isEmbedded ? '/shared/backup' : '',
    address: '',
    port: '',
    user: '',
    disk: null,
    confirmed: '',
  });
  const [problems, setProblems] = useState<PlaceProblems & { name?: string }>({});
  const [job, setJob] = useState<JobForm>(newJob(words.nameOfFirst));
  const [jobProblems, setJobProblems] = useState<JobProblems>({});
  /** Folder of the new repository while the admin still has to decide about it, else null. */
  const [made, setMade] = useState<string | null>(null);
  /** What the hosts see in that folder. */
  const [seen, setSeen] = useState<readonly SeenPlace[] | null>(null);
  const [trusts, setTrusts] = useState(isRecovery);
  // The disks of embedded VMs are tiny, and this computer may be busy.
  const slowRate = (found: readonly SeenPlace[]) => (isEmbedded ? undefined : littleRate(found));
  // Embedded hosts have one storage for everything.
  const warningsOf = (found: readonly SeenPlace[]) => (isEmbedded ? [] : placeWarnings(found));
  /**
   * Returns the folder of the repository. In a folder that the hosts have mounted, `backups.look` creates the
   * repository later.
   */
  const prepare = async (clusterId: string, place: NewPlace): Promise<string> => {
    if (place.kind === 'folder') return place.folder;
    if (place.kind === 'disk') {
      const { device } = place;
      return (await call('backups.makeDisk', { clusterId, name: diskNameFor(name), device })).folder;
    }
    const { machine, folder } = place;
    return (await call('backups.prepareMachine', { clusterId, machine, folder })).folder;
  };
  const submit = async () => {
    const place = readPlace(form);
    const trimmed = name.trim();
    const wrong = {
      ...('problems' in place ? place.problems : {}),
      ...(trimmed === '' ? { name: words.nameMissing } : {}),
      ...(repositories.some((other) => other.name === trimmed) ? { name: words.nameTaken } : {}),
    };
    setProblems(wrong);
    // The dialog has no field for the name of the job.
    const isJobTaken = backups.settings.jobs.some((other) => other.name === job.name);
    const jobName = isJobTaken ? trimmed : job.name;
    const read = hasJob ? readJob({ ...job, name: jobName, repository: trimmed }, [], vms.rows) : null;
    if (read !== null && 'problems' in read) setJobProblems(read.problems);
    if ('problems' in place || 'name' in wrong || (read !== null && 'problems' in read)) return false;
    if ((await install?.confirm()) === false) return false;
    const clusterId = (await install?.run()) ?? cluster?.id ?? '';
    const folder = made ?? (await prepare(clusterId, place.value));
    if (seen === null) {
      const look = { clusterId, folder, make: place.value.kind === 'folder' && !isRecovery };
      const found = (await call('backups.look', look)).hosts;
      const [{ error, place: there } = { error: undefined, place: undefined }] = found;
      if (isRecovery && there?.holds !== 'repository')
        throw new MinimeError(error ?? { kind: 'not-found', ...words.noRepository(folder) });
      if (
        missing(found, hostsOf(found)).length > 0 ||
        foreignVms(found) > 0 ||
        warningsOf(found).length > 0 ||
        slowRate(found) !== undefined
      ) {
        setMade(folder);
        setSeen(found);
        return false;
      }
    } else if (trusts) {
      const trust = (after: { after?: string }) => call('backups.trust', { clusterId, folder, ...after });
      let { after } = await trust({});
      while (after !== null) ({ after } = await trust({ after }));
    }
    const {
      settings: { jobs },
      revision,
    } = backups;
    const settings = {
      ...backups.settings,
      repositories: [...repositories, { name: trimmed, folder }],
      jobs: read === null ? jobs : [...jobs, read.value],
    };
    await call('backups.set', { clusterId, settings, revision });
    install?.done(clusterId);
    return true;
  };
  const [vaultOn, setVaultOn] = useState<string>();
  const toVault = useAction(async () => {
    if (install === undefined || !(await install.confirm())) return;
    setVaultOn(await install.run());
  });
  if (vaultOn !== undefined) {
    const done = () => {
      install?.done(vaultOn);
      close();
    };
    return (
      <VaultDialog
        clusterId={vaultOn}
        settings={backups.settings}
        purpose="open"
        isEmbedded={false}
        close={done}
      />
    );
  }
  const title =
    install?.title ?? (isRecovery ? texts.singleHost.restore : isFirst ? words.first : words.another);
  const jobFields = {
    form: job,
    problems: jobProblems,
    change: (part: Partial<JobForm>) => {
      setJob((now) => ({ ...now, ...part }));
      setJobProblems({});
    },
  };
  const what = isRecovery
    ? words.recoveryWhat
    : !isFirst
      ? words.anotherWhat
      : isShared
        ? words.firstWhat
        : words.firstAlone;
  const isMissed = seen !== null && missing(seen, hostsOf(seen)).length > 0;
  const warnings = warningsOf(seen ?? []);
  const slow = seen === null ? undefined : slowRate(seen);
  return (
    <FormDialog
      title={title}
      description={
        install === undefined ? what : <span role="status">{install.step ?? `${what} ${install.what}`}</span>
      }
      action={isMissed || slow !== undefined || warnings.length > 0 ? words.anyway : title}
      size="medium"
      submit={submit}
      isDisabled={install?.isChecking === true}
      {...(install?.notice
        ? { notice: { label: texts.singleHost.installation, content: install.notice } }
        : {})}
      close={close}
    >
      <PlaceFields
        clusterId={cluster?.id ?? ''}
        hostId={install?.hostId ?? cluster?.viewFrom.id ?? ''}
        isRecovery={isRecovery}
        isShared={isShared}
        takenDisks={repositories.flatMap(({ folder }) => parseDiskPlace(folder) ?? [])}
        form={form}
        problems={problems}
        isEmbedded={isEmbedded}
        change={(part) => {
          setForm((now) => ({ ...now, ...part }));
          setMade(null);
          setSeen(null);
          setProblems({});
        }}
      />
      {isRecovery && install !== undefined ? (
        <div>
          <Button
            variant="link"
            isInline
            isDisabled={install.isChecking || toVault.pending}
            onClick={() => void toVault.run()}
          >
            {texts.vaults.afterInstalling}
          </Button>
          {toVault.error === null ? null : <ErrorNotice error={toVault.error} />}
        </div>
      ) : null}
      {isMissed ? <SeenPlaces seen={seen} missing={missing(seen, hostsOf(seen))} kind={form.kind} /> : null}
      {slow === undefined ? null : (
        <Alert variant="warning" isInline component="p" title={texts.slow.title(formatBytes(slow))}>
          <p>{texts.slow.meaning(formatSpan((sampleBytes / slow) * 1000))}</p>
        </Alert>
      )}
      {warnings.map(({ title: heading, meaning }) => (
        <Alert key={heading} variant="warning" isInline component="p" title={heading}>
          <p>{meaning}</p>
        </Alert>
      ))}
      {seen !== null && foreignVms(seen) > 0 ? (
        <ForeignPoints vms={foreignVms(seen)} trusts={trusts} onChange={setTrusts} />
      ) : null}
      {!hasJob ? null : install === undefined ? (
        <JobFields {...jobFields} vms={vms} />
      ) : (
        <>
          <p>{words.keeps(retentionWord(job.retention))}</p>
          <WhenFields {...jobFields} />
        </>
      )}
      {isFirst && repositories.length === 0 ? null : (
        <TextField
          label={words.name}
          isRequired
          value={name}
          problem={problems.name}
          onChange={(value) => {
            setName(value);
            setProblems({});
          }}
        />
      )}
    </FormDialog>
  );
}

function placeWarnings(seen: readonly SeenPlace[]): { title: string; meaning: string }[] {
  const beside = [...new Set(seen.flatMap(({ place }) => place?.besideVms ?? []))];
  const ofDisks = seen.flatMap(({ place }) => sameDiskWarnings(place ?? {}));
  const [unwritable] = seen.flatMap(({ place }) => place?.unwritable ?? []);
  return [
    ...(beside.length === 0 ? [] : [{ title: words.besideVms, meaning: words.besideVmsMeaning(beside) }]),
    ...new Map(ofDisks.map((warning) => [warning.title, warning])).values(),
    ...(unwritable === undefined ? [] : [{ title: unwritable.message, meaning: words.unwritableMeaning }]),
  ];
}

const foreignVms = (seen: readonly SeenPlace[]): number =>
  Math.max(0, ...seen.map(({ place }) => place?.foreignVms ?? 0));

/** In bytes per second: a backup may read five times as fast by default. */
const slowest = 20 * 2 ** 20;
/** To show what the rate means. */
const sampleBytes = 100 * 2 ** 30;

/** What all hosts together can write per second, if that is little. They tried it at the same time. */
function littleRate(seen: readonly SeenPlace[]): number | undefined {
  const rates = seen.flatMap(({ place }) => place?.rate ?? []);
  const all = rates.reduce((sum, rate) => sum + rate, 0);
  return rates.length > 0 && all < slowest ? Math.max(1, all) : undefined;
}

/** Hosts that do not see the repository that most of them see. */
function missing(seen: readonly SeenPlace[], hosts: readonly string[]): string[] {
  const id = seen.find(({ place }) => place?.id !== undefined)?.place?.id;
  return hosts.filter((host) => seen.find((each) => each.host === host)?.place?.id !== id);
}
