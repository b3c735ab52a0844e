import { expect, it } from 'vitest';
import { rangeOfMonth } from './days.ts';
import { nightsOf, presentOf } from './nights.ts';

/* 7 December 2026 is a Monday. */
const range = { from: '2026-12-07', to: '2026-12-13' };
const daily = [1, 2, 3, 4, 5, 6, 7];
const dayOf = (date) => `2026-12-${String(date).padStart(2, '0')}`;
const line = (date, more = {}) => ({
  ...{ kind: 'back-up', uuid: 'u', name: 'web', repository: 'Main', weekdays: daily, day: dayOf(date) },
  ...more,
});
const made = (date, more = {}) => line(date, { points: { [`point-${date}`]: {} }, ...more });
const marks = { made: '#', partly: 'p', missing: 'x', open: 'o', idle: '_', unknown: '.' };
const strip = (lines, present = {}) =>
  nightsOf(lines, 'Main', range, { today: dayOf(13), isInJob: true, ...present })
    .map(({ state }) => marks[state])
    .join('');

it.each([
  ['a VM that is new', [made(11), made(12), made(13)], '....###'],
  ['a failure that a retry has mended', [made(6), made(7, { failed: 2 }), line(8, { failed: 1 })], '#xxxxxo'],
  ['a host that was off, and recorded nothing', [made(7), made(11), made(12)], '#xxx##o'],
  ['a host that has been off since before the first night', [made(1)], 'xxxxxxo'],
  [
    'a job for working days',
    [7, 8, 10, 11].map((date) => made(date, { weekdays: [1, 2, 3, 4, 5] })),
    '##x##__',
  ],
  ['a weekly job that became a daily one', [made(7, { weekdays: [1] }), made(11), made(13)], '#___#x#'],
  ['a point that lacks a disk', [line(12, { points: { a: { lacks: 'vdb' } } }), made(13)], '.....p#'],
  ['a failure on one host and a success on the next', [line(13, { failed: 1 }), made(13)], '......#'],
  ['points in another repository', [made(12, { repository: 'Other' }), line(13)], '......x'],
])('shows the nights of %s', (_what, lines, expected) => expect(strip(lines)).toBe(expected));

it('misses no night of a VM that has left its job, or was deleted', () => {
  expect(strip([made(7), made(9)], { isInJob: false })).toBe('#x#....');
});

it('does not call a night missing whose backup is under way, or is not written down yet', () => {
  const of = { uuid: 'u', repository: 'Main' };
  const askedAt = new Date(2026, 11, 12, 23).getTime();
  const tasks = [{ kind: 'back-up', vm: of, repository: 'Main', askedAt }];
  expect(strip([made(10)], presentOf({ rows: [of], tasks }, of, dayOf(13)))).toBe('...#xoo');
  const rows = [{ ...of, last: { name: 'new', at: askedAt + 7_200_000 } }];
  expect(strip([made(10)], presentOf({ rows, tasks: [] }, of, dayOf(13)))).toBe('...#xoo');
});

it.each([
  ['2026-12', '2026-12-31'],
  ['2027-02', '2027-02-28'],
  ['2028-02', '2028-02-29'],
])('%s ends with %s', (month, to) => expect(rangeOfMonth(month)).toEqual({ from: `${month}-01`, to }));
