// Memory for messages with disk data. New buffers would pile up faster than they are collected.
import { blockBytes } from '../../images/blocks.ts';
import { mostJobBytes } from './jobBytes.ts';

/** For one read and for one job, each with room for its JSON. */
const sizes = [17 * blockBytes, mostJobBytes + blockBytes];
const mostKept = 16;
const spare = new Map<number, ArrayBufferLike[]>(sizes.map((size) => [size, []]));
const lent = new WeakSet<ArrayBufferLike>();

/** It holds old data. */
export function borrow(length: number): Buffer {
  const size = length < 4 * blockBytes ? undefined : sizes.find((each) => each >= length);
  if (size === undefined) return Buffer.allocUnsafe(length);
  const memory = spare.get(size)?.pop() ?? Buffer.allocUnsafeSlow(size).buffer;
  lent.add(memory);
  return Buffer.from(memory, 0, length);
}

/** Optional. Takes any part of what was borrowed, once none of it is used any more. */
export function giveBack({ buffer: memory }: Buffer): void {
  const kept = spare.get(memory.byteLength) ?? [];
  if (lent.delete(memory) && kept.length < mostKept) kept.push(memory);
}
