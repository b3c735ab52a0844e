import { expect, it } from 'vitest';
import type { Manifest } from './points/manifest.ts';
import { expired } from './retention.ts';

it('a chain expires whole once a new one has begun', () => {
  const nameOf = (day: number): string => `2026-12-0${day}T02-00-00Z`;
  const points = [null, nameOf(1), null, nameOf(3)].map((parent, index) => ({
    kept: false,
    manifest: { name: nameOf(index + 1), number: index + 1, disks: [{ image: { parent } }] } as Manifest,
  }));
  const old = expired(points, { last: 1, days: 0, weeks: 0, months: 0, years: 0 }, 'UTC');
  expect(old.map(({ manifest }) => manifest.number)).toEqual([2, 1]);
});

it('with merges, a point goes unless two others build on it', () => {
  const nameOf = (day) => `2026-12-0${day}T02-00-00Z`;
  const points = [null, 1, 2, 3, 2, 5].map((parent, index) => ({
    kept: index === 3,
    manifest: {
      name: nameOf(index + 1),
      number: index + 1,
      disks: [{ image: { parent: parent && nameOf(parent) } }],
    },
  }));
  const old = expired(points, { last: 1, days: 0, weeks: 0, months: 0, years: 0 }, 'UTC', true);
  expect(old.map(({ manifest }) => manifest.number)).toEqual([5, 3, 1]);
});
