import { isZero, pieceBytes, type Range, union } from '../../blocks.ts';
import { type Entry, entriesInTable, entryBytes, lengthOf, writeEntry } from '../entries.ts';
import {
  clusterBytes,
  clustersFor,
  encodeHeader,
  type Header,
  placeIn,
  sectorBytes,
  setPlace,
  tableCountOf,
} from '../layout.ts';
import { BadImage, type Qcow2File } from '../qcow2File.ts';
import { Space } from '../space.ts';
import type { LockedFile } from './lockedFile.ts';

/**
 * A qcow2 image whose tables are changed in place. Wherever a power cut falls, each block reads either as before or as after
 * a change: its data is flushed before its entry, an entry lies within one sector, and what an entry has given up is
 * reused only once that is flushed too. The reference counts are not kept up, which the header says until `finish`.
 */
export class EditedImage {
  readonly file: LockedFile;
  readonly space = new Space();
  readonly #image: Qcow2File;
  /** As in the file. */
  readonly header: Header;
  #first: Buffer;
  /** The tables that were asked for since the last commit, by their number. */
  readonly #tables = new Map<number, { bytes: Buffer; isChanged: boolean }>();
  /** What the entries in the file still name. */
  #givenUp: Range[] = [];

  constructor(file: LockedFile, image: Qcow2File) {
    this.file = file;
    this.#image = image;
    this.header = image.header;
    this.#first = image.first;
  }

  get tableCount(): number {
    return this.header.first.count;
  }

  get openTables(): number {
    return this.#tables.size;
  }

  hasTable(number: number): boolean {
    return this.#tables.has(number) || this.#placeOf(number) !== 0;
  }

  /** Finds out from all tables which space is in use. Changes nothing. */
  async scan(signal: AbortSignal): Promise<void> {
    const end = clustersFor((await this.file.handle.stat()).size) * clusterBytes;
    const use = (place: number, length: number): void => {
      if (place % sectorBytes !== 0) throw new BadImage(this.file.path, 'another program has compressed it');
      if (place + length > end) throw new BadImage(this.file.path, 'it has lost its end');
      if (!this.space.use(place, length))
        throw new BadImage(this.file.path, 'its tables use one place twice');
    };
    use(0, clusterBytes);
    use(this.header.first.place, clustersFor(this.#first.length) * clusterBytes);
    for (let number = 0; number < this.tableCount; number++) {
      if (!this.hasTable(number)) continue;
      signal.throwIfAborted();
      use(this.#placeOf(number), clusterBytes);
      const table = await this.#read(number);
      for (let index = 0; index < entriesInTable; index++) {
        const entry = this.#image.entryIn(table, number * entriesInTable + index);
        if (entry.place !== 0) use(entry.place, lengthOf(entry));
      }
    }
  }

  /** Comes before the first change. Frees the reference counts, and what a merge that was cut off has left. */
  async begin(hasFrames = false): Promise<void> {
    await this.#writeHeader({ isDirty: true, hasFrames: this.header.hasFrames || hasFrames });
    await this.#giveBack([{ start: 0, end: this.space.length }]);
  }

  /** Until the next commit, `entry` and `set` then work for the blocks of this table. */
  async openTable(number: number): Promise<void> {
    if (!this.#tables.has(number))
      this.#tables.set(number, { bytes: await this.#read(number), isChanged: false });
  }

  entry(block: number): Entry {
    return this.#image.entryIn(this.#tableOf(block).bytes, block);
  }

  /** The data of the new entry must be written before the next commit. */
  set(block: number, entry: Entry): void {
    const [before, table] = [this.entry(block), this.#tableOf(block)];
    if (before.place !== 0 && before.place !== entry.place)
      this.#givenUp.push({ start: before.place, end: before.place + lengthOf(before) });
    writeEntry(table.bytes, (block % entriesInTable) * entryBytes, entry);
    table.isChanged = true;
  }

  /** Puts all changes on stable storage, and gives back the space that they have freed. */
  async commit(): Promise<void> {
    const changed = [...this.#tables].filter(([, { isChanged }]) => isChanged);
    this.#tables.clear();
    if (changed.length === 0) return;
    const known: { place: number; bytes: Buffer }[] = [];
    for (const [number, { bytes }] of changed) {
      const [before, isEmpty] = [this.#placeOf(number), isZero(bytes)];
      const place = isEmpty ? 0 : before || this.space.takeCluster();
      setPlace(this.#first, 8 * number, place);
      if (before !== 0 && isEmpty) this.#givenUp.push({ start: before, end: before + clusterBytes });
      else if (before !== 0) known.push({ place, bytes });
      // Nothing leads to a new table yet.
      else if (!isEmpty) await this.file.update(place, bytes);
    }
    await this.#flushData();
    for (const { place, bytes } of known) await this.file.update(place, bytes);
    await this.file.update(this.header.first.place, this.#first);
    await this.file.handle.datasync();
    const givenUp = this.#givenUp.splice(0);
    for (const { start, end } of givenUp) this.space.release(start, end - start);
    // Frames share their clusters with others, but seldom a page.
    const pages = union(givenUp).map(({ start, end }) => ({
      start: Math.ceil(start / pieceBytes) * pieceBytes,
      end: end - (end % pieceBytes),
    }));
    await this.#giveBack(givenUp, pages);
  }

  /** Lets the tables cover a disk of this size. */
  async makeRoomFor(size: number): Promise<void> {
    const count = tableCountOf({ size, hasSubclusters: true });
    if (count <= this.tableCount) return;
    const [old, clusters] = [
      { place: this.header.first.place, clusters: clustersFor(this.#first.length) },
      clustersFor(8 * count),
    ];
    const place = clusters > old.clusters ? this.space.takeLast(clusters) : old.place;
    this.#first = Buffer.concat([this.#first], 8 * count);
    await this.file.update(place, this.#first);
    await this.#flushData();
    await this.#writeHeader({ first: { place, count } });
    if (place !== old.place) this.space.release(old.place, old.clusters * clusterBytes);
  }

  setSize(size: number): Promise<void> {
    return this.#writeHeader({ size });
  }

  /** After the last commit. `qemu-img check` then finds no fault. */
  async finish(size: number): Promise<void> {
    const { countList, parts } = this.space.takeForCounts();
    for (const { position, bytes } of parts) await this.file.update(position, bytes);
    await this.#flushData();
    await this.#writeHeader({ size, countList, isDirty: false });
  }

  /** The file may end with a cluster of which only some pieces were written. */
  async #flushData(): Promise<void> {
    const { handle } = this.file;
    if ((await handle.stat()).size < this.space.length) await handle.truncate(this.space.length);
    await handle.datasync();
  }

  async #writeHeader(changes: Partial<Header>): Promise<void> {
    await this.file.write([{ position: 0, bytes: encodeHeader(Object.assign(this.header, changes)) }]);
    await this.file.handle.datasync();
  }

  /** Frees the clusters that these bytes touch, unless something else is in them, and `more`. Shortens the file. */
  async #giveBack(ranges: readonly Range[], more: readonly Range[] = []): Promise<void> {
    const free: Range[] = [];
    const { length } = this.space;
    for (const { start, end } of ranges) {
      for (
        let cluster = Math.floor(start / clusterBytes);
        cluster * clusterBytes < Math.min(end, length);
        cluster++
      ) {
        if (!this.space.isFree(cluster)) continue;
        const last = free.at(-1);
        if (last?.end === cluster * clusterBytes) last.end += clusterBytes;
        else free.push({ start: cluster * clusterBytes, end: (cluster + 1) * clusterBytes });
      }
    }
    await this.file.free([...free, ...more]);
    if ((await this.file.handle.stat()).size > length) await this.file.handle.truncate(length);
  }

  #placeOf(number: number): number {
    const place = number < this.tableCount ? placeIn(this.#first, 8 * number) : 0;
    if (place % clusterBytes !== 0)
      throw new BadImage(this.file.path, 'it names a table in an impossible place');
    return place;
  }

  async #read(number: number): Promise<Buffer> {
    const [position, into] = [this.#placeOf(number), Buffer.alloc(clusterBytes)];
    if (position !== 0) await this.file.read([{ position, into }]);
    return into;
  }

  #tableOf(block: number): { bytes: Buffer; isChanged: boolean } {
    const table = this.#tables.get(Math.floor(block / entriesInTable));
    if (table === undefined) throw new Error(`the table of block ${block} is not open`);
    return table;
  }
}
