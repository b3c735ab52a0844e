import { expect, it } from 'vitest';
import { isSlowToClone } from './slowToClone.ts';

const point = (number: number, changed: number, more = {}) =>
  ({
    number,
    disks: [{ target: 'vda', image: { format: 'raw' }, origin: 1, changed: [changed], ...more }],
  }) as never;

it.each([
  ['no point', [], false],
  ['a large first point', [point(1, 1e6)], false],
  ['few changes', [point(1, 1e6), point(2, 3000), point(3, 3000)], false],
  ['a quiet night after a busy one', [point(1, 1e6), point(2, 9000), point(3, 0)], true],
  ['many small changes, of which most points are deleted', [point(100, 100)], true],
  ['a disk that was stored anew', [point(100, 9000), point(101, 1e6, { origin: 101 })], false],
  ['a busy night whose point is deleted', [point(100, 0, { changedSinceOrigin: 9000 })], true],
  ['overlays', [point(100, 9000, { image: { format: 'qcow2' } })], false],
])('tells whether cloning is slow with %s', (_what, points, isSlow) => {
  expect(isSlowToClone(points)).toBe(isSlow);
});
