import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { dayMs } from '../../../../util/units.ts';
import { pointFiles } from '../repository/points/points.ts';
import { definition, restored, SampleVault, sumsOf, vm } from './testing/sampleVault.ts';

const secret = 'salary of the boss';
const noise = (seed: number, outputLength: number) =>
  createHash('shake256', { outputLength }).update(String(seed)).digest();
const cut = new MinimeError({ kind: 'unreachable', message: 'The power is gone.' });

const night = fc.record({
  days: fc.constantFrom(1, 1, 1, 2, 5, 12, 40),
  change: fc.constantFrom(
    'piece',
    'piece',
    'most',
    'most',
    'zeros',
    'all',
    'size',
    'second disk',
    'no backup',
  ),
  at: fc.nat(1e6),
  losesSource: fc.boolean(),
  isAttacked: fc.nat(9).map((number) => number === 0),
  cutAtStep: fc.option(fc.nat(40), { freq: 2 }),
});

/** A second copy of a point is shown a second earlier. */
const imagesOf = (site, { manifest }) => [...site.images].find(([name]) => name >= manifest.name)[1];

function changeDisks({ disks }, { change, at }) {
  const place = at % (disks.vda.length - 4096);
  if (change === 'piece') noise(at, 4096).copy(disks.vda, place);
  if (change === 'most') noise(at, 150_000).copy(disks.vda, place % 100_000);
  if (change === 'zeros') disks.vda.fill(0, place, Math.min(disks.vda.length, place + 140_000));
  if (change === 'all') disks.vda = noise(at, disks.vda.length);
  if (change === 'size') disks.vda = Buffer.concat([disks.vda], 512 * (300 + (at % 300)));
  if (change === 'second disk' && disks.vdb === undefined) disks.vdb = noise(at, 70_144);
  else if (change === 'second disk') delete disks.vdb;
  disks.vda.write(secret, 100);
}

/** The judge knows only what the admin was told. In a store with locks, it first takes away all that an intruder could delete by then. */
async function expectKept(site, name: string, until: number) {
  const { store } = site;
  const all = store.objects;
  store.objects = all.filter((object) => !store.hasLocks || object.until >= until);
  const point = (await site.stored()).good.find(({ manifest }) => manifest.name === name);
  expect(point && (await restored(point))).toEqual(sumsOf(site.images.get(name)));
  store.objects = all;
}

test.each([true, false])(
  'through a year of changes and power cuts, each point stays until its date (locks: %s)',
  async (hasLocks) => {
    const year = fc.property(
      fc.iterator(fc.noBias(night), { minLength: Number.POSITIVE_INFINITY }),
      fc.integer({ min: 1, max: 30 }),
      fc.nat(3),
      async (nights, days, months) => {
        const site = new SampleVault();
        const { store } = site;
        store.hasLocks = hasLocks;
        await site.open({ retention: { days, months } });
        store.onRemove = ({ key, version }) => expect(version !== '' || key.startsWith('probes/')).toBe(true);
        site.disks.vda = noise(0, 250_368);
        let name = site.backUp();
        const promised = new Map<string, number>();
        const end = store.time + 366 * dayMs;
        for (const each of nights) {
          if (store.time > end) break;
          store.time += each.days * dayMs;
          changeDisks(site, each);
          if (each.change !== 'no backup') name = site.backUp();
          site.points = site.points.slice(each.losesSource ? -1 : -3);
          if (hasLocks && each.isAttacked)
            for (const { key } of store.objects.slice(-5))
              await store.put(key, [noise(each.at, 1 + (each.at % 500))]);
          let steps = 0;
          store.onStep = () => {
            if (steps++ >= (each.cutAtStep ?? Number.POSITIVE_INFINITY)) throw cut;
          };
          const sent = await site
            .copy({ clock: { now: () => store.time, elapsed: () => steps * 20_000 } })
            .catch((error) => (error === cut ? undefined : Promise.reject(error)));
          store.onStep = () => undefined;
          expect([undefined, cut.message]).toContain(sent?.notDeleted);
          expect(sent?.point.seal.until ?? Number.POSITIVE_INFINITY).toBeGreaterThanOrEqual(
            store.time + days * dayMs,
          );
          if (sent !== undefined)
            await expectKept(site, name, promised.set(name, sent.point.seal.until).get(name));
          const { good, bad } = await site.stored();
          expect(bad).toEqual([]);
          const due = [...promised].flatMap(([point, until]) => (until >= store.time ? point : []));
          expect(good.map(({ manifest }) => manifest.name)).toEqual(expect.arrayContaining(due));
          for (const point of good.slice(0, 1))
            expect(await restored(point)).toEqual(sumsOf(imagesOf(site, point)));
          for (const { key, content, until } of store.objects) {
            expect([vm.name, secret].filter((text) => content.includes(text) || key.includes(text))).toEqual(
              [],
            );
            expect(until).toBeLessThanOrEqual(store.time + (Math.max(days, 31 * months) + 10) * dayMs);
          }
        }
        await site.open();
        for (const point of (await site.stored()).good)
          expect(await restored(point)).toEqual(sumsOf(imagesOf(site, point)));
        for (const point of (await site.stored()).good)
          expect(await pointFiles(point)).toMatchObject([{ bytes: definition }]);
        // In the end, nothing costs money but what the newest point needs.
        store.time += 200 * dayMs;
        site.backUp();
        await site.copy();
        store.time += 4 * dayMs;
        await site.copy();
        await site.copy();
        const { good: left } = await site.stored();
        const parts = store.objects.filter(({ key }) => key.includes(vm.uuid) && /^d.*age$/.test(key));
        // An intruder's versions of a needed name stay with it.
        const first = new Map(parts.toReversed().map(({ key, bytes }) => [key, bytes]));
        expect([left.length, [...first.values()].reduce((sum, bytes) => sum + bytes)]).toEqual([
          1,
          left[0].seal.download,
        ]);
      },
    );
    await fc.assert(year, { numRuns: 1, endOnFailure: true });
  },
);
