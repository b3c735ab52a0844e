import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { blockBytes, blockCount } from '../images/blocks.ts';
import { allBlocks, changedBlocks, type Piece, piecesOf, type Selection } from './pieces.ts';

describe('extents', () => {
  it('select every block they touch, once and in order', async () => {
    const extent = fc.record({
      length: fc.integer({ min: 1, max: 5 * blockBytes }),
      wanted: fc.boolean(),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(extent, { minLength: 1 }), async (extents) => {
        const length = extents.reduce((sum, each) => sum + each.length, 0);
        const touched = new Set<number>();
        let at = 0;
        for (const { length: bytes, wanted } of extents) {
          if (wanted)
            for (let block = Math.floor(at / blockBytes); block * blockBytes < at + bytes; block++)
              touched.add(block);
          at += bytes;
        }
        const divide = async (selection: Selection) => {
          const pieces: Piece[] = [];
          for await (const piece of piecesOf(
            { size: length, extents: () => Promise.resolve(extents) },
            selection,
          ))
            pieces.push(piece);
          return pieces;
        };
        const blocks = (await divide(changedBlocks)).flatMap(({ first, count }) =>
          Array.from({ length: count }, (_, index) => first + index),
        );
        expect(blocks).toEqual([...touched].sort((one, other) => one - other));
        const all = await divide(allBlocks);
        expect(all.reduce((sum, { count }) => sum + count, 0)).toBe(blockCount(length));
      }),
    );
  });
});
