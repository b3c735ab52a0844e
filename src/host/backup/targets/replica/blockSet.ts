import type { Range } from '../../images/blocks.ts';
import { rangesWhere } from '../../images/blocks.ts';
import { windowBlocks } from './replicaCalls.ts';

/** A set of blocks of one disk. It takes one byte per block, but only in windows that contain a member. */
export class BlockSet {
  readonly #windows = new Map<number, Uint8Array>();

  add(blocks: readonly number[]): void {
    for (const block of blocks) {
      const number = Math.floor(block / windowBlocks);
      const window = this.#windows.get(number) ?? new Uint8Array(windowBlocks);
      window[block % windowBlocks] = 1;
      this.#windows.set(number, window);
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
