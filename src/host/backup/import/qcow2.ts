import { promisify } from 'node:util';
import { inflateRaw } from 'node:zlib';
import { cannotBeRead, type SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { damagedFile, type SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';

/*
 * As with VMDK, QEMU never gets the file: it would open what the header names, and take a missing end for zeros.
 * The format is in docs/interop/qcow2 of QEMU.
 */

export const convertIt =
  'If you trust the package, convert the disk with "qemu-img convert -O qcow2", and name the result in the .ovf.';

const features = { dirty: 1, corrupt: 2, dataFile: 4, zstd: 8, subclusters: 16 };
const flags = { zeros: 1n, compressed: 1n << 62n };
const placeIn = (entry: bigint): number => Number(entry & 0x00ff_ffff_ffff_fe00n);

function obstacleIn(header: Buffer): string | undefined {
  const version = header.readUInt32BE(4);
  const used = version === 3 ? Number(header.readBigUInt64BE(72)) : 0;
  if (version !== 2 && version !== 3) return `has the version ${version}`;
  if (header.readBigUInt64BE(8) !== 0n) return 'builds on a backing file';
  if (header.readUInt32BE(32) !== 0) return 'is encrypted';
  if (used & features.dataFile) return 'takes its data from another file';
  if (used & features.corrupt) return 'QEMU has marked as corrupt';
  if (used & features.zstd) return 'is compressed with zstd';
  if (used & features.subclusters) return 'has subclusters';
  return used > features.dirty ? 'has features that Minime does not know' : undefined;
}

/** Reads only this file. Rejects if the image needs another. */
export async function openQcow2(file: SourceFile): Promise<SourceDisk> {
  const header = await file.read(0, 104);
  const obstacle = obstacleIn(header);
  if (obstacle !== undefined)
    throw cannotBeRead(file.name, `It is a qcow2 image that ${obstacle}.`, convertIt);
  const bits = header.readUInt32BE(20);
  const size = Number(header.readBigUInt64BE(24));
  const clusterBytes = 2 ** bits;
  const perTable = clusterBytes / 8;
  const tables = Math.ceil(size / clusterBytes / perTable);
  // QEMU allows no more tables either.
  if (bits < 9 || bits > 21 || size > 2 ** 46 || tables > Math.min(header.readUInt32BE(36), 2 ** 22))
    throw damagedFile(file.name, 'The sizes in its header make no sense.');
  const directory = file.part(file.name, Number(header.readBigUInt64BE(40)), tables * 8);
  let last: { index: number; entry: Promise<Buffer> } | undefined;

  async function tableAt(index: number): Promise<number> {
    if (last?.index !== index) last = { index, entry: directory.read(index * 8, 8) };
    return placeIn((await last.entry).readBigUInt64BE());
  }

  async function inflated(entry: bigint): Promise<Buffer> {
    const placeBits = 70 - bits;
    const place = Number(BigInt.asUintN(placeBits, entry));
    const sectors = Number(BigInt.asUintN(62, entry) >> BigInt(placeBits)) + 1;
    file.mustHave(place, 1);
    const packed = await file.read(place, Math.min(sectors * 512 - (place % 512), file.size - place));
    const options = { maxOutputLength: clusterBytes, chunkSize: clusterBytes };
    const cluster = await promisify(inflateRaw)(packed, options).catch(() => undefined);
    if (cluster?.length === clusterBytes) return cluster;
    throw damagedFile(file.name, `Its data at byte ${place} cannot be unpacked.`);
  }

  async function readCluster(entry: bigint, into: Buffer, skipped: number): Promise<boolean> {
    if (entry & flags.compressed) (await inflated(entry)).copy(into, 0, skipped);
    else if (entry & flags.zeros || placeIn(entry) === 0) return false;
    else await file.readInto(into, placeIn(entry) + skipped);
    return true;
  }

  const overlay: SourceDisk['overlay'] = async (into, offset) => {
    const end = Math.min(size, offset + into.length);
    let hasData = false;
    for (let first = Math.floor(offset / clusterBytes); Math.max(first * clusterBytes, offset) < end; ) {
      const count = Math.min(perTable - (first % perTable), Math.ceil(end / clusterBytes) - first);
      const table = await tableAt(Math.floor(first / perTable));
      const entries =
        table === 0 ? Buffer.alloc(0) : await file.read(table + (first % perTable) * 8, count * 8);
      for (let index = 0; index < entries.length / 8; index++) {
        const start = (first + index) * clusterBytes;
        const from = Math.max(start, offset);
        const part = into.subarray(from - offset, Math.min(start + clusterBytes, end) - offset);
        hasData = (await readCluster(entries.readBigUInt64BE(index * 8), part, from - start)) || hasData;
      }
      first += count;
    }
    return hasData;
  };
  return { size: Math.ceil(size / 512) * 512, snapshots: header.readUInt32BE(60), overlay };
}
