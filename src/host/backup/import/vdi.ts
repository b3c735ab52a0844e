import { cannotBeRead, type SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import type { SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { mappedDisk, senselessSizes } from './blockMap.ts';

/* VirtualBox's own format. It is described in src/VBox/Storage/VDICore.h of VirtualBox. */

const types = { growing: 1, fixed: 2 };
/** This entry of the table, and the one above it, stand for zeros. */
const discarded = 0xffff_fffe;

const cloneIt =
  'Make one file of it with "VBoxManage clonemedium disk FILE whole.vdi" where the VM is, and import that.';

/** Reads only this file. Rejects if the image needs another. */
export async function openVdi(file: SourceFile): Promise<SourceDisk> {
  const header = await file.read(0, 392);
  const number = (at: number): number => header.readUInt32LE(at);
  if (header.readUInt16LE(70) !== 1)
    throw cannotBeRead(file.name, 'It has a version of VDI that Minime does not know.', cloneIt);
  if (!Object.values(types).includes(number(76)))
    throw cannotBeRead(file.name, 'It is a snapshot, which holds only the changes to another disk.', cloneIt);
  const size = Number(header.readBigUInt64LE(368));
  const [data, blockBytes, extra, blocks] = [number(344), number(376), number(380), number(384)];
  if (blocks * blockBytes < size) throw senselessSizes(file);
  const table = file.part(file.name, number(340), blocks * 4);
  return mappedDisk(file, {
    size,
    blockBytes,
    readBlock: async (index, into, skipped) => {
      const entry = (await table.read(index * 4, 4)).readUInt32LE();
      if (entry >= discarded) return false;
      await file.readInto(into, data + entry * (extra + blockBytes) + extra + skipped);
      return true;
    },
  });
}
