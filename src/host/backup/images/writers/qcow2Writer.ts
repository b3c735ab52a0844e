import { allSucceed, oneAtATime } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { differentBytes, pieceBytes } from '../blocks.ts';
import type { Image } from '../image.ts';
import { isChanged, type Job, marks, piecesInBlock, spansOf } from '../jobs/job.ts';
import type { ImageWriter } from './imageWriter.ts';
import type { OutputFile } from './outputFile.ts';
import {
  closingParts,
  clusterBytes,
  firstFree,
  placeIn,
  type Qcow2Options,
  setPlace,
  tableEntryBytes,
} from './qcow2Layout.ts';

/** Jobs come nearly in order. */
const keptTables = 16;
/** In an entry with subclusters: a bit for each that reads as zeros, and for each that has data. A piece is two. */
const [zeroBits, dataBits] = [8, 12];

/**
 * Fills an empty file with a qcow2 image: clusters are appended as they come, and the tables follow. Without subclusters,
 * blocks can only be added, and not be read.
 */
export class Qcow2Writer implements ImageWriter {
  readonly size: number;
  readonly #file: OutputFile;
  readonly #options: Qcow2Options;
  readonly #entryBytes: number;
  readonly #openBacking: (() => Promise<Image>) | undefined;
  #backing: Promise<Image> | undefined;
  /** Second-level tables by their number: where they are in the file, and those in memory. */
  readonly #places = new Map<number, number>();
  readonly #tables = new Map<number, Buffer>();
  readonly #inTurn = oneAtATime();
  #end: number;
  #length = 0;

  constructor(file: OutputFile, options: Qcow2Options, openBacking?: () => Promise<Image>) {
    this.size = options.size;
    this.#file = file;
    this.#options = options;
    this.#end = firstFree(options);
    this.#entryBytes = tableEntryBytes(options);
    this.#openBacking = openBacking;
  }

  async put(job: Job): Promise<void> {
    const places = await this.#inTurn(() => this.#enter(job));
    await this.#file.write(job.data, spansOf(job, places));
  }

  /** `offset`: the beginning of a block. */
  async read(offset: number, length: number): Promise<Buffer> {
    const data = Buffer.alloc(length);
    this.#backing ??= this.#openBacking?.();
    const backing = await this.#backing;
    if (backing !== undefined && offset < backing.size)
      await backing.read(offset, Math.min(length, backing.size - offset), data);
    for (let at = 0; at < length; at += clusterBytes)
      await this.#overlay((offset + at) / clusterBytes, data.subarray(at, at + clusterBytes));
    return data;
  }

  flush(): Promise<void> {
    return this.#inTurn(async () => {
      const { length, parts } = closingParts(this.#options, this.#places, this.#end);
      await this.#file.resize(length);
      await allSucceed([
        ...[...this.#tables.keys()].map((number) => this.#putAway(number)),
        ...parts.map(({ position, bytes }) => this.#writeSparse(position, bytes)),
      ]);
      await this.#file.flush();
    });
  }

  async close(): Promise<void> {
    await this.#file.close();
    await (await this.#backing?.catch(() => undefined))?.close();
  }

  /** Notes a job in the tables. Resolves with the place of each block in the file. */
  async #enter(job: Job): Promise<number[]> {
    const places = job.blocks.map(() => 0);
    for (let index = 0; index < places.length; index++) {
      const mark = job.marks[index] ?? 0;
      if (!isChanged(mark)) continue;
      const { number, at } = this.#entryOf(job.blocks[index] ?? 0);
      const table = this.#tables.get(number) ?? (await this.#load(number));
      if ((mark & marks.pieces) !== 0 && placeIn(table, at) === 0) setPlace(table, at, this.#append());
      places[index] = placeIn(table, at);
      if (this.#options.hasSubclusters) markSubclusters(table, at, mark);
    }
    if (this.#end > this.#length) {
      // Writes that make a file longer wait for each other, and XFS would reserve space behind them.
      this.#length = this.#end + Math.min(this.#end, 256 * MiB);
      await this.#file.resize(this.#length);
    }
    return places;
  }

  /** Replaces the pieces of a block that this image has itself. */
  async #overlay(block: number, data: Buffer): Promise<void> {
    const { number, at } = this.#entryOf(block);
    if (!this.#places.has(number)) return;
    const table = await this.#inTurn(async () => this.#tables.get(number) ?? (await this.#load(number)));
    const [zeros, written] = [table.readInt32BE(at + zeroBits), table.readInt32BE(at + dataBits)];
    const own =
      written === 0 ? undefined : await this.#file.read(placeIn(table, at), Buffer.allocUnsafe(data.length));
    for (let piece = 0; piece * pieceBytes < data.length; piece++) {
      const [start, end] = [piece * pieceBytes, Math.min((piece + 1) * pieceBytes, data.length)];
      if (((zeros >> (2 * piece)) & 1) === 1) data.fill(0, start, end);
      if (((written >> (2 * piece)) & 1) === 1) own?.copy(data, start, start, end);
    }
  }

  #entryOf(block: number): { number: number; at: number } {
    const byte = block * this.#entryBytes;
    return { number: Math.floor(byte / clusterBytes), at: byte % clusterBytes };
  }

  #append(): number {
    this.#end += clusterBytes;
    return this.#end - clusterBytes;
  }

  async #load(number: number): Promise<Buffer> {
    const [oldest = 0] = this.#tables.keys();
    if (this.#tables.size === keptTables) await this.#putAway(oldest);
    const [table, place] = [Buffer.alloc(clusterBytes), this.#places.get(number)];
    if (place === undefined) this.#places.set(number, this.#append());
    else await this.#file.read(place, table);
    this.#tables.set(number, table);
    return table;
  }

  async #putAway(number: number): Promise<void> {
    const [table, place] = [this.#tables.get(number), this.#places.get(number)];
    if (table !== undefined && place !== undefined) await this.#writeSparse(place, table);
    this.#tables.delete(number);
  }

  /** Zeros stay holes. That also holds for a table that is written again, since no entry returns to zero. */
  #writeSparse(position: number, bytes: Buffer): Promise<void> {
    const used = differentBytes(Buffer.alloc(bytes.length), bytes);
    return this.#file.write(
      bytes,
      used.map(({ start, end }) => ({ at: start, length: end - start, position: position + start })),
    );
  }
}

function markSubclusters(table: Buffer, at: number, mark: number): void {
  let written = 0;
  for (let piece = 0; piece < piecesInBlock; piece++)
    if (((mark >> piece) & 1) === 1) written |= 3 << (2 * piece);
  const isCleared = (mark & marks.cleared) !== 0;
  table.writeInt32BE(isCleared ? -1 : table.readInt32BE(at + zeroBits) & ~written, at + zeroBits);
  table.writeInt32BE(isCleared ? 0 : table.readInt32BE(at + dataBits) | written, at + dataBits);
}
