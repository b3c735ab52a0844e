import { setMaxListeners } from 'node:events';
import { blockBytes, differentBlocks, hashBytes, hashesOf, isZero } from '../images/blocks.ts';
import type { BlockSource } from '../sources/source.ts';
import type { BlockSink } from '../targets/repository/repository.ts';
import type { Limiter } from './limiter.ts';
import { type Piece, piecesOf, type Selection } from './pieces.ts';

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
  const work = async (): Promise<void> => {
    const buffers = Array.from({ length: together }, () => new ReusedBuffer());
    const copyNext = async (buffer: ReusedBuffer): Promise<boolean> => {
      const next = await pieces.next();
      options.signal.throwIfAborted();
      if (next.done !== true) await copyPiece({ from, to, buffer }, next.value, options);
      return next.done !== true;
    };
    let isMore = true;
    while (isMore) isMore = (await Promise.all(buffers.map(copyNext))).every(Boolean);
  };
  await Promise.all(Array.from({ length: parallel / together }, work));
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
  const length = Math.min(count * blockBytes, from.size - offset);
  if (!zeros) await limiter.take(length, signal);
  if (!zeros || !isZero(before)) {
    const data = zeros ? Buffer.alloc(length) : await from.read(offset, length, buffer.for(length));
    const hashes = hashesOf(data);
    for (const { start, end } of differentBlocks(before, hashes)) {
      const bytes = data.subarray(start * blockBytes, end * blockBytes);
      await to.write(first + start, hashes.subarray(start * hashBytes, end * hashBytes), bytes);
    }
  }
  onRead(zeros ? 0 : length, offset + length);
}
