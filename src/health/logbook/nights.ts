import {
  type DayRange,
  type Logbook,
  type LoggedPoint,
  type LogLine,
  localDay,
  nightMs,
} from '../../contract/backups/logbook.ts';
import type { ClusterBackups } from '../site/backups.ts';
import { addDays, daysIn, weekdayOf } from './days.ts';

/**
 * | state | meaning |
 * |---|---|
 * | `made` | there was a restore point with all disks |
 * | `partly` | there was one, but it lacks a disk |
 * | `missing` | a backup was due or has failed, and no restore point was made |
 * | `open` | the backup is under way, or still to come |
 * | `idle` | no backup was scheduled |
 * | `unknown` | nothing is recorded of the VM for that time |
 */
export type NightState = 'made' | 'partly' | 'missing' | 'open' | 'idle' | 'unknown';

export interface Night {
  day: string;
  state: NightState;
  /** The error of a missing night, if a host has recorded one; or the disks that its restore point lacks. */
  why?: string | undefined;
}

export type DatedLine = LogLine & { day: string };

/** The lines of all books, by the UUID of their VM, oldest first. */
export function linesByVm({ pages }: Pick<Logbook, 'pages'>): Map<string, DatedLine[]> {
  const byVm = new Map<string, DatedLine[]>();
  for (const { day, lines } of [...pages].sort((one, other) => one.day.localeCompare(other.day)))
    for (const line of lines) {
      const known = byVm.get(line.uuid) ?? [];
      known.push({ ...line, day });
      byVm.set(line.uuid, known);
    }
  return byVm;
}

/** Several hosts note the same point if its VM has moved, so points count by their names. */
export const pointsOf = (lines: readonly LogLine[]): Map<string, LoggedPoint> =>
  new Map(lines.flatMap(({ points = {} }) => Object.entries(points)));

/** What the logbook cannot tell about the backups of a VM to a repository. */
export interface Present {
  today: string;
  isInJob: boolean;
  /** The first night that a backup which waits or runs now may still serve. */
  underWaySince?: string | undefined;
  /** The latest restore point. A host that is busy writes it to the logbook some minutes later. */
  last?: { name: string; at: number } | undefined;
}

export function presentOf(
  { rows, tasks }: Pick<ClusterBackups, 'rows' | 'tasks'>,
  of: { uuid: string; repository: string },
  today: string,
): Present {
  const task = tasks.find(
    ({ kind, endedAt, vm, repository }) =>
      kind === 'back-up' && endedAt === undefined && vm.uuid === of.uuid && repository === of.repository,
  );
  const row = rows.find(({ uuid, repository }) => uuid === of.uuid && repository === of.repository);
  return {
    today,
    isInJob: row !== undefined,
    last: row?.last,
    // A retry in the morning still serves the night for which it was scheduled.
    underWaySince: task && localDay(Math.max(row?.dueSince ?? task.askedAt, task.askedAt - nightMs)),
  };
}

/**
 * The nights of one VM in one repository. `lines` are all that is recorded of the VM.
 *
 * A host that is off records nothing, not even that a backup was due. So a day without a line is judged by the schedule
 * in the last line before it, provided that the VM was backed up again later, or is in a job now.
 */
export function nightsOf(
  lines: readonly DatedLine[],
  repository: string,
  range: DayRange,
  { today, isInJob, underWaySince = '9999', last }: Present,
): Night[] {
  const own = lines.filter((line) => line.kind === 'back-up' && line.repository === repository);
  const lastDay = own.at(-1)?.day ?? '';
  const unwritten =
    last === undefined || localDay(last.at) < addDays(today, -1) || pointsOf(own).has(last.name)
      ? []
      : [localDay(last.at - nightMs), localDay(last.at)];
  return daysIn(range).map((day): Night => {
    const ofDay = own.filter((line) => line.day === day);
    const points = [...pointsOf(ofDay).values()];
    if (points.some(({ lacks }) => lacks === undefined)) return { day, state: 'made' };
    if (points.length > 0) return { day, state: 'partly', why: points.at(-1)?.lacks };
    if (day >= underWaySince || day > today || unwritten.includes(day)) return { day, state: 'open' };
    if (ofDay.length > 0)
      return { day, state: 'missing', why: ofDay.findLast(({ error }) => error !== undefined)?.error };
    const before = own.findLast((line) => line.day < day);
    if (before === undefined || (day > lastDay && !isInJob)) return { day, state: 'unknown' };
    if (before.weekdays?.includes(weekdayOf(day)) !== true) return { day, state: 'idle' };
    return { day, state: day === today ? 'open' : 'missing' };
  });
}
