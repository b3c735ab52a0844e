import type { RepositoryView } from '../../../../contract/backups/backupStatus.ts';
import { dayMs } from '../../../../util/units.ts';

/** A forecast for a longer time would mean little. */
const farDays = 3650;

export interface UsePoint {
  at: number;
  /** Bytes in use then. */
  used?: number;
  /** Bytes that will be in use then. */
  expected?: number;
}

/** In how many days a repository will be full. Undefined if not for years, or if its retention is full first. */
export function daysLeft({
  free = 0,
  perDay = 0,
  toCome = 0,
}: Pick<RepositoryView, 'free' | 'perDay' | 'toCome'>): number | undefined {
  // In its last week, the agent warns whatever the retention: something else may be filling it.
  if (toCome > 0 && toCome < free && free > 7 * perDay) return undefined;
  const days = Math.floor(free / perDay);
  return perDay === 0 || days > farDays ? undefined : days;
}

/** A longer forecast would squeeze the past into a corner of the chart. */
const drawnDays = 180;

/**
 * The use of a repository until now, and ahead until the day on which it is full. One that will not be full is drawn as
 * far ahead as it was watched. Empty if it was watched for less than two days.
 */
export function curveOf(
  view: Pick<RepositoryView, 'use' | 'size' | 'free' | 'perDay' | 'toCome'>,
  now: number,
): UsePoint[] {
  const { use = [], size = 0, free = 0, perDay = 0, toCome = 0 } = view;
  const past = use.filter(({ at }) => at < now);
  const [first] = past;
  if (first === undefined || now - first.at < 2 * dayMs) return [];
  const used = size - free;
  const fills = daysLeft(view) !== undefined;
  const days = fills ? Math.min(free / perDay, drawnDays) : (now - first.at) / dayMs;
  // The curve must not reach the size if the text beside it says that the retention is full first.
  const growingDays = fills || toCome === 0 ? days : Math.min(days, toCome / perDay);
  return [
    ...past,
    { at: now, used, expected: used },
    ...[...new Set([growingDays, days])].map((ahead) => ({
      at: now + ahead * dayMs,
      expected: used + growingDays * perDay,
    })),
  ];
}
