import { blockBytes, blockCount, type Extent, isZero } from '../images/blocks.ts';
import type { BlockSource } from '../sources/source.ts';

/** A disk in memory that tracks changed blocks, like QEMU for a running VM. */
export class MemoryDisk {
  content: Buffer;
  readonly #changed = new Set<number>();

  constructor(size: number) {
    this.content = Buffer.alloc(size);
  }

  write(offset: number, data: Buffer): void {
    data.copy(this.content, offset);
    const end = blockCount(offset + data.length);
    for (let block = Math.floor(offset / blockBytes); block < end; block++) this.#changed.add(block);
  }

  grow(bytes: number): void {
    this.content = Buffer.concat([this.content, Buffer.alloc(bytes)]);
  }

  /** Starts tracking changes from here. */
  mark(): void {
    this.#changed.clear();
  }

  /**
   * Snapshot of the disk. With `changes` its extents show what changed since the last `mark`, with `all`
   * where zeros are.
   */
  view(what: 'changes' | 'all'): BlockSource {
    const content = Buffer.from(this.content);
    const changed = new Set(this.#changed);
    const isWanted = (block: number): boolean =>
      what === 'changes'
        ? changed.has(block)
        : !isZero(content.subarray(block * blockBytes, (block + 1) * blockBytes));
    return {
      size: content.length,
      read: async (offset, length, into = Buffer.alloc(length)) => {
        content.copy(into, 0, offset, offset + length);
        return into.subarray(0, length);
      },
      extents: (offset, length) => {
        const first = offset / blockBytes;
        const extents = Array.from(
          { length: blockCount(length) },
          (_, index): Extent => ({
            length: blockBytes,
            wanted: isWanted(first + index),
          }),
        );
        return Promise.resolve(extents);
      },
    };
  }
}
