import { randomBytes } from 'node:crypto';
import { existsSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { at } from '../host.ts';
import { Fault } from '../values.ts';
import { bracketed, datastoreOf, fileNotFound } from './datastores.ts';
import { beside, type Descriptor, newCid, readChain, spaced, writeDescriptor } from './descriptor.ts';
import { type Area, append, createDelta, Delta, type Extent, openFlat } from './extents.ts';
import { isWritten } from './locks.ts';

const piece = 2 ** 20;

/** A link with all its parents, open. */
export class Disk {
  readonly chain: [Descriptor, ...Descriptor[]];
  readonly size: number;
  readonly top: Extent;
  readonly #extents: Extent[] = [];

  constructor(path: string) {
    this.chain = readChain(path);
    this.size = this.chain[0].size;
    const missing = this.chain.find(({ extent }) => !existsSync(at(extent)));
    if (missing !== undefined) throw fileNotFound(bracketed(missing.extent));
    const [base = this.chain[0], ...deltas] = this.chain.toReversed();
    this.top = openFlat(base.extent);
    this.#extents.push(this.top);
    for (const { extent, size } of deltas) {
      this.top = new Delta(extent, size, this.top);
      this.#extents.push(this.top);
    }
  }

  /** Any bytes. */
  read(offset: number, length: number): Buffer {
    if (offset < 0 || offset + length > this.size)
      throw new RangeError('That is beyond the end of the disk.');
    const start = offset - (offset % 512);
    const sectors = Buffer.allocUnsafe(Math.ceil((offset + length - start) / 512) * 512);
    this.top.read(sectors, start);
    return sectors.subarray(offset - start, offset - start + length);
  }

  /** Any bytes. */
  write(offset: number, bytes: Buffer): void {
    const start = offset - (offset % 512);
    const length = Math.ceil((offset + bytes.length - start) / 512) * 512;
    if (start + length > this.size) throw new RangeError('That is beyond the end of the disk.');
    const sectors = length === bytes.length ? bytes : this.read(start, length);
    if (sectors !== bytes) bytes.copy(sectors, offset - start);
    this.top.write(sectors, start);
  }

  /** What any link holds. */
  written(): Area[] {
    const areas: Area[] = [];
    const all = this.#extents
      .flatMap((extent) => extent.areas())
      .sort((one, other) => one.start - other.start);
    for (const { start, length } of all)
      if (start < this.size) append(areas, start, Math.min(length, this.size - start));
    return areas;
  }

  /** As the host knows it: in the blocks of VMFS, and everything on NFS or if the disk is thick. */
  allocated(): Area[] {
    const isThin = this.chain.at(-1)?.ddb.thinProvisioned === '1';
    if (!isThin || datastoreOf(this.chain[0].path).type !== 'vmfs') return [{ start: 0, length: this.size }];
    const areas: Area[] = [];
    for (const { start, length } of this.written()) {
      const first = start - (start % piece);
      append(areas, first, Math.min(this.size, Math.ceil((start + length) / piece) * piece) - first);
    }
    return areas;
  }

  close(): void {
    for (const extent of this.#extents.splice(0)) extent.close();
  }
}

export function withDisk<T>(path: string, work: (disk: Disk) => T): T {
  const disk = new Disk(path);
  try {
    return work(disk);
  } finally {
    disk.close();
  }
}

export const inPieces = (areas: readonly Area[]): Area[] =>
  areas.flatMap(({ start, length }) =>
    Array.from({ length: Math.ceil(length / piece) }, (_, index) => ({
      start: start + index * piece,
      length: Math.min(piece, length - index * piece),
    })),
  );

export const fileLocked = (path: string): Fault =>
  new Fault('FileLocked', 'Failed to lock the file', { file: bracketed(path) });

const readers = new Set<Disk>();

/** For NFC and clones. Until it is closed, its links cannot be consolidated, nor their VM started. */
export function openForReading(path: string): { disk: Disk; close(): void } {
  if (readChain(path).some(({ extent }) => isWritten(extent))) throw fileLocked(path);
  const disk = new Disk(path);
  readers.add(disk);
  const close = (): void => {
    readers.delete(disk);
    disk.close();
  };
  return { disk, close };
}

export const isBeingRead = (path: string): boolean =>
  [...readers].some(({ chain }) => chain.some((link) => link.path === path));

export function createDisk(path: string, size: number, thin: boolean): Descriptor {
  const extent = beside(path, 'flat');
  if (existsSync(at(path)) || existsSync(at(extent))) {
    throw new Fault('FileAlreadyExists', 'The file already exists', { file: bracketed(path) });
  }
  writeFileSync(at(extent), '', { mode: 0o600 });
  truncateSync(at(extent), size);
  const ddb = {
    adapterType: 'lsilogic',
    'geometry.cylinders': String(Math.floor(size / 512 / 255 / 63)),
    'geometry.heads': '255',
    'geometry.sectors': '63',
    ...(thin ? { thinProvisioned: '1' } : {}),
    uuid: spaced(`6000c29${randomBytes(13).toString('hex')}`),
    virtualHWVersion: '14',
  };
  const link = { path, cid: 'fffffffe', parentCid: 'ffffffff', createType: 'vmfs', size, extent, ddb };
  const descriptor = { ...link, parent: undefined, tracking: undefined };
  writeDescriptor(descriptor);
  return descriptor;
}

/** A new link on top of `parent`, with the lowest free number. */
export function createChild(parent: Descriptor): Descriptor {
  const stem = parent.path.replace(/(-\d{6})?\.vmdk$/, '');
  const named = (number: number): string => `${stem}-${String(number).padStart(6, '0')}.vmdk`;
  let number = 1;
  while (existsSync(at(named(number)))) number++;
  const path = named(number);
  const extent = beside(path, datastoreOf(path).type === 'vmfs' ? 'sesparse' : 'delta');
  createDelta(extent, parent.size);
  const tracking = parent.tracking === undefined ? undefined : beside(path, 'ctk');
  const own = { path, extent, tracking, cid: newCid(), createType: 'vmfsSparse', ddb: {} };
  const child = { ...own, size: parent.size, parent: parent.path, parentCid: parent.cid };
  writeDescriptor(child);
  return child;
}

export function removeLink({ path, extent, tracking }: Descriptor): void {
  for (const file of [path, extent, tracking]) if (file !== undefined) rmSync(at(file), { force: true });
}
