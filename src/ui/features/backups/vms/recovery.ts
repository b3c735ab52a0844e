import type { BackupJob, BackupSettings } from '../../../../contract/backups/backup.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { compareText } from '../../../../planner/restartOrder.ts';
import { retentionWord, scheduleWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';
import type { StoredVm } from './useStored.ts';

/** Each VM once, from the repository with its latest point, in the order of priority that it had. */
export function recoveryOrder(lost: readonly StoredVm[]): StoredVm[] {
  const latest = new Map(
    lost.toSorted((one, other) => (one.last?.at ?? 0) - (other.last?.at ?? 0)).map((vm) => [vm.uuid, vm]),
  );
  const rankOf = ({ recovery }: StoredVm): number => recovery?.rank ?? Number.MAX_SAFE_INTEGER;
  return [...latest.values()].sort(
    (one, other) => rankOf(one) - rankOf(other) || compareText(one.name, other.name),
  );
}

/** The jobs that made these points, unless there is one of their name. They prune nothing of another host without asking. */
export function recoveredJobs(vms: readonly StoredVm[], { jobs }: BackupSettings): BackupJob[] {
  const found = vms.flatMap(({ recovery, repository }) =>
    (recovery?.jobs ?? []).map((job) => ({ ...job, repository, prunesOthers: false })),
  );
  return [...new Map(found.map((job) => [job.name, job])).values()].filter(
    ({ name }) => !jobs.some((job) => job.name === name),
  );
}

/** What an admin needs when the host is gone, to print and keep elsewhere. It has no secret. */
export function recoverySheet(
  name: string,
  { repositories, jobs }: BackupSettings,
  vms: readonly string[],
  now: number,
): string {
  const words = texts.recovery;
  const list = (lines: readonly string[]): string => lines.map((line) => `  ${line}`).join('\n');
  return `${[
    words.sheetTitle(name, new Date(now).toISOString().slice(0, 10)),
    `${words.sheetRepositories}\n${list(repositories.map((each) => `${each.name}: ${shownPlace(each.folder)}`))}`,
    `${words.sheetJobs}\n${list(jobs.map((job) => `${job.name}: to ${job.repository}, ${scheduleWord(job.schedule)}; keeps ${retentionWord(job.retention)}`))}`,
    `${words.sheetVms}\n${list(vms)}`,
    words.sheetSteps,
  ].join('\n\n')}\n`;
}
