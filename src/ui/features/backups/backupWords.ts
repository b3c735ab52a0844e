import type { BackupJob, Retention } from '../../../contract/backups/backup.ts';
import type { BackupTask, VmBackup } from '../../../contract/backups/backupStatus.ts';
import { isGap, leftOutText } from '../../../contract/backups/leftOut.ts';
import { lockText } from '../../../contract/backups/vault.ts';
import { listed } from '../../../contract/listed.ts';
import { formatPercent } from '../../components/format.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { momentWord } from '../../components/time/moment.ts';
import { allDays } from './jobs/jobForm.ts';

interface Word {
  tone: Tone;
  word: string;
}

/** Backup status of a VM. `task`: its queued or running backup, which may wait for those of other VMs. */
export function backupWord(
  {
    last,
    failures,
    late,
    damage,
    bootFailure,
  }: Pick<VmBackup, 'last' | 'failures' | 'late' | 'damage' | 'bootFailure'>,
  task: BackupTask | undefined,
  now: number,
): Word {
  if (task?.state === 'running' && task.waitsFor === undefined) {
    const share = task.share === undefined ? '' : `, ${formatPercent(100 * task.share)}`;
    return { tone: 'working', word: `Being backed up${share}` };
  }
  if (last === undefined) {
    if (failures > 0) return { tone: 'error', word: 'Never backed up' };
    return { tone: 'waiting', word: 'First backup is due' };
  }
  const latest = `Last backup ${momentWord(last.at, now)}`;
  if (damage !== undefined) return { tone: 'error', word: `${latest}, damaged` };
  if (late || failures > 2) return { tone: 'error', word: `${latest}, overdue` };
  if (failures > 0) return { tone: 'warning', word: `${latest}, newer one failed` };
  const gaps = (last.leftOut ?? []).filter(isGap).map(({ target }) => target);
  if (gaps.length > 0) return { tone: 'warning', word: `${latest}, without ${gaps.join(', ')}` };
  return bootFailure === undefined
    ? { tone: 'ok', word: latest }
    : { tone: 'warning', word: `${latest}, does not boot` };
}

/** What is wrong with the backups of a VM, and what to do. */
export const reasonOf = ({
  damage,
  error,
  bootFailure,
  last,
}: Pick<VmBackup, 'damage' | 'error' | 'bootFailure' | 'last'>): string | undefined =>
  damage ??
  (error === undefined
    ? (bootFailure ?? last?.leftOut?.map(leftOutText).join(' '))
    : [error.message, error.remedy].filter(Boolean).join(' '));

/** VMs whose backups need attention come first; otherwise the order stays. */
export function worstFirst<T extends Parameters<typeof backupWord>[0]>(rows: readonly T[]): T[] {
  const tones: Tone[] = ['error', 'warning'];
  const rank = (row: T): number => {
    const place = tones.indexOf(backupWord(row, undefined, 0).tone);
    return place < 0 ? tones.length : place;
  };
  return rows.toSorted((one, other) => rank(one) - rank(other));
}

/** Status of the copies of a VM's restore points in another repository. */
export function copiedWord(
  {
    repository,
    last,
    failures,
    late,
    damage,
    unfinished,
  }: Pick<VmBackup, 'repository' | 'unfinished' | 'last' | 'failures' | 'late' | 'damage'>,
  now: number,
): Word {
  if (last === undefined) {
    return failures > 0
      ? { tone: 'error', word: `Never copied to ${repository}` }
      : {
          tone: 'waiting',
          word: `First copy to ${repository} ${unfinished === undefined ? 'is due' : `is at ${formatPercent(100 * unfinished)}`}`,
        };
  }
  const upTo = `up to ${momentWord(last.at, now)}${last.seal === undefined ? '' : `, ${lockText(last.seal, now)}`}`;
  if (damage !== undefined) return { tone: 'error', word: `Copied to ${repository} ${upTo}, damaged` };
  return late || failures > 2
    ? { tone: 'error', word: `Copied to ${repository} ${upTo}, overdue` }
    : { tone: 'ok', word: `Copied to ${repository} ${upTo}` };
}

const taskTitles: Record<BackupTask['kind'], string> = {
  'back-up': 'Backup',
  copy: 'Copy',
  restore: 'Restore',
  'finish-restore': 'Disk copy',
  verify: 'Verification',
  'test-boot': 'Test boot',
};

export const taskTitle = ({ kind, isImport }: BackupTask): string =>
  isImport === true ? 'Import' : taskTitles[kind];

export const taskWords: Record<BackupTask['state'], Word> = {
  waiting: { tone: 'waiting', word: 'Queued' },
  running: { tone: 'working', word: 'Running' },
  done: { tone: 'ok', word: 'Done' },
  failed: { tone: 'error', word: 'Failed' },
  cancelled: { tone: 'off', word: 'Cancelled' },
};

const dayNames = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];

export const dayName = (day: number): string => dayNames[day - 1] ?? '';

/** "every day at 02:00", "Sat, Sun at 02:00 and 14:00", "every day, 24 times from 00:00 on". */
export function scheduleWord({ days, times, until }: BackupJob['schedule']): string {
  const when = days.length === allDays.length ? 'every day' : days.map(dayName).join(', ');
  const at =
    times.length > 3 ? `, ${times.length} times starting at ${times[0]}` : ` at ${times.join(' and ')}`;
  return `${when}${at}${until === undefined ? '' : `, latest start ${until}`}`;
}

export function vmsWord(vms: BackupJob['vms'], nameOf: (uuid: string) => string): string {
  switch (vms.kind) {
    case 'all':
      return vms.except.length === 0 ? 'all' : `all but ${vms.except.map(nameOf).join(', ')}`;
    case 'only':
      return vms.vms.map(nameOf).join(', ');
    case 'named':
      return `those named ${vms.pattern}`;
  }
}

const periodWords = { days: 'daily', weeks: 'weekly', months: 'monthly', years: 'yearly' } as const;

/** "the last 3 restore points, plus 7 daily and 4 weekly". */
export function retentionWord(retention: Retention): string {
  const periods = Object.entries(periodWords).flatMap(([unit, word]) => {
    const number = retention[unit as keyof Retention];
    return number > 0 ? `${number} ${word}` : [];
  });
  const newest = retention.last > 1 ? `the last ${retention.last} restore points` : 'the last restore point';
  return periods.length === 0 ? newest : `${newest}, plus ${listed(periods)}`;
}
