// Blocks as frames of zstd, one for each, as QEMU reads them.
import { allSucceed } from '../../../../util/queue.ts';
import { blockBytes, split } from '../blocks.ts';
import { sweep } from '../deadBuffers.ts';
import { firstFrame, statedSize } from '../zstd/frameHeader.ts';
import { packEach, unpackEach } from '../zstd/zstd.ts';

/** Level 1 is a fifth quicker, and needs 3 % more space. */
const level = 3;
const blocksInRequest = 16;

/** A prime, so that the samples do not fall on the same field of every record. */
const sampleStride = 127;
/** Among the 517 samples of random bytes, 521 pairs are equal on average, with a standard deviation of 23. */
const mostRandomPairs = 640;
const seen = new Uint16Array(256);

/** False for data that is compressed or encrypted already. Takes a hundredth of the time of an attempt. */
export function mayShrink(block: Uint8Array): boolean {
  seen.fill(0);
  let pairs = 0;
  for (let at = 0; at < block.length; at += sampleStride) {
    const byte = block[at] ?? 0;
    pairs += seen[byte] ?? 0;
    seen[byte] = (seen[byte] ?? 0) + 1;
  }
  return pairs > mostRandomPairs;
}

async function inRequests<T>(all: readonly Buffer[], ask: (some: Buffer[]) => Promise<T[]>): Promise<T[]> {
  const ranges = [...split([{ start: 0, end: all.length }], blocksInRequest)];
  const made = await allSucceed(ranges.map(({ start, end }) => ask(all.slice(start, end))));
  sweep(all.length * blockBytes);
  return made.flat();
}

/** Each block must be whole: QEMU refuses a frame that does not fill its cluster. */
export const packBlocks = (blocks: readonly Buffer[]): Promise<Buffer[]> =>
  inRequests(blocks, (some) => packEach(some, level));

/** `stored`: frames with whatever fills their last sector. The result for one that is damaged is undefined. */
export async function unpackBlocks(stored: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
  const frames = stored.map((bytes) => (statedSize(bytes) === blockBytes ? firstFrame(bytes) : undefined));
  const blocks = await inRequests(
    frames.filter((frame) => frame !== undefined),
    (some) => unpackEach(some, some.length * blockBytes),
  );
  let next = 0;
  return frames.map((frame) => {
    const block = frame && blocks[next++];
    return block?.length === blockBytes ? block : undefined;
  });
}
