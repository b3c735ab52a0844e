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

/**
 * The use of a repository until now, and as far ahead as it was watched, or until it is full. Empty if it was
 * watched for less than two days.
 */
export function curveOf(
  { use = [], size = 0, free = 0, perDay = 0 }: Pick<RepositoryView, 'use' | 'size' | 'free' | 'perDay'>,
  now: number,
): UsePoint[] {
  const past = use.filter(({ at }) => at < now);
  const [first] = past;
  if (first === undefined || now - first.at < 2 * dayMs) return [];
  const used = size - free;
  const days = Math.min((now - first.at) / dayMs, perDay === 0 ? Infinity : free / perDay);
  return [
    ...past,
    { at: now, used, expected: used },
    { at: now + days * dayMs, expected: used + days * perDay },
  ];
}
