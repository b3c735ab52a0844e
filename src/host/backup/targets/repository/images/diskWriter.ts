import { blockBytes, blockCount, differentBytes, hashBytes, isZero } from '../../../images/blocks.ts';
import type { Image } from '../../../images/image.ts';
import { changedParts } from '../points/manifest.ts';
import type { BlockSink } from '../repository.ts';
import { HashFile } from './hashList.ts';

/** Writes one disk of a point that is being made. */
export class DiskWriter implements BlockSink {
  readonly #image: Image;
  readonly #hashes: HashFile;
  readonly #isNew: boolean;
  /**
   * For what the image holds, to compare with. Used again, because allocating takes longer than comparing. In a new
   * image they stay zero.
   */
  readonly #buffers: Buffer[] = [];
  /** Bytes written to the image. */
  stored = 0;
  /** Number of blocks written, in each of up to `changedParts` equal parts of the disk. */
  readonly changed: number[];

  /** `isNew`: the image still holds only zeros. */
  constructor(image: Image, hashes: HashFile, isNew: boolean) {
    this.#image = image;
    this.#hashes = hashes;
    this.#isNew = isNew;
    this.changed = Array.from({ length: Math.min(changedParts, blockCount(image.size)) }, () => 0);
  }

  hashes(firstBlock: number, count: number): Promise<Buffer> {
    return this.#hashes.read(firstBlock, count);
  }

  async write(firstBlock: number, hashes: Buffer, data: Buffer): Promise<void> {
    const offset = firstBlock * blockBytes;
    this.#count(firstBlock, hashes.length / hashBytes);
    // Zeros leave a hole, which takes no space.
    if (isZero(data)) await this.#image.write(offset, data);
    else await this.#writeDifferent(offset, data);
    await this.#hashes.write(firstBlock, hashes);
  }

  async #writeDifferent(offset: number, data: Buffer): Promise<void> {
    const spare = this.#buffers.pop();
    const buffer = spare !== undefined && spare.length >= data.length ? spare : Buffer.alloc(data.length);
    try {
      const before = this.#isNew
        ? buffer.subarray(0, data.length)
        : await this.#image.read(offset, data.length, buffer);
      for (const { start, end } of differentBytes(before, data)) {
        await this.#image.write(offset + start, data.subarray(start, end));
        this.stored += end - start;
      }
    } finally {
      this.#buffers.push(buffer);
    }
  }

  #count(first: number, count: number): void {
    const blocks = blockCount(this.#image.size);
    for (let block = first; block < first + count; block++) {
      const part = Math.floor((block * this.changed.length) / blocks);
      this.changed[part] = (this.changed[part] ?? 0) + 1;
    }
  }

  /** Resolves with the checksums of the hash list, when everything is on stable storage. */
  async finish(): ReturnType<HashFile['finish']> {
    return (await Promise.all([this.#image.flush(), this.#hashes.finish()]))[1];
  }

  async close(): Promise<void> {
    await this.#image.close();
    await this.#hashes.close();
  }
}
