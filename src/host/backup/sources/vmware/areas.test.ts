import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { blockBytes, wantedBlocks } from '../../images/blocks.ts';
import { extentsOf, joined } from './areas.ts';

const blocks = 64;
const area = fc.record({ start: fc.nat(blocks * blockBytes - 1), length: fc.nat(3 * blockBytes) });

it('reads exactly the blocks that any area touches, however they lie', () =>
  fc.assert(
    fc.property(fc.array(area, { maxLength: 30 }), fc.nat(blocks - 1), async (areas, first) => {
      const disk = {
        extents: async (offset: number, length: number) => extentsOf(joined(areas), offset, length),
      };
      const ranges = await wantedBlocks(disk, first * blockBytes, (blocks - first) * blockBytes);
      const all = Array.from({ length: blocks - first }, (_, index) => index);
      const isTouched = (index: number): boolean =>
        areas.some(
          ({ start, length }) =>
            length > 0 &&
            start < (first + index + 1) * blockBytes &&
            start + length > (first + index) * blockBytes,
        );
      expect(all.filter((index) => ranges.some(({ start, end }) => start <= index && index < end))).toEqual(
        all.filter(isTouched),
      );
    }),
  ));

it('misses none of more areas than one answer holds', async () => {
  const areas = Array.from({ length: 10_000 }, (_, index) => ({
    start: 2 * index * blockBytes,
    length: 512,
  }));
  const disk = { extents: async (offset: number, length: number) => extentsOf(areas, offset, length) };
  expect(await wantedBlocks(disk, 0, 20_000 * blockBytes)).toHaveLength(10_000);
});
