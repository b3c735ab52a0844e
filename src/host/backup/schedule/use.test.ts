import { expect, it } from 'vitest';
import type { RepositoryUse } from '../../../contract/backups/backupStatus.ts';
import { growthPerDay, noteUse } from './use.ts';

const day = 86_400_000;
const watched = (used: (day: number) => number, days: number): RepositoryUse[] =>
  Array.from({ length: days * 24 }, (_, hour) => ({ at: (hour / 24) * day, used: used(hour / 24) })).reduce(
    noteUse,
    [] as RepositoryUse[],
  );

it('measures how fast a repository grows', () => {
  expect(growthPerDay(watched((at) => 1000 + 50 * Math.floor(at), 20))).toBe(50);
  expect(growthPerDay(watched((at) => 1000 + 50 * at, 7))).toBeUndefined();
});

it('does not take the first backups in a new repository for growth', () => {
  const first = [0, 3000, 5000];
  const used = (at: number): number => (first[Math.floor(at)] ?? 5000) + 50 * Math.floor(at);
  expect(growthPerDay(watched(used, 9))).toBe(50);
});

it('does not expect growth once the retention deletes as much as backups add', () => {
  const full = watched((at) => Math.min(700, 100 * Math.floor(at)) + (Math.floor(at) % 2), 40);
  expect(growthPerDay(full)).toBeLessThan(1);
  expect(growthPerDay(watched((at) => 1000 - at, 9))).toBe(0);
});

it('keeps one entry a day for a month, and forgets those from before the clock was set back', () => {
  const all = watched(() => 1, 50);
  expect(all).toHaveLength(30);
  expect(noteUse(all, { at: 20.5 * day, used: 2 })).toEqual([{ at: 20 * day, used: 1 }]);
});
