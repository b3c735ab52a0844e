import { expect, it } from 'vitest';
import { texts } from '../texts/index.ts';
import { curveOf, daysLeft } from './forecast.ts';

const day = 86_400_000;

it('says when a repository will be full', () => {
  expect(daysLeft({ free: 95, perDay: 10 })).toBe(9);
  expect(texts.repositories.growth('1 GiB', 9, new Date(2026, 11, 28).getTime())).toContain(
    'full in about 9 days, on 6 Jan 2027',
  );
  expect(texts.repositories.growth('1 GiB', 0, 0)).toContain('full in less than a day');
  expect(daysLeft({ free: 95, perDay: 0 })).toBeUndefined();
  expect(daysLeft({ free: 1e9, perDay: 1 })).toBeUndefined();
});

it('continues the use of a repository until it is full, or until its retention is', () => {
  const use = [0, 1, 2, 3].map((at) => ({ at: at * day, used: 10 * at }));
  const view = { use, size: 100, free: 60, perDay: 10 };
  expect(curveOf(view, 4 * day).slice(4)).toEqual([
    { at: 4 * day, used: 40, expected: 40 },
    { at: 10 * day, expected: 100 },
  ]);
  expect(curveOf({ ...view, size: 140, free: 100, toCome: 20 }, 4 * day).slice(5)).toEqual([
    { at: 6 * day, expected: 60 },
    { at: 8 * day, expected: 60 },
  ]);
  expect(curveOf({ ...view, free: 20 }, 4 * day).at(-1)).toEqual({ at: 6 * day, expected: 100 });
  expect(curveOf(view, day)).toEqual([]);
});
