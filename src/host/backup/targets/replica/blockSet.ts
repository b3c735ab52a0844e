import type { Range } from '../../images/blocks.ts';
import { rangesWhere } from '../../images/blocks.ts';
import { windowBlocks } from './replicaCalls.ts';

/** Blocks of one disk, at a byte each for the windows that have any. */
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

  /** Counted from `first`. */
  within(first: number, count: number): Range[] {
    return rangesWhere(count, (index) => this.has(first + index));
  }
}
