import { MiB } from '../../../../../util/units.ts';

/** The flash of an ARM machine. */
const mostBytes = 64 * MiB;
const offsetMask = 0x00ff_ffff_ffff_fe00n;
const compressedFlag = 1n << 62n;
const zeroFlag = 1n;

/**
 * The content of a small qcow2 image, in which Fedora keeps UEFI variables. Undefined if it is none, is cut off, or needs more
 * than its two tables to be read. It comes from a repository, and qemu-img would open the files that it names.
 */
export function rawOfQcow2(image: Buffer): Buffer | undefined {
  if (image.length < 104 || image.toString('latin1', 0, 4) !== 'QFI\xfb') return undefined;
  const [bits, size] = [image.readUInt32BE(20), Number(image.readBigUInt64BE(24))];
  const hasBacking = image.readBigUInt64BE(8) !== 0n;
  const isEncrypted = image.readUInt32BE(32) !== 0;
  const hasFeatures = image.readUInt32BE(4) > 2 && image.readBigUInt64BE(72) !== 0n;
  if (hasBacking || isEncrypted || hasFeatures || bits < 9 || bits > 21 || size > mostBytes) return undefined;
  const [cluster, perTable, raw] = [2 ** bits, 2 ** (bits - 3), Buffer.alloc(size)];
  const entryOf = (table: bigint | undefined, index: number): bigint | undefined => {
    if (table === undefined || table === 0n) return table;
    const at = Number(table & offsetMask) + 8 * index;
    return at + 8 > image.length ? undefined : image.readBigUInt64BE(at);
  };
  for (let index = 0; index * cluster < size; index++) {
    const entry = entryOf(entryOf(image.readBigUInt64BE(40), Math.floor(index / perTable)), index % perTable);
    if (entry === undefined || (entry & compressedFlag) !== 0n) return undefined;
    const from = Number(entry & offsetMask);
    if (from === 0 || (entry & zeroFlag) !== 0n) continue;
    const to = from + Math.min(cluster, size - index * cluster);
    if (to > image.length) return undefined;
    image.copy(raw, index * cluster, from, to);
  }
  return raw;
}
