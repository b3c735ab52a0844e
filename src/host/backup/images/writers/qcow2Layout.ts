// The parts of a qcow2 image of version 3. Source: docs/interop/qcow2.txt of QEMU.
import type { ImageFormat } from '../image.ts';

const clusterBits = 16;
/** As large as a block. */
export const clusterBytes = 2 ** clusterBits;
/** In an entry of a table: its cluster has one user. */
const copiedFlag = 0x8000_0000;
const subclusterFeature = 16;
const backingFormatExtension = 0xe279_2aca;
const countsInCluster = clusterBytes / 2;

export interface Qcow2Options {
  size: number;
  /** With them, a write of 4 KiB into an overlay takes 4 KiB of space, otherwise 64 KiB. */
  hasSubclusters: boolean;
  /** As the header names it. Needs subclusters. */
  backing?: { name: string; format: ImageFormat } | undefined;
}

function setNumber(bytes: Buffer, at: number, value: number, flags = 0): void {
  bytes.writeUInt32BE(flags + Math.floor(value / 2 ** 32), at);
  bytes.writeUInt32BE(value % 2 ** 32, at + 4);
}

export const setPlace = (table: Buffer, at: number, place: number): void =>
  setNumber(table, at, place, copiedFlag);
/** 0 if the entry has no cluster. */
export const placeIn = (table: Buffer, at: number): number =>
  (table.readUInt32BE(at) & 0x1f_ffff) * 2 ** 32 + table.readUInt32BE(at + 4);

export const tableEntryBytes = ({ hasSubclusters }: Qcow2Options): number => (hasSubclusters ? 16 : 8);
const clustersFor = (bytes: number): number => Math.ceil(bytes / clusterBytes);

const tableCountOf = (options: Qcow2Options): number =>
  clustersFor(clustersFor(options.size) * tableEntryBytes(options));

/** After the header and the first-level table. With that at the end, an overlay that was cut would read as its backing file. */
export const firstFree = (options: Qcow2Options): number =>
  (1 + clustersFor(8 * tableCountOf(options))) * clusterBytes;

/** True if the file ends before the list of its reference counts, which is the last cluster of an image that Minime wrote. */
export const isCut = (header: Buffer, fileBytes: number): boolean =>
  placeIn(header, 48) + clusterBytes > fileBytes;

/**
 * What completes an image whose clusters are all in use up to the byte `end`: the first-level table, the reference counts
 * and the header. `tables`: the places of the second-level tables, by their number.
 */
export function closingParts(
  options: Qcow2Options,
  tables: ReadonlyMap<number, number>,
  end: number,
): { length: number; parts: { position: number; bytes: Buffer }[] } {
  const tableCount = tableCountOf(options);
  const first = Buffer.alloc(8 * tableCount);
  for (const [number, place] of tables) setPlace(first, 8 * number, place);
  // The counts also count their own clusters, and those of their list.
  let counters = 1;
  const total = (): number => end / clusterBytes + clustersFor(8 * counters) + counters;
  while (counters * countsInCluster < total()) counters++;
  const [list, listAt] = [Buffer.alloc(8 * counters), end + counters * clusterBytes];
  const ones = Buffer.alloc(clusterBytes, Buffer.from([0, 1]));
  const counts = Array.from({ length: counters }, (_, index) => ({
    position: end + index * clusterBytes,
    bytes: ones.subarray(0, 2 * (total() - index * countsInCluster)),
  }));
  for (const [index, { position }] of counts.entries()) setNumber(list, 8 * index, position);
  const header = headerOf(options);
  header.writeUInt32BE(tableCount, 36);
  setNumber(header, 40, clusterBytes);
  setNumber(header, 48, listAt);
  header.writeUInt32BE(clustersFor(list.length), 56);
  return {
    length: total() * clusterBytes,
    parts: [
      { position: clusterBytes, bytes: first },
      { position: listAt, bytes: list },
      ...counts,
      { position: 0, bytes: header },
    ],
  };
}

function headerOf({ size, hasSubclusters, backing }: Qcow2Options): Buffer {
  const [version, countBits, headerBytes, nameAt] = [3, 16, 104, 128];
  const header = Buffer.alloc(4096);
  header.write('QFI\xfb', 'latin1');
  header.writeUInt32BE(version, 4);
  header.writeUInt32BE(clusterBits, 20);
  setNumber(header, 24, Math.ceil(size / 512) * 512);
  header.writeUInt32BE(hasSubclusters ? subclusterFeature : 0, 76);
  header.writeUInt32BE(Math.log2(countBits), 96);
  header.writeUInt32BE(headerBytes, 100);
  if (backing !== undefined) {
    header.writeUInt32BE(backingFormatExtension, headerBytes);
    header.writeUInt32BE(header.write(backing.format, headerBytes + 8), headerBytes + 4);
    setNumber(header, 8, nameAt);
    header.writeUInt32BE(header.write(backing.name, nameAt), 16);
  }
  return header;
}
