// The header and the tables of a qcow2 image of version 3. Source: docs/interop/qcow2.txt of QEMU.
import type { ImageFormat } from '../image.ts';

const clusterBits = 16;
/** As large as a block. */
export const clusterBytes = 2 ** clusterBits;
export const sectorBytes = 512;
/** In an entry of a table: its cluster has one user. */
const copiedFlag = 0x8000_0000;
const features = { dirty: 1, zstd: 8, subclusters: 16 } as const;
const backingFormatExtension = 0xe279_2aca;
/** The whole header must fit into one sector, which a disk writes completely or not at all. */
const longestName = 360;
/** QEMU opens no image with larger tables. */
const most = { firstTableBytes: 32 * 2 ** 20, countListClusters: 128 };

export interface Header {
  size: number;
  /** With them, a write of 4 KiB into an overlay takes 4 KiB of space, otherwise 64 KiB. */
  hasSubclusters: boolean;
  /** As the header names it. Needs subclusters. */
  backing?: { name: string; format: ImageFormat } | undefined;
  /** Clusters may be frames of zstd. */
  hasFrames: boolean;
  /** The reference counts are out of date. QEMU needs them only for writing, and then counts anew. */
  isDirty: boolean;
  /** The first-level table: its place, and how many second-level tables it can name. */
  first: { place: number; count: number };
  /** The list of the clusters that hold the reference counts. */
  countList: { place: number; clusters: number };
}

export function setNumber(bytes: Buffer, at: number, value: number, flags = 0): void {
  bytes.writeUInt32BE(flags + Math.floor(value / 2 ** 32), at);
  bytes.writeUInt32BE(value % 2 ** 32, at + 4);
}

export const setPlace = (table: Buffer, at: number, place: number): void =>
  setNumber(table, at, place, place === 0 ? 0 : copiedFlag);
/** 0 if the entry has no cluster. */
export const placeIn = (table: Buffer, at: number): number =>
  (table.readUInt32BE(at) & 0x1f_ffff) * 2 ** 32 + table.readUInt32BE(at + 4);

type Shape = Pick<Header, 'size' | 'hasSubclusters'>;

export const tableEntryBytes = ({ hasSubclusters }: Shape): number => (hasSubclusters ? 16 : 8);
export const clustersFor = (bytes: number): number => Math.ceil(bytes / clusterBytes);
export const inSectors = (bytes: number): number => Math.ceil(bytes / sectorBytes) * sectorBytes;

/** How many second-level tables cover the disk. */
export const tableCountOf = (shape: Shape): number =>
  clustersFor(clustersFor(shape.size) * tableEntryBytes(shape));

/** True if the file ends before the list of its reference counts, which is the last cluster of an image that Minime wrote. */
export const isCut = (header: Buffer, fileBytes: number): boolean =>
  (header.readUInt32BE(76) & features.dirty) === 0 && placeIn(header, 48) + clusterBytes > fileBytes;

/** One sector. */
export function encodeHeader(given: Header): Buffer {
  const { size, hasSubclusters, backing, hasFrames, isDirty, first, countList } = given;
  const [version, countBits, headerBytes] = [3, 16, hasFrames ? 112 : 104];
  const header = Buffer.alloc(sectorBytes);
  header.write('QFI\xfb', 'latin1');
  header.writeUInt32BE(version, 4);
  header.writeUInt32BE(clusterBits, 20);
  setNumber(header, 24, inSectors(size));
  header.writeUInt32BE(first.count, 36);
  setNumber(header, 40, first.place);
  setNumber(header, 48, countList.place);
  header.writeUInt32BE(countList.clusters, 56);
  header.writeUInt32BE(
    (isDirty ? features.dirty : 0) +
      (hasFrames ? features.zstd : 0) +
      (hasSubclusters ? features.subclusters : 0),
    76,
  );
  header.writeUInt32BE(Math.log2(countBits), 96);
  header.writeUInt32BE(headerBytes, 100);
  if (hasFrames) header[104] = 1;
  if (backing !== undefined) {
    // After this extension, and the empty one that ends their list.
    const nameAt = headerBytes + 24;
    header.writeUInt32BE(backingFormatExtension, headerBytes);
    header.writeUInt32BE(header.write(backing.format, headerBytes + 8), headerBytes + 4);
    setNumber(header, 8, nameAt);
    header.writeUInt32BE(header.write(backing.name, nameAt), 16);
  }
  return header;
}

/**
 * Reads the first 4 KiB of an image. Undefined unless it is of the kind that every release has written to repositories,
 * and that QEMU would open: with subclusters, and without encryption, snapshots, bitmaps or an unknown feature.
 */
export function decodeHeader(bytes: Buffer): Header | undefined {
  const word = (at: number): number => bytes.readUInt32BE(at);
  const long = (at: number): number => word(at) * 2 ** 32 + word(at + 4);
  const [flags, headerBytes] = [long(72), word(100)];
  const hasFrames = (flags & features.zstd) !== 0;
  const shape = { size: long(24), hasSubclusters: true };
  const first = { place: long(40), count: word(36) };
  const countList = { place: long(48), clusters: word(56) };
  const isPlace = (place: number): boolean => place > 0 && place < 2 ** 53 && place % clusterBytes === 0;
  const isUsual =
    bytes.toString('latin1', 0, 4) === 'QFI\xfb' &&
    word(4) === 3 &&
    word(20) === clusterBits &&
    flags - (flags & (features.dirty | features.zstd)) === features.subclusters &&
    [word(32), word(60), long(88)].every((unused) => unused === 0) &&
    word(96) <= 6 &&
    (headerBytes === 104 ? !hasFrames : headerBytes === 112 && bytes[104] === Number(hasFrames));
  const fits =
    [first.place, countList.place].every(isPlace) &&
    first.count >= tableCountOf(shape) &&
    8 * first.count <= most.firstTableBytes &&
    countList.clusters > 0 &&
    countList.clusters <= most.countListClusters;
  if (!isUsual || !fits) return undefined;
  const header = { ...shape, hasFrames, isDirty: (flags & features.dirty) !== 0, first, countList };
  const [nameAt, nameBytes] = [long(8), word(16)];
  if (nameAt === 0) return header;
  // Both QEMU and Minime write this extension first.
  const format = bytes.toString(
    'latin1',
    headerBytes + 8,
    headerBytes + 8 + Math.min(8, word(headerBytes + 4)),
  );
  if (word(headerBytes) !== backingFormatExtension || (format !== 'raw' && format !== 'qcow2'))
    return undefined;
  if (nameBytes > longestName || nameAt + nameBytes > bytes.length) return undefined;
  return { ...header, backing: { name: bytes.toString('utf8', nameAt, nameAt + nameBytes), format } };
}
