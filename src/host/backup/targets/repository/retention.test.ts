import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Retention } from '../../../../contract/backups/backup.ts';
import { nameAt } from './folder/folderDraft.ts';
import type { Manifest } from './points/manifest.ts';
import { expired } from './retention.ts';

const none: Retention = { last: 0, days: 0, weeks: 0, months: 0, years: 0 };
const hour = 3600_000;

interface Fake {
  manifest: Manifest;
  kept: boolean;
  damaged?: boolean;
}

/** Oldest first. `parent`: each point builds on the one before it. */
const points = (times: readonly number[], parent = false, kept: readonly number[] = []): Fake[] =>
  times.map((time, index) => ({
    kept: kept.includes(index),
    manifest: {
      name: nameAt(time),
      number: index + 1,
      disks: [{ image: { parent: parent && index > 0 ? nameAt(times[index - 1] ?? 0) : null } }],
    } as Manifest,
  }));

const staying = (all: readonly Fake[], retention: Partial<Retention>, zone = 'UTC'): string[] => {
  const old = new Set(expired(all, { ...none, ...retention }, zone));
  return all.filter((point) => !old.has(point)).map(({ manifest }) => manifest.name);
};

describe('retention', () => {
  // Two points a day for 400 days, ending on a Thursday.
  const end = Date.parse('2026-12-17T14:00:00Z');
  const all = points(Array.from({ length: 800 }, (_, index) => end - (799 - index) * 12 * hour));

  it('keeps the last ones, and the last one of each day, week, month and year', () => {
    expect(staying(all, { last: 2 })).toEqual(['2026-12-17T02-00-00Z', '2026-12-17T14-00-00Z']);
    expect(staying(all, { days: 2 })).toEqual(['2026-12-16T14-00-00Z', '2026-12-17T14-00-00Z']);
    expect(staying(all, { weeks: 2 })).toEqual(['2026-12-13T14-00-00Z', '2026-12-17T14-00-00Z']);
    expect(staying(all, { months: 2 })).toEqual(['2026-11-30T14-00-00Z', '2026-12-17T14-00-00Z']);
    expect(staying(all, { years: 9 })).toEqual(['2025-12-31T14-00-00Z', '2026-12-17T14-00-00Z']);
  });

  it('never deletes a point just because it is old', () => {
    const old = points([0, 24 * hour, 48 * hour]);
    expect(expired(old, { ...none, days: 3 })).toEqual([]);
  });

  it('deletes no good point in favour of damaged ones', () => {
    const days = points([0, 1, 2, 3, 4].map((day) => day * 24 * hour));
    const all = days.map((point, index) => ({ ...point, damaged: index > 2 }));
    expect(staying(all, { last: 2 })).toEqual([1, 2, 3, 4].map((day) => nameAt(day * 24 * hour)));
  });

  it('keeps the latest point, those an admin keeps, and all that these build on; deletes the latest first', async () => {
    const times = fc.uniqueArray(fc.nat(400 * 24), { minLength: 1, maxLength: 40 });
    await fc.assert(
      fc.property(times, fc.boolean(), fc.array(fc.nat(39)), fc.nat(5), (hours, parent, kept, last) => {
        const made = points(
          hours.map((at) => at * hour),
          parent,
          kept,
        );
        const old = expired(made, { ...none, last });
        const there = new Set(
          made.filter((point) => !old.includes(point)).map(({ manifest }) => manifest.name),
        );
        expect(there.has(made.at(-1)?.manifest.name ?? '')).toBe(true);
        expect(old.some((point) => point.kept)).toBe(false);
        // Latest first: wherever the deletion is cut short, no point lacks one that it builds on.
        const numbers = old.map(({ manifest }) => manifest.number);
        expect(numbers).toEqual([...numbers].sort((one, other) => other - one));
        for (const { manifest } of made.filter((point) => there.has(point.manifest.name))) {
          const [disk] = manifest.disks;
          const parent = disk?.image.parent ?? null;
          expect(parent === null || there.has(parent)).toBe(true);
        }
      }),
    );
  });
});

describe('retention in a time zone', () => {
  const chicago = 'America/Chicago';
  /** At 22:00 in Chicago, from 29 December to Tuesday, 5 January. */
  const madeIn = (timeZone: string | undefined): Fake[] =>
    points(Array.from({ length: 8 }, (_, day) => Date.parse('2026-12-29T22:00-06:00') + day * 24 * hour)).map(
      (point) => ({
        ...point,
        manifest: { ...point.manifest, timeZone },
      }),
    );
  const [december30, december31, sunday, latest] = [
    '2026-12-31',
    '2027-01-01',
    '2027-01-04',
    '2027-01-06',
  ].map((date) => `${date}T04-00-00Z`);

  it('counts the weeks, months and years of the host', () => {
    expect(staying(madeIn(chicago), { weeks: 2 }, chicago)).toEqual([sunday, latest]);
    expect(staying(madeIn(chicago), { months: 12, years: 7 }, chicago)).toEqual([december31, latest]);
  });

  it.each([
    ['an update', undefined, chicago],
    ['a change of the zone', chicago, 'Australia/Sydney'],
    ['a move from a zone that is not known', 'Mars/Olympus', chicago],
  ])('keeps what either calendar keeps after %s', (_case, before, now) => {
    expect(staying(madeIn(before), { months: 12 }, now)).toEqual([december30, december31, latest]);
    expect(staying(madeIn(before), { months: 1 }, now)).toEqual([latest]);
  });
});
