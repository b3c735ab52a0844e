import type { DayRange } from '../../contract/backups/logbook.ts';
import { dayMs } from '../../util/units.ts';

/* A day of the logbook is a date without a time zone. These functions calculate in UTC, which has no clock changes. */

export const addDays = (day: string, days: number): string =>
  new Date(Date.parse(day) + days * dayMs).toISOString().slice(0, 10);

/** From 1 for Monday to 7, as in a schedule. */
export const weekdayOf = (day: string): number => new Date(day).getUTCDay() || 7;

export function daysIn({ from, to }: DayRange): string[] {
  const length = (Date.parse(to) - Date.parse(from)) / dayMs + 1;
  return Array.from({ length }, (_, index) => addDays(from, index));
}

/** `month` is written as 2026-12. */
export function rangeOfMonth(month: string): DayRange {
  const from = `${month}-01`;
  const nextMonth = addDays(from, 31).slice(0, 7);
  return { from, to: addDays(`${nextMonth}-01`, -1) };
}

/** The pages of a week on each side tell whether a VM was in a job at the edges of a range. */
export const withMargin = ({ from, to }: DayRange): DayRange => ({
  from: addDays(from, -8),
  to: addDays(to, 8),
});
