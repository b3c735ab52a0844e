import type { Retention } from './backup.ts';

const dayMs = 86_400_000;

/** The days between two points that each rule keeps. `last` depends on the schedule. */
const daysOf = (intervalDays: number): Record<keyof Retention, number> => ({
  last: intervalDays,
  days: Math.max(1, intervalDays),
  weeks: Math.max(7, intervalDays),
  months: Math.max(30.5, intervalDays),
  years: Math.max(365, intervalDays),
});

/** The days between neighbouring points once the retention is full, the latest first. */
export function gapsOf(retention: Retention, intervalDays = 1): number[] {
  const gaps: number[] = [];
  let age = 0;
  for (const [rule, days] of Object.entries(daysOf(intervalDays)) as [keyof Retention, number][]) {
    for (let count = 1; count < retention[rule]; count++) {
      if (count * days <= age) continue;
      gaps.push(count * days - age);
      age = count * days;
    }
  }
  return gaps;
}

/** How much of a disk a backup usually finds changed after a day. */
const usualChange = 0.01;

/** What nightly backups of so much data will take without compression, if its changes fall anywhere. */
export const keptBytes = (data: number, retention: Retention): number =>
  gapsOf(retention).reduce((sum, days) => sum + data * (1 - (1 - usualChange) ** days), data);

/**
 * The most by which the points of a VM grow until the retention deletes as much as backups add. `coveredMs`: from its oldest
 * point to its latest.
 */
export function bytesToCome(
  retention: Retention,
  { perDay, intervalMs, coveredMs, size }: Record<'perDay' | 'intervalMs' | 'coveredMs' | 'size', number>,
): number {
  let [age, bytes] = [0, 0];
  for (const days of gapsOf(retention, intervalMs / dayMs)) {
    age += days;
    const missing = Math.min(days, age - coveredMs / dayMs);
    // No point holds more than the disks, however much they change.
    if (missing > 0) bytes += (Math.min(size, days * perDay) * missing) / days;
  }
  return Math.round(bytes);
}
