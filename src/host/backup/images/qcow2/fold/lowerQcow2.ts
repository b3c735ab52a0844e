import { blockBytes, blockCount, pieceBytes } from '../../blocks.ts';
import {
  allSubclusters,
  covered,
  type Entry,
  eachRun,
  entriesInTable,
  frameEntry,
  noEntry,
  zeroEntry,
} from '../entries.ts';
import { mayShrink, packBlocks, unpackBlocks } from '../frames.ts';
import { inSectors } from '../layout.ts';
import type { EditedImage } from './editedImage.ts';
import type { Change, LowerImage } from './lowerImage.ts';

/** Bounds the memory while a disk is resized. */
const tablesInCommit = 64;

export interface Surroundings {
  /** The size of the disk that lies below the lower image. 0 if there is none. */
  sizeBelow: number;
  /** Reads a block of the disk through the upper image. */
  readBlock(block: number): Promise<Buffer>;
}

type Write = { position: number; bytes: Buffer };

export class LowerQcow2 implements LowerImage {
  readonly #image: EditedImage;
  readonly #around: Surroundings;
  #size = 0;

  constructor(image: EditedImage, around: Surroundings) {
    this.#image = image;
    this.#around = around;
  }

  async begin({ size, hasFrames }: { size: number; hasFrames: boolean }, signal: AbortSignal): Promise<void> {
    const image = this.#image;
    this.#size = size;
    await image.scan(signal);
    await image.begin(hasFrames);
    if (size > image.header.size) await this.#grow(size);
    if (size < image.header.size) await this.#fill(blockCount(size), blockCount(image.header.size), noEntry);
  }

  async put(changes: readonly Change[]): Promise<number> {
    const image = this.#image;
    await image.openTable(Math.floor((changes[0]?.block ?? 0) / entriesInTable));
    const writes: Write[] = [];
    for (const { block, entry, stored } of await this.#withWholeFrames(changes)) {
      if (entry.frameBytes === 0)
        image.set(block, this.#putPieces(image.entry(block), entry, stored, writes));
      else {
        const length = inSectors(stored.length);
        const position = image.space.takeForFrame(length);
        writes.push({ position, bytes: Buffer.concat([stored], length) });
        image.set(block, frameEntry(position, length));
      }
    }
    await image.file.write(writes);
    return writes.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  commit(): Promise<void> {
    return this.#image.commit();
  }

  finish(): Promise<void> {
    return this.#image.finish(this.#size);
  }

  /** Pieces go into the cluster that the block has already: the upper image hides the old ones until it is all flushed. */
  #putPieces(before: Entry, upper: Entry, stored: Buffer, writes: Write[]): Entry {
    const kept = before.frameBytes === 0 ? before : noEntry;
    const data = (kept.data & ~covered(upper)) | upper.data;
    const hasBacking = this.#image.header.backing !== undefined;
    const zeros = hasBacking ? (kept.zeros & ~covered(upper)) | upper.zeros : 0;
    if (data === 0) return { ...noEntry, zeros };
    const place = kept.place || this.#image.space.takeCluster();
    eachRun(upper.data, (start, end) =>
      writes.push({ position: place + start, bytes: stored.subarray(start, end) }),
    );
    return { place, frameBytes: 0, zeros, data };
  }

  /** A frame cannot be changed, so a change to a part of one becomes a change of the whole block. */
  async #withWholeFrames(changes: readonly Change[]): Promise<Change[]> {
    const image = this.#image;
    const onFrames = changes.flatMap((change) => {
      const { place, frameBytes } = image.entry(change.block);
      const isPart = frameBytes > 0 && covered(change.entry) !== allSubclusters;
      return isPart ? [{ change, position: place, into: Buffer.allocUnsafe(frameBytes) }] : [];
    });
    await image.file.read([...onFrames]);
    const whole = new Map<Change, Change>();
    const unpacked = await unpackBlocks(onFrames.map(({ into }) => into));
    const blocks = onFrames.map(({ change }, index) => {
      // What a damaged frame held is lost already, and a verification finds that by the hashes.
      const stored = unpacked[index] ?? Buffer.alloc(blockBytes);
      eachRun(change.entry.zeros, (start, end) => stored.fill(0, start, end));
      eachRun(change.entry.data, (start, end) => change.stored.copy(stored, start, start, end));
      whole.set(change, { ...change, entry: { ...noEntry, data: allSubclusters }, stored });
      return { change, stored };
    });
    const tried = blocks.filter(({ stored }) => mayShrink(stored));
    for (const [index, frame] of (await packBlocks(tried.map(({ stored }) => stored))).entries()) {
      const change = tried[index]?.change;
      if (change !== undefined && frame.length <= blockBytes - pieceBytes)
        whole.set(change, { ...change, entry: frameEntry(0, frame.length), stored: frame });
    }
    return changes.map((change) => whole.get(change) ?? change);
  }

  /** Beyond its old size, the image read as zeros. It must go on hiding what a larger one below it has there. */
  async #grow(size: number): Promise<void> {
    const image = this.#image;
    const before = image.header.size;
    await image.makeRoomFor(size);
    if (before % blockBytes !== 0) {
      const block = Math.floor(before / blockBytes);
      const stored = Buffer.concat([await this.#around.readBlock(block)], blockBytes);
      await this.put([{ block, entry: { ...noEntry, data: allSubclusters }, stored }]);
    }
    await this.#fill(blockCount(before), blockCount(Math.min(size, this.#around.sizeBelow)), zeroEntry);
    await image.setSize(size);
  }

  /** Gives the blocks from `first` up to `end` this entry, and commits. */
  async #fill(first: number, end: number, entry: Entry): Promise<void> {
    const image = this.#image;
    for (let table = Math.floor(first / entriesInTable); table * entriesInTable < end; table++) {
      if (image.openTables >= tablesInCommit) await image.commit();
      await image.openTable(table);
      const last = Math.min(end, (table + 1) * entriesInTable);
      for (let block = Math.max(first, table * entriesInTable); block < last; block++)
        image.set(block, entry);
    }
    await image.commit();
  }
}
