import { blockBytes, isZero, type Range } from '../../blocks.ts';
import { eachRun } from '../entries.ts';
import { unpackBlocks } from '../frames.ts';
import type { LockedFile } from './lockedFile.ts';
import type { Change, LowerImage } from './lowerImage.ts';

/** A chain begins with a raw image if its repository was copied from a file system that clones, or a clone was refused. */
export class LowerRaw implements LowerImage {
  readonly #file: LockedFile;
  #size = 0;

  constructor(file: LockedFile) {
    this.#file = file;
  }

  async begin({ size }: { size: number }): Promise<void> {
    this.#size = size;
    await this.#file.handle.truncate(size);
  }

  async put(changes: readonly Change[]): Promise<number> {
    const framed = changes.filter(({ entry }) => entry.frameBytes > 0);
    const unpacked = await unpackBlocks(framed.map(({ stored }) => stored));
    const writes: { position: number; bytes: Buffer }[] = [];
    const zeros: Range[] = [];
    for (const change of changes) {
      const { block, entry, stored } = change;
      const [offset, limit] = [block * blockBytes, this.#size - block * blockBytes];
      // What a damaged frame held is lost already, and a verification finds that by the hashes.
      const data =
        entry.frameBytes === 0 ? stored : (unpacked[framed.indexOf(change)] ?? Buffer.alloc(blockBytes));
      const within = (each: (start: number, end: number) => void) => (start: number, end: number) =>
        start < limit ? each(start, Math.min(end, limit)) : undefined;
      eachRun(
        entry.data,
        within((start, end) => writes.push({ position: offset + start, bytes: data.subarray(start, end) })),
      );
      eachRun(
        entry.zeros,
        within((start, end) => zeros.push({ start: offset + start, end: offset + end })),
      );
    }
    await this.#file.free(zeros.map((range) => ({ ...range })));
    // Where files cannot have holes, the old bytes are still there.
    const left = zeros.map(({ start, end }) => ({ position: start, into: Buffer.alloc(end - start) }));
    await this.#file.read(left);
    for (const { position, into } of left) if (!isZero(into)) writes.push({ position, bytes: into.fill(0) });
    await this.#file.write(writes);
    return writes.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  commit(): Promise<void> {
    return this.#file.handle.sync();
  }

  finish(): Promise<void> {
    return this.commit();
  }
}
