import { expect, it } from 'vitest';
import type { BackupTask } from '../../contract/backups/backupStatus.ts';
import { followRates, type TaskRates } from './taskRates.ts';

const task = (id: string, rate?: number): BackupTask => ({
  ...{ id, kind: 'back-up', vm: { uuid: id, name: id }, repository: 'Main', state: 'running', askedAt: 0 },
  ...(rate === undefined ? {} : { rate }),
});

it('keeps the rates of a task as long as its host lists it', () => {
  const first = followRates({}, [task('a', 10), task('b')], 1000);
  const second = followRates(first, [task('a', 10), task('b', 5)], 2000);
  expect(second).toEqual({ a: [{ at: 1000, rate: 10 }], b: [{ at: 2000, rate: 5 }] });
  const third = followRates(second, [task('a', 10), task('b')], 6000);
  expect(third.a).toHaveLength(2);
  expect(third.b).toEqual(second.b);
  expect(followRates(third, [task('b')], 7000)).toEqual({ b: second.b });
});

it('has room for a task that takes many hours', () => {
  let rates: TaskRates = {};
  for (let at = 0; at < 10_000; at++) rates = followRates(rates, [task('a', at)], at * 5000);
  const points = rates.a ?? [];
  expect(points.length).toBeLessThanOrEqual(240);
  expect(points.at(-1)?.at).toBeGreaterThan(9900 * 5000);
  expect(points.every(({ at }, index) => index === 0 || at > (points[index - 1]?.at ?? 0))).toBe(true);
});
