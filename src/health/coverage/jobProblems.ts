import type { BackupJob } from '../../contract/backups/backup.ts';
import { isChosen, unmatchedPatterns } from '../../contract/backups/chosenVms.ts';
import type { Finding } from '../../contract/finding.ts';
import { listed } from '../../contract/listed.ts';
import { namesOf } from './risk.ts';
import type { SiteVm } from './siteVms.ts';
export interface Existing {
  vms: readonly SiteVm[];
  /** UUIDs of VMs that are not gone although no host lists them, such as one that is being restored. */
  expected: ReadonlySet<string>;
  /** The last known names, by UUID. */
  names: Readonly<Record<string, string>>;
}

/** Jobs that name what is not there. Call it only if every host has reported its VMs. */
export const jobProblems = (jobs: readonly BackupJob[], existing: Existing): Finding[] =>
  jobs.flatMap((job) => lostVms(job, existing) ?? idle(job, jobs, existing.vms) ?? []);

function lostVms(
  { name: job, vms: chosen }: BackupJob,
  { vms, expected, names }: Existing,
): Finding | undefined {
  if (chosen.kind !== 'only') return undefined;
  const there = new Set([...expected, ...vms.map(({ uuid }) => uuid)]);
  const gone = chosen.vms.filter((uuid) => !there.has(uuid)).map((uuid) => ({ name: names[uuid] ?? uuid }));
  if (gone.length === 0) return undefined;
  const namesakes = vms.filter((vm) => !isChosen(chosen, vm) && gone.some(({ name }) => name === vm.name));
  return {
    id: 'backup-job-lost-vms',
    severity: namesakes.length > 0 || gone.length === chosen.vms.length ? 'error' : 'warning',
    subject: job,
    title: `The job ${job} names ${namesOf(gone)}, which no host has any more`,
    cause:
      namesakes.length === 0
        ? 'A job knows its VMs by their UUIDs.'
        : `${namesOf(namesakes)}: another VM has that name now. Its UUID differs, so this job does not take it.`,
    remedy: 'Choose the VMs of the job again, or restore what is missing.',
  };
}

function idle(job: BackupJob, jobs: readonly BackupJob[], vms: readonly SiteVm[]): Finding | undefined {
  const about = {
    id: 'backup-job-idle',
    severity: 'warning',
    subject: job.name,
    remedy: 'Change the job, or delete it.',
  } as const;
  const chosen = vms.filter((vm) => isChosen(job.vms, vm));
  if (job.vms.kind === 'named') {
    const unmatched = unmatchedPatterns(
      job.vms.pattern,
      vms.map(({ name }) => name),
    );
    if (unmatched.length > 0)
      return {
        ...about,
        severity: chosen.length === 0 ? 'error' : 'warning',
        title: `The job ${job.name} finds no VM named ${listed(unmatched, 'or')}`,
      };
  }
  const arrives = (vm: SiteVm): boolean =>
    jobs.some((other) => other.repository === job.from && isChosen(other.vms, vm));
  if (job.from === undefined || chosen.length === 0 || chosen.some(arrives)) return undefined;
  return { ...about, title: `The job ${job.name} copies from ${job.from}, where no job backs up its VMs` };
}
