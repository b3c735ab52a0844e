import { blockBytes } from '../images/blocks.ts';
import type { DiskImage, Image } from '../images/image.ts';
import type { Images } from '../images/images.ts';

/** New content for blocks of a disk, by their offset. Whole blocks, so that an image needs nothing of the one below it. */
export type Patches = ReadonlyMap<number, Buffer>;

/** Collects writes in memory, and never passes them on to the disk. */
export class PatchedDisk {
  readonly patches = new Map<number, Buffer>();
  readonly #disk: Pick<Image, 'size' | 'read'>;
  #last: { start: number; block: Buffer } | undefined;

  constructor(disk: Pick<Image, 'size' | 'read'>) {
    this.#disk = disk;
  }

  /** Throws a `RangeError` for bytes outside the disk. */
  async read(offset: number, length: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for (const start of this.#blocksOf(offset, length))
      parts.push((await this.#block(start)).subarray(Math.max(0, offset - start), offset + length - start));
    return Buffer.concat(parts);
  }

  async write(offset: number, data: Buffer): Promise<void> {
    for (const start of this.#blocksOf(offset, data.length)) {
      const block = this.patches.get(start) ?? Buffer.from(await this.#block(start));
      data.copy(block, Math.max(0, offset - start), Math.max(0, start - offset));
      this.patches.set(start, block);
    }
  }

  *#blocksOf(offset: number, length: number): Generator<number> {
    if (!(offset >= 0 && offset + length <= this.#disk.size))
      throw new RangeError('it reaches beyond the disk');
    for (let start = offset - (offset % blockBytes); start < offset + length; start += blockBytes)
      yield start;
  }

  async #block(start: number): Promise<Buffer> {
    const patched = this.patches.get(start);
    if (patched !== undefined) return patched;
    if (this.#last?.start !== start)
      this.#last = {
        start,
        block: await this.#disk.read(start, Math.min(blockBytes, this.#disk.size - start)),
      };
    return this.#last.block;
  }
}

export async function writePatches(
  images: Images,
  to: DiskImage,
  patches: Patches | undefined,
): Promise<void> {
  if (patches === undefined || patches.size === 0) return;
  const image = await images.open(to, 'r+');
  try {
    for (const [offset, block] of patches) await image.write(offset, block);
    await image.flush();
  } finally {
    await image.close();
  }
}
