import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { assignSlots } from './rowSlots.ts';

it('reuses the rows of a page for the next page, in order', () => {
  const first = assignSlots(new Map(), 'abcdef'.split(''));
  for (const next of ['ghijkl', 'fghijk', 'vwxyza'])
    expect([...assignSlots(first, next.split('')).values()]).toEqual([0, 1, 2, 3, 4, 5]);
});

it('does not touch rows that stay in view', () => {
  const first = assignSlots(new Map(), ['a', 'b', 'c']);
  expect([...assignSlots(first, ['b', 'c', 'd', 'e'])]).toEqual([
    ['b', 1],
    ['c', 2],
    ['d', 0],
    ['e', 3],
  ]);
});

it('never assigns two VMs to one row', async () => {
  const pages = fc.array(fc.uniqueArray(fc.nat(20).map(String), { maxLength: 10 }), { maxLength: 20 });
  await fc.assert(
    fc.property(pages, (sights) => {
      let slots: ReadonlyMap<string, number> = new Map();
      for (const keys of sights) {
        slots = assignSlots(slots, keys);
        expect([...slots.keys()]).toEqual(keys);
        expect(new Set(slots.values()).size).toBe(keys.length);
      }
    }),
  );
});
