import { execFileSync } from 'node:child_process';
import { closeSync, fstatSync, openSync, readSync, writeFileSync, writeSync } from 'node:fs';
import { at } from '../host.ts';
import { sector } from './descriptor.ts';

export interface Area {
  start: number;
  length: number;
}

/** The file with the data of one link. Offsets and lengths are whole sectors. */
export interface Extent {
  read(into: Buffer, offset: number): void;
  write(bytes: Buffer, offset: number): void;
  /** What this link itself holds, ascending. */
  areas(): Area[];
  close(): void;
}

/** Adds to ascending areas, and joins what touches. */
export function append(areas: Area[], start: number, length: number): void {
  const last = areas.at(-1);
  if (last === undefined || last.start + last.length < start) areas.push({ start, length });
  else last.length = Math.max(last.length, start + length - last.start);
}

export function openFlat(path: string): Extent {
  const fd = openSync(at(path), 'r+');
  return {
    read: (into, offset) => void into.fill(0, readSync(fd, into, 0, into.length, offset)),
    write: (bytes, offset) => void writeSync(fd, bytes, 0, bytes.length, offset),
    areas: () => {
      const options = { argv0: 'extents', encoding: 'utf8', maxBuffer: 2 ** 28 } as const;
      const lines = execFileSync(at('/etc/vmware/relay'), [at(path)], options).matchAll(/(\d+) (\d+)/g);
      return [...lines].map(([, start, length]) => ({ start: Number(start), length: Number(length) }));
    },
    close: () => closeSync(fd),
  };
}

// A delta has the format vmfsSparse: a header, a directory of tables, and in these the place of each sector.
const perTable = 4096;
const directorySector = 4;
const freeSectorField = 28;

export function createDelta(path: string, size: number): void {
  const tables = Math.ceil(size / sector / perTable);
  const used = directorySector + Math.ceil((tables * 4) / sector);
  const file = Buffer.alloc(used * sector);
  file.write('COWD');
  const header = [1, 3, size / sector, 1, directorySector, tables, used];
  for (const [index, value] of header.entries()) file.writeUInt32LE(value, 4 + 4 * index);
  writeFileSync(at(path), file, { mode: 0o600, flag: 'wx' });
}

export class Delta implements Extent {
  readonly #fd: number;
  readonly #parent: Extent;
  readonly #directory: Uint32Array;
  readonly #tables = new Map<number, Uint32Array>();
  #free: number;

  constructor(path: string, size: number, parent: Extent) {
    this.#fd = openSync(at(path), 'r+');
    this.#parent = parent;
    this.#directory = this.#numbers(Math.ceil(size / sector / perTable), directorySector);
    this.#free = Math.ceil(fstatSync(this.#fd).size / sector);
  }

  read(into: Buffer, offset: number): void {
    this.#runs(offset, into.length, (place, from, length) => {
      if (place === 0) this.#parent.read(into.subarray(from, from + length), offset + from);
      else readSync(this.#fd, into, from, length, place * sector);
    });
  }

  /** Data before the numbers that lead to it, since the power may be cut. */
  write(bytes: Buffer, offset: number): void {
    this.#runs(offset, bytes.length, (place, from, length) => {
      if (place !== 0) {
        writeSync(this.#fd, bytes, from, length, place * sector);
        return;
      }
      const first = (offset + from) / sector;
      const index = Math.floor(first / perTable);
      const entry = first % perTable;
      const table = this.#table(index) ?? this.#addTable(index);
      const start = this.#add(bytes.subarray(from, from + length));
      for (let count = 0; count < length / sector; count++) table[entry + count] = start + count;
      const tableAt = (this.#directory[index] ?? 0) * sector;
      writeSync(this.#fd, table, entry * 4, (length / sector) * 4, tableAt + entry * 4);
    });
  }

  areas(): Area[] {
    const areas: Area[] = [];
    for (const index of this.#directory.keys()) {
      this.#table(index)?.forEach((place, entry) => {
        if (place !== 0) append(areas, (index * perTable + entry) * sector, sector);
      });
    }
    return areas;
  }

  close(): void {
    closeSync(this.#fd);
  }

  /** Visits runs of sectors that lie in a row in this file, or, with place 0, are not in it. */
  #runs(offset: number, length: number, visit: (place: number, from: number, length: number) => void): void {
    for (let from = 0; from < length;) {
      const first = (offset + from) / sector;
      const table = this.#table(Math.floor(first / perTable));
      const entry = first % perTable;
      const most = Math.min(perTable - entry, (length - from) / sector);
      const place = table?.[entry] ?? 0;
      let count = table === undefined ? most : 1;
      while (count < most && table?.[entry + count] === (place === 0 ? 0 : place + count)) count++;
      visit(place, from, count * sector);
      from += count * sector;
    }
  }

  #table(index: number): Uint32Array | undefined {
    const place = this.#directory[index] ?? 0;
    if (place !== 0 && !this.#tables.has(index)) this.#tables.set(index, this.#numbers(perTable, place));
    return this.#tables.get(index);
  }

  #addTable(index: number): Uint32Array {
    const table = new Uint32Array(perTable);
    this.#tables.set(index, table);
    this.#directory[index] = this.#add(Buffer.from(table.buffer));
    writeSync(this.#fd, this.#directory, index * 4, 4, directorySector * sector + index * 4);
    return table;
  }

  #add(bytes: Buffer): number {
    const start = this.#free;
    writeSync(this.#fd, bytes, 0, bytes.length, start * sector);
    this.#free += bytes.length / sector;
    writeSync(this.#fd, Uint32Array.of(this.#free), 0, 4, freeSectorField);
    return start;
  }

  #numbers(count: number, place: number): Uint32Array {
    const numbers = new Uint32Array(count);
    readSync(this.#fd, numbers, 0, count * 4, place * sector);
    return numbers;
  }
}
