import { type ReactNode, useState } from 'react';
import type { ClusterBackups } from '../../../health/site/backups.ts';
import { type Cluster } from '../../../health/site/clusters.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import type { BackupVms } from '../../store/useBackupVms.ts';
import { type JobForm, type JobProblems, newJob, readJob } from './jobs/jobForm.ts';
import { type PlaceForm, type PlaceProblems, readPlace } from './place/placeForm.ts';
import { useNewPlace } from './place/useNewPlace.ts';
import { texts } from './texts/index.ts';

const words = texts.newRepository;

/** The installation on a host that does not have Minime yet. */
export interface Installation {
  hostId: string;
  title: string;
  what: string;
  /** What the installation is doing now. */
  step: string | undefined;
  notice: ReactNode;
  isChecking: boolean;
  /** Resolves with false if there is something new in `notice`, which the admin must read first. */
  confirm: () => Promise<boolean>;
  /** Resolves with the `clusterId` of the host. */
  run: () => Promise<string>;
  done: (clusterId: string) => void;
}

/** The site that gets a repository. */
export interface RepositorySite {
  /** Undefined while its only host does not have Minime. */
  cluster: Cluster | undefined;
  backups: Pick<ClusterBackups, 'settings' | 'revision'>;
  /** A recovery makes no job: those in the repository come back with its VMs. */
  isRecovery?: boolean;
  install?: Installation;
  vms: BackupVms;
}

/** What the admin has entered for a new repository. `submit` checks that, and adds the repository. */
export function useNewRepository({ cluster, backups, isRecovery = false, install, vms }: RepositorySite) {
  const call = useCall();
  const isEmbedded = cluster?.viewFrom.embedded === true;
  const members = cluster?.view.members.map((member) => member.name) ?? [];
  const { repositories, jobs } = backups.settings;
  // The dialog stays as it was opened: another admin may create the first repository meanwhile.
  const [isFirst] = useState(repositories.length === 0);
  const hasJob = isFirst && !isRecovery;
  const [name, setName] = useState(isFirst ? words.nameOfFirst : '');
  const [problems, setProblems] = useState<PlaceProblems & { name?: string }>({});
  const place = useNewPlace(members, isEmbedded, isRecovery);
  const job = useFirstJob(backups, vms);
  /** Returns what the fields describe. If one is wrong, shows its problem and returns undefined. */
  const read = () => {
    const where = readPlace(place.form);
    const trimmed = name.trim();
    const wrong = {
      ...('problems' in where ? where.problems : {}),
      ...(trimmed === '' ? { name: words.nameMissing } : {}),
      ...(repositories.some((other) => other.name === trimmed) ? { name: words.nameTaken } : {}),
    };
    setProblems(wrong);
    const newJobs = hasJob ? job.read(trimmed) : [];
    if ('problems' in where || 'name' in wrong || newJobs === undefined) return undefined;
    return { name: trimmed, place: where.value, jobs: [...jobs, ...newJobs] };
  };
  const submit = async () => {
    const entered = read();
    if (entered === undefined || (await install?.confirm()) === false) return false;
    const clusterId = (await install?.run()) ?? cluster?.id ?? '';
    const folder = await place.setUp(clusterId, entered.place, name);
    if (folder === undefined) return false;
    const added = { repositories: [...repositories, { name: entered.name, folder }], jobs: entered.jobs };
    const settings = { ...backups.settings, ...added };
    await call('backups.set', { clusterId, settings, revision: backups.revision });
    install?.done(clusterId);
    return true;
  };
  return {
    isFirst,
    isEmbedded,
    isShared: members.length > 1,
    name,
    place,
    job: hasJob ? job.fields : undefined,
    problems,
    submit,
    rename: (to: string) => {
      setName(to);
      setProblems({});
    },
    changePlace: (part: Partial<PlaceForm>) => {
      place.change(part);
      setProblems({});
    },
  };
}

/** The job that comes with the first repository. `read` returns it in a list, or undefined if it is wrong. */
function useFirstJob({ settings }: RepositorySite['backups'], vms: BackupVms) {
  const [form, setForm] = useState<JobForm>(newJob(words.nameOfFirst));
  const [problems, setProblems] = useState<JobProblems>({});
  const change = (part: Partial<JobForm>) => {
    setForm((now) => ({ ...now, ...part }));
    setProblems({});
  };
  const read = (repository: string) => {
    // The dialog has no field for the name of the job.
    const name = settings.jobs.some((other) => other.name === form.name) ? repository : form.name;
    const job = readJob({ ...form, name, repository }, [], vms.rows);
    if ('value' in job) return [job.value];
    setProblems(job.problems);
    return undefined;
  };
  return { fields: { form, problems, change }, read };
}
