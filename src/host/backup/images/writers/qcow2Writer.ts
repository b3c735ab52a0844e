import { allSucceed, oneAtATime } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { differentBytes } from '../blocks.ts';
import { free } from '../deadBuffers.ts';
import type { Image } from '../image.ts';
import { addSpan, bytesIn, isChanged, type Job, marks, type Span, spansOf } from '../jobs/job.ts';
import {
  type Entry,
  eachRun,
  frameEntry,
  lengthOf,
  noEntry,
  readEntry,
  subclustersOf,
  writeEntry,
  zeroEntry,
} from '../qcow2/entries.ts';
import {
  clusterBytes,
  clustersFor,
  encodeHeader,
  type Header,
  inSectors,
  placeIn,
  setPlace,
  tableCountOf,
  tableEntryBytes,
} from '../qcow2/layout.ts';
import { Space } from '../qcow2/space.ts';
import type { ImageWriter } from './imageWriter.ts';
import type { OutputFile } from './outputFile.ts';
import { readOwnBlock, withFrames } from './withFrames.ts';

/** Jobs come nearly in order. */
const keptTables = 16;

export interface Qcow2Options extends Pick<Header, 'size' | 'hasSubclusters' | 'backing'> {
  /** Stores a block as a frame of zstd if that is smaller than its changed pieces. Needs subclusters. */
  compresses: boolean;
}

/**
 * Fills an empty file with a qcow2 image: clusters are appended as they come, and the tables follow. Without subclusters,
 * blocks can only be added, and not be read.
 */
export class Qcow2Writer implements ImageWriter {
  readonly size: number;
  written = 0;
  readonly #file: OutputFile;
  readonly #options: Qcow2Options;
  readonly #entryBytes: number;
  readonly #openBacking: (() => Promise<Image>) | undefined;
  #backing: Promise<Image> | undefined;
  /** Second-level tables by their number: where they are in the file, and those in memory. */
  readonly #places = new Map<number, number>();
  readonly #tables = new Map<number, Buffer>();
  readonly #inTurn = oneAtATime();
  readonly #space = new Space();
  /** What blocks had before they were written again. It is not used for others, since a table needs zeros below it. */
  readonly #replaced: Entry[] = [];
  #hasFrames = false;
  #length = 0;

  constructor(file: OutputFile, options: Qcow2Options, openBacking?: () => Promise<Image>) {
    this.size = options.size;
    this.#file = file;
    this.#options = options;
    // The header and the first-level table. With that at the end, an overlay that was cut would read as its backing file.
    this.#space.takeLast(1 + clustersFor(8 * tableCountOf(options)));
    this.#entryBytes = tableEntryBytes(options);
    this.#openBacking = openBacking;
  }

  async put(given: Job): Promise<void> {
    const { job, frames } = this.#options.compresses
      ? await withFrames(given, { own: await this.#entriesOf(given), file: this.#file, ...this.#options })
      : { job: given, frames: new Map<number, Buffer>() };
    const places = await this.#inTurn(() => this.#enter(job, frames));
    const plain = { ...job, marks: job.marks.map((mark, index) => (frames.has(index) ? 0 : mark)) };
    const spans = spansOf(plain, places);
    this.written += bytesIn(spans);
    await allSucceed([this.#file.write(job.data, spans), this.#writeFrames(frames, places)]);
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
      for (const entry of this.#replaced.splice(0)) this.#space.release(entry.place, lengthOf(entry));
      // The counts have holes, in which nothing that was replaced may show.
      await this.#file.resize(this.#space.length);
      const { countList, parts } = this.#space.takeForCounts();
      await this.#file.resize(this.#space.length);
      const first = { place: clusterBytes, count: tableCountOf(this.#options) };
      const firstTable = Buffer.alloc(8 * first.count);
      for (const [number, place] of this.#places) setPlace(firstTable, 8 * number, place);
      const header = { ...this.#options, hasFrames: this.#hasFrames, isDirty: false, first, countList };
      for (const { position, bytes } of parts) await this.#writeSparse(position, bytes);
      await allSucceed([
        ...[...this.#tables.keys()].map((number) => this.#putAway(number)),
        this.#writeSparse(first.place, firstTable),
        this.#writeSparse(0, encodeHeader(header)),
      ]);
      await this.#file.flush();
    });
  }

  async close(): Promise<void> {
    await this.#file.close();
    await (await this.#backing?.catch(() => undefined))?.close();
  }

  /** Notes a job in the tables. Resolves with the place of each block in the file. */
  async #enter(job: Job, frames: ReadonlyMap<number, Buffer>): Promise<number[]> {
    const places = job.blocks.map(() => 0);
    const indices = [...places.keys()].filter((index) => isChanged(job.marks[index] ?? 0));
    // The frames come last, so that no cluster lies between them.
    for (const index of [...indices.filter((each) => !frames.has(each)), ...frames.keys()]) {
      const { number, at } = this.#placeInTables(job.blocks[index] ?? 0);
      const table = this.#tables.get(number) ?? (await this.#load(number));
      const mark = job.marks[index] ?? 0;
      if (this.#options.hasSubclusters) {
        const before = readEntry(table, at);
        const entry = this.#entryAfter(before, mark, frames.get(index));
        if (before.place !== 0 && before.place !== entry.place) this.#replaced.push(before);
        writeEntry(table, at, entry);
      } else if ((mark & marks.pieces) !== 0 && placeIn(table, at) === 0)
        setPlace(table, at, this.#space.takeCluster());
      places[index] = placeIn(table, at);
    }
    const end = this.#space.length;
    if (end > this.#length) {
      // Writes that make a file longer wait for each other, and XFS would reserve space behind them. Where files have no
      // holes, this takes room, so a small image gets little of it.
      this.#length = end + Math.min(inSectors(end / 8), 256 * MiB);
      await this.#file.resize(this.#length);
    }
    return places;
  }

  #entryAfter(before: Entry, mark: number, frame: Buffer | undefined): Entry {
    if (frame !== undefined) {
      this.#hasFrames = true;
      const length = inSectors(frame.length);
      return frameEntry(this.#space.takeForFrame(length), length);
    }
    if ((mark & marks.cleared) !== 0) return zeroEntry;
    const kept = before.frameBytes === 0 ? before : noEntry;
    const written = subclustersOf(mark);
    const place = kept.place || this.#space.takeCluster();
    return { place, frameBytes: 0, zeros: kept.zeros & ~written, data: kept.data | written };
  }

  async #writeFrames(frames: ReadonlyMap<number, Buffer>, places: readonly number[]): Promise<void> {
    if (frames.size === 0) return;
    const bytes = Buffer.alloc([...frames.values()].reduce((sum, { length }) => sum + inSectors(length), 0));
    const spans: Span[] = [];
    let at = 0;
    for (const [index, frame] of frames) {
      frame.copy(bytes, at);
      addSpan(spans, at, inSectors(frame.length), places[index] ?? 0);
      at += inSectors(frame.length);
    }
    this.written += bytes.length;
    await this.#file.write(bytes, spans);
    free(bytes);
  }

  /** What this image has itself of these blocks. */
  #entriesOf({ blocks }: Pick<Job, 'blocks'>): Promise<Entry[]> {
    return this.#inTurn(async () => {
      const entries: Entry[] = [];
      for (const block of blocks) {
        const { number, at } = this.#placeInTables(block);
        if (!this.#places.has(number)) entries.push(noEntry);
        else entries.push(readEntry(this.#tables.get(number) ?? (await this.#load(number)), at));
      }
      return entries;
    });
  }

  /** Replaces the pieces of a block that this image has itself. */
  async #overlay(block: number, data: Buffer): Promise<void> {
    const [entry = noEntry] = await this.#entriesOf({ blocks: [block] });
    const within = (end: number): number => Math.min(end, data.length);
    eachRun(entry.zeros, (start, end) => data.fill(0, within(start), within(end)));
    if (entry.data === 0) return;
    const own = await readOwnBlock(this.#file, entry);
    eachRun(entry.data, (start, end) => own.copy(data, start, start, end));
  }

  #placeInTables(block: number): { number: number; at: number } {
    const byte = block * this.#entryBytes;
    return { number: Math.floor(byte / clusterBytes), at: byte % clusterBytes };
  }

  async #load(number: number): Promise<Buffer> {
    const [oldest = 0] = this.#tables.keys();
    if (this.#tables.size === keptTables) await this.#putAway(oldest);
    const [table, place] = [Buffer.alloc(clusterBytes), this.#places.get(number)];
    if (place === undefined) this.#places.set(number, this.#space.takeCluster());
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
