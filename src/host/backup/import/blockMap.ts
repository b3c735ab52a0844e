import type { SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { damagedFile, type SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';

/** An image that stores its disk in blocks of one size, with a table of their places. */
interface BlockMap {
  /** Bytes of the disk. */
  size: number;
  blockBytes: number;
  /** Fills `into` from the block, of which it leaves out the first `skipped` bytes. False for zeros. */
  readBlock: (index: number, into: Buffer, skipped: number) => Promise<boolean>;
}

/** A header must not make an import walk through more blocks than a real disk has. */
const mostBlocks = 2 ** 26;

export const senselessSizes = (file: SourceFile): Error =>
  damagedFile(file.name, 'The sizes in its header make no sense.');

export function mappedDisk(file: SourceFile, { size, blockBytes, readBlock }: BlockMap): SourceDisk {
  const isBlockSize = blockBytes >= 4096 && blockBytes <= 2 ** 28 && Number.isInteger(Math.log2(blockBytes));
  if (!isBlockSize || size > 2 ** 46 || size / blockBytes > mostBlocks) throw senselessSizes(file);
  const overlay: SourceDisk['overlay'] = async (into, offset) => {
    const end = Math.min(size, offset + into.length);
    let hasData = false;
    for (let at = offset; at < end;) {
      const index = Math.floor(at / blockBytes);
      const next = Math.min((index + 1) * blockBytes, end);
      hasData =
        (await readBlock(index, into.subarray(at - offset, next - offset), at % blockBytes)) || hasData;
      at = next;
    }
    return hasData;
  };
  return { size: Math.ceil(size / 512) * 512, snapshots: 0, overlay };
}
