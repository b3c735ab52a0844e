import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { blockBytes, blockCount } from '../images/blocks.ts';
import { allBlocks, changedBlocks, divide } from './pieces.ts';

describe('extents', () => {
  it('select every block they touch, once and in order', () => {
    const extent = fc.record({
      length: fc.integer({ min: 1, max: 5 * blockBytes }),
      wanted: fc.boolean(),
    });
    fc.assert(
      fc.property(fc.array(extent, { minLength: 1 }), (extents) => {
        const length = extents.reduce((sum, each) => sum + each.length, 0);
        const touched = new Set<number>();
        let at = 0;
        for (const { length: bytes, wanted } of extents) {
          if (wanted)
            for (let block = Math.floor(at / blockBytes); block * blockBytes < at + bytes; block++)
              touched.add(block);
          at += bytes;
        }
        const blocks = divide(extents, length, changedBlocks).flatMap(({ first, count }) =>
          Array.from({ length: count }, (_, index) => first + index),
        );
        expect(blocks).toEqual([...touched].sort((one, other) => one - other));
        const all = divide(extents, length, allBlocks);
        expect(all.reduce((sum, { count }) => sum + count, 0)).toBe(blockCount(length));
      }),
    );
  });
});
