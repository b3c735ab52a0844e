import type { Schedule } from '../../../contract/backups/backup.ts';

/**
 * The latest scheduled time up to `now`. Unix milliseconds, like `nextDue`. Uses the time zone of this host.
 */
export function lastDue(schedule: Schedule, now: number): number {
  for (let day = 0; day <= 7; day++) {
    const past = timesOn(schedule, now, -day).filter((time) => time <= now);
    if (past.length > 0) return Math.max(...past);
  }
  throw new RangeError('a schedule without a day or a time');
}

export function nextDue(schedule: Schedule, now: number): number {
  for (let day = 0; day <= 7; day++) {
    const coming = timesOn(schedule, now, day).filter((time) => time > now);
    if (coming.length > 0) return Math.min(...coming);
  }
  throw new RangeError('a schedule without a day or a time');
}

/** Until when a backup that was due at `due` may start. */
const latestStart = ({ until }: Schedule, due: number): number =>
  until === undefined
    ? Number.POSITIVE_INFINITY
    : nextDue({ days: [1, 2, 3, 4, 5, 6, 7], times: [until] }, due);

export const mayBegin = (schedule: Schedule, due: number, now: number): boolean =>
  now < latestStart(schedule, due);

/** When a copy to a vault must pause: its window ends, or the changes of the next day come first. */
export const endOfRound = (schedule: Schedule, now: number): number =>
  Math.min(latestStart(schedule, lastDue(schedule, now)), nextDue(schedule, now));

/**
 * Scheduled times on the day that is `after` days from `now`. A time that a clock change skips is an hour
 * later.
 */
function timesOn({ days, times }: Schedule, now: number, after: number): number[] {
  const today = new Date(now);
  const [year, month, date] = [today.getFullYear(), today.getMonth(), today.getDate() + after];
  const sunday = 7;
  if (!days.includes(new Date(year, month, date).getDay() || sunday)) return [];
  return times.map((time) => {
    const [hours = 0, minutes = 0] = time.split(':').map(Number);
    return new Date(year, month, date, hours, minutes).getTime();
  });
}
