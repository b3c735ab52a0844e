import type { Range } from '../../images/blocks.ts';
import { rangesWhere } from '../../images/blocks.ts';
import { windowBlocks } from './replicaCalls.ts';

/**
 * A set of block numbers of one disk. The disk is divided into windows of 1 GiB. The set takes one byte for
 * each block, but only in the windows that contain a member, so that a large disk costs little memory.
 */
export class BlockSet {
  readonly #windows = new Map<number, Uint8Array>();

  add(blocks: readonly number[]): void {
    for (const block of blocks) {
      const windowIndex = Math.floor(block / windowBlocks);
      const window = this.#windows.get(windowIndex) ?? new Uint8Array(windowBlocks);
      window[block % windowBlocks] = 1;
      this.#windows.set(windowIndex, window);
    }
  }

  has(block: number): boolean {
    return this.#windows.get(Math.floor(block / windowBlocks))?.[block % windowBlocks] === 1;
  }

  /** Returns the members among the `count` blocks at `first`, as ranges that are counted from `first`. */
  within(first: number, count: number): Range[] {
    return rangesWhere(count, (index) => this.has(first + index));
  }
}
