import { expect, it } from 'vitest';

import { backupDefaults } from './defaults.ts';
import { bytesToCome, gapsOf, keptBytes } from './retentionSpace.ts';

const dayMs = 86_400_000;
const aWeek = { last: 0, days: 7, weeks: 0, months: 0, years: 0 };

it('counts each point once, whichever rules keep it', () => {
  expect(gapsOf(backupDefaults.retention)).toEqual([1, 1, 1, 1, 1, 1, 1, 7, 7, 9.5, 30.5, 30.5, 30.5, 30.5]);
  expect(gapsOf({ ...aWeek, last: 3, days: 2 }, 0.25)).toEqual([0.25, 0.25, 0.5]);
});

it('the default retention keeps more than twice the data, and a week little more than once', () => {
  expect(keptBytes(1000, backupDefaults.retention)).toBeCloseTo(2350, -1);
  expect(keptBytes(1000, aWeek)).toBeCloseTo(1060);
});

it('growth ends when the retention is full, and no point is larger than its disks', () => {
  const after = (days, perDay = 10, retention = aWeek) =>
    bytesToCome(retention, { perDay, intervalMs: dayMs, coveredMs: days * dayMs, size: 100 });
  expect([after(0), after(4), after(6), after(400)]).toEqual([60, 20, 0, 0]);
  expect(after(0, 50, { ...aWeek, days: 0, months: 3 })).toBe(200);
});
