import { setMaxListeners } from 'node:events';
import {
  blockBytes,
  blocksWithData,
  differentBlocks,
  hashBytes,
  hashesOf,
  type Range,
  split,
} from '../images/blocks.ts';
import type { BlockSource } from '../sources/source.ts';
import type { BlockSink } from '../targets/repository/repository.ts';
import type { Limiter } from './limiter.ts';
import { blocksOfData, type Piece, piecesOf, type Selection } from './pieces.ts';

export interface CopyOptions {
  limiter: Limiter;
  signal: AbortSignal;
  /** Gets the number of bytes just read, and the position reached in the disk. */
  onRead: (bytes: number, position: number) => void;
}

/**
 * Brings a disk of a new point up to date: reads what is selected, and writes the blocks whose hashes differ
 * from those the point has. What is stored does not depend on the selection.
 */
export async function copyDisk(
  from: BlockSource,
  to: BlockSink,
  selection: Selection,
  options: CopyOptions,
): Promise<void> {
  const pieces = piecesOf(from, selection);
  const { parallel, together } = selection;
  // Each piece that waits for the limiter listens.
  setMaxListeners(0, options.signal);
  let hasFailed = false;
  const work = async (): Promise<void> => {
    const buffers = Array.from({ length: together }, () => new ReusedBuffer());
    const copyNext = async (buffer: ReusedBuffer): Promise<boolean> => {
      const next = await pieces.next();
      options.signal.throwIfAborted();
      if (next.done !== true) await copyPiece({ from, to, buffer }, next.value, options);
      return next.done !== true;
    };
    try {
      let isMore = true;
      while (isMore && !hasFailed) isMore = (await allSucceed(buffers.map(copyNext))).every(Boolean);
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  await allSucceed(Array.from({ length: parallel / together }, work));
}

/** Like `Promise.all`, but rejects only once all have ended: what they use can then be closed. */
export async function allSucceed<T>(works: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(works);
  return await Promise.all(works);
}

/** A buffer that is used for one piece after the other. Most pieces are small, and allocating takes time. */
class ReusedBuffer {
  #buffer = Buffer.alloc(0);

  for(length: number): Buffer {
    if (this.#buffer.length < length) this.#buffer = Buffer.allocUnsafeSlow(length);
    return this.#buffer;
  }
}

async function copyPiece(
  { from, to, buffer }: { from: BlockSource; to: BlockSink; buffer: ReusedBuffer },
  { first, count, zeros }: Piece,
  { limiter, signal, onRead }: CopyOptions,
): Promise<void> {
  const before = await to.hashes(first, count);
  const offset = first * blockBytes;
  const lengthOf = ({ start, end }: Range): number =>
    Math.min(end * blockBytes, from.size - offset) - start * blockBytes;
  const length = lengthOf({ start: 0, end: count });
  if (zeros) {
    for (const range of split(blocksWithData(before), blocksOfData))
      await to.write(
        first + range.start,
        Buffer.alloc((range.end - range.start) * hashBytes),
        Buffer.alloc(lengthOf(range)),
      );
    return onRead(0, offset + length);
  }
  await limiter.take(length, signal);
  const there = await from.hashes?.(offset, length);
  let read = 0;
  for (const wanted of there === undefined ? [{ start: 0, end: count }] : differentBlocks(before, there)) {
    const data = await from.read(offset + wanted.start * blockBytes, lengthOf(wanted), buffer.for(length));
    const [had, hashes] = [before.subarray(wanted.start * hashBytes, wanted.end * hashBytes), hashesOf(data)];
    for (const { start, end } of differentBlocks(had, hashes)) {
      const bytes = data.subarray(start * blockBytes, end * blockBytes);
      await to.write(
        first + wanted.start + start,
        hashes.subarray(start * hashBytes, end * hashBytes),
        bytes,
      );
    }
    read += lengthOf(wanted);
  }
  onRead(read, offset + length);
}
