import type { OvfDisk } from '../../../vmware/ovf/storage.ts';
import { cannotBeRead, type SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import type { SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { convertIt } from './qcow2.ts';

const headBytes = 4096;

export const headOf = (file: SourceFile): Promise<Buffer> => file.read(0, Math.min(headBytes, file.size));

const marks = [
  ['VMDK', 0, 'KDMV'],
  ['qcow2', 0, 'QFI\xfb'],
  ['QED', 0, 'QED\0'],
  ['VHD', 0, 'conectix'],
  ['VHDX', 0, 'vhdxfile'],
  ['VDI', 64, '\x7f\x10\xda\xbe'],
  ['Parallels', 0, 'WithoutFreeSpace'],
  ['Parallels', 0, 'WithouFreSpacExt'],
  ['VMA', 0, 'VMA\0'],
  ['tar', 257, 'ustar'],
  ['gzip', 0, '\x1f\x8b\x08'],
  ['bzip2', 4, '1AY&SY'],
  ['xz', 0, '\xfd7zXZ'],
  ['zstd', 0, '\x28\xb5\x2f\xfd'],
  ['lzop', 0, '\x89LZO'],
  ['zip', 0, 'PK\x03\x04'],
  ['7z', 0, '7z\xbc\xaf'],
] as const;

export type Mark = (typeof marks)[number][0];

const diskFormats = ['VMDK', 'qcow2', 'VHD', 'VHDX', 'VDI', 'raw'] as const;
export type DiskFormat = (typeof diskFormats)[number];

export const isDiskFormat = (format: string | undefined): format is DiskFormat =>
  diskFormats.some((one) => one === format);

/** Without its zeros, since an editor may have saved it as UTF-16. */
export const isDescriptor = (head: Buffer): boolean =>
  /createType|Disk DescriptorFile/i.test(head.toString('latin1', 0, headBytes).replaceAll('\0', ''));

export const hasBootSector = (head: Buffer): boolean => head.toString('hex', 510, 512) === '55aa';

/** The format that the first bytes of a file show. */
export const markIn = (head: Buffer): Mark | undefined =>
  marks.find(([, at, mark]) => head.toString('latin1', at, at + mark.length) === mark)?.[0];

/** oVirt refers to an article about the byte. */
const isCalledRaw = ({ format, file = '' }: OvfDisk): boolean =>
  /\braw|wiki\/Byte$/i.test(format) || (!/qcow/i.test(format) && /\.(?:raw|img)(?:\.gz)?$/i.test(file));

/** A guest may write any mark to the start of its disk, so marks do not count in a raw file of the disk's size. */
export const isSurelyRaw = (disk: OvfDisk, size: number): boolean =>
  isCalledRaw(disk) && size === disk.capacity;

/** By the first bytes, since packages often declare a wrong format. Throws `unsupported`, with the name of any other. */
export function formatOf(disk: OvfDisk, head: Buffer): DiskFormat {
  const { file = '', format } = disk;
  // A VHD of fixed size has its mark at the end.
  const mark = markIn(head) ?? (/\.vhd(?:\.gz)?$/i.test(file) ? 'VHD' : undefined);
  if (isDiskFormat(mark)) return mark;
  if (mark !== undefined) {
    const remedy = ['QED', 'Parallels'].includes(mark)
      ? convertIt
      : 'Unpack it, and name the result in the .ovf.';
    throw cannotBeRead(file, `Its format is ${mark}. Minime reads ${diskFormats.join(', ')}.`, remedy);
  }
  if (isDescriptor(head)) return 'VMDK';
  if (isCalledRaw(disk) || (hasBootSector(head) && !/vmdk|qcow/i.test(format))) return 'raw';
  throw cannotBeRead(
    file,
    'It begins like no disk image that Minime knows.',
    'Copy or export the VM again. If it is a raw disk, give it ovf:format="raw" in the .ovf.',
  );
}

export const openRaw = (file: SourceFile): SourceDisk => ({
  size: Math.ceil(file.size / 512) * 512,
  snapshots: 0,
  overlay: async (into, offset) => {
    if (offset >= file.size) return false;
    await file.readInto(into.subarray(0, file.size - offset), offset);
    return true;
  },
});
