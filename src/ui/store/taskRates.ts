import type { BackupTask } from '../../contract/backups/backupStatus.ts';

/** How many bytes a task read per second, at a time by its host's clock. */
export interface RatePoint {
  at: number;
  rate: number;
}

/** By task id. */
export type TaskRates = Record<string, RatePoint[]>;

/** More than a small chart can show. */
const mostPoints = 240;
/** Interval in which hosts measure. In between they repeat the last rate. */
const measuredMs = 5000;

/**
 * The rates of the tasks that a host lists now. `at`: when it listed them. Tasks no longer listed are
 * dropped.
 */
export const followRates = (known: TaskRates, tasks: readonly BackupTask[], at: number): TaskRates =>
  Object.fromEntries(
    tasks.flatMap(({ id, rate }) => {
      const points = withRate(known[id] ?? [], rate, at);
      return points.length === 0 ? [] : [[id, points]];
    }),
  );

function withRate(points: RatePoint[], rate: number | undefined, at: number): RatePoint[] {
  const last = points.at(-1);
  if (rate === undefined || (last?.rate === rate && at - last.at < measuredMs)) return points;
  const next = [...points, { at, rate }];
  return next.length > mostPoints ? halved(next) : next;
}

/** Replaces each pair by its mean, so a task of many hours needs no more room than a short one. */
const halved = (points: readonly RatePoint[]): RatePoint[] =>
  points.flatMap((point, index) => {
    if (index % 2 === 0) return index === points.length - 1 ? [point] : [];
    const before = points[index - 1] ?? point;
    return [{ at: point.at, rate: (before.rate + point.rate) / 2 }];
  });
