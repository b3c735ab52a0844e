import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { damagedFile, type SourceFile } from './sourceFile.ts';

export const sector = 512;

/** Where a grain is in the file, in bytes. Undefined if this link of the chain has not written it. */
export type GrainPlace = number | 'zeros' | undefined;

/** VMware's three sparse formats all have a directory of tables, whose entries say where the grains are. In bytes. */
export interface SparseLayout {
  capacity: number;
  grainBytes: number;
  grainsPerTable: number;
  entryBytes: 4 | 8;
  directory: number;
  isCompressed: boolean;
  /** Undefined if there is no such table. */
  tableAt(entry: Buffer): number | undefined;
  grainAt(entry: Buffer): GrainPlace;
}

const sectorsAt = (header: Buffer, at: number): number => Number(header.readBigUInt64LE(at)) * sector;

const bySector: Pick<SparseLayout, 'entryBytes' | 'tableAt' | 'grainAt'> = {
  entryBytes: 4,
  tableAt: (entry) => entry.readUInt32LE() * sector || undefined,
  grainAt: (entry) => (entry.readUInt32LE() === 1 ? 'zeros' : entry.readUInt32LE() * sector || undefined),
};

const isHosted = (header: Buffer): boolean => header.toString('latin1', 0, 4) === 'KDMV';

/** Of Workstation, and of exports. */
async function hosted(file: SourceFile, first: Buffer): Promise<SparseLayout> {
  // A stream knows where its directory is only at its end.
  const header = first.readBigInt64LE(56) === -1n ? await file.read(file.size - 2 * sector, sector) : first;
  if (!isHosted(header)) throw damagedFile(file.name, 'Its end is missing.');
  const flags = header.readUInt32LE(8);
  if (header.readUInt32LE(4) > 3) throw damagedFile(file.name, 'It has a version that is not known.');
  if ((flags & 1) !== 0 && header.toString('latin1', 73, 77) !== '\n \r\n')
    throw damagedFile(file.name, 'It was transferred as text.');
  return {
    ...bySector,
    capacity: sectorsAt(header, 12),
    grainBytes: sectorsAt(header, 20),
    grainsPerTable: header.readUInt32LE(44),
    directory: sectorsAt(header, 56),
    isCompressed: header.readUInt16LE(77) !== 0,
  };
}

/** A snapshot on VMFS 5 or NFS. */
const vmfsSparse = (header: Buffer): SparseLayout => ({
  ...bySector,
  capacity: header.readUInt32LE(12) * sector,
  grainBytes: header.readUInt32LE(16) * sector,
  grainsPerTable: 4096,
  directory: header.readUInt32LE(20) * sector,
  isCompressed: false,
});

/** A snapshot on VMFS 6. The highest four bits of an entry tell its kind. */
async function seSparse(file: SourceFile, header: Buffer): Promise<SparseLayout> {
  const grainBytes = sectorsAt(header, 24);
  const tableBytes = sectorsAt(header, 32);
  if (header.readBigUInt64LE(8) !== 0x2_0000_0001n || header.readBigUInt64LE(40) !== 0n)
    throw damagedFile(file.name, 'It has a version that is not known.');
  if ((await file.read(sectorsAt(header, 80), sector)).readBigUInt64LE(24) !== 0n) {
    throw new MinimeError({
      kind: 'conflict',
      message: `The snapshot ${file.name} was not closed.`,
      cause: 'It was copied while the VM ran, or its host has crashed.',
      remedy: 'Start the VM on VMware, shut it down, and copy it again.',
    });
  }
  const unknown = (): never => {
    throw damagedFile(file.name, 'One of its tables has an entry that is not known.');
  };
  return {
    capacity: sectorsAt(header, 16),
    grainBytes,
    grainsPerTable: tableBytes / 8,
    entryBytes: 8,
    directory: sectorsAt(header, 128),
    isCompressed: false,
    tableAt: (entry) => {
      if (entry.readBigUInt64LE() === 0n) return undefined;
      const isTable = entry.readUInt32LE(4) === 0x1000_0000;
      return isTable ? sectorsAt(header, 144) + entry.readUInt32LE() * tableBytes : unknown();
    },
    grainAt: (entry) => {
      const kind = entry.readUInt16LE(6) >> 12;
      const low = entry.readUInt16LE(6) & 0xfff;
      if (kind === 1 || kind === 2) return 'zeros';
      if (kind === 3) return sectorsAt(header, 192) + (entry.readUIntLE(0, 6) * 4096 + low) * grainBytes;
      return entry.readBigUInt64LE() === 0n ? undefined : unknown();
    },
  };
}

const isWithin = (value: number, most: number): boolean => value >= 1 && value <= most;

/** Rejects with `invalid-input` unless the file is a sparse extent. */
export async function layoutOf(file: SourceFile): Promise<SparseLayout> {
  const header = await file.read(0, sector);
  let layout: SparseLayout;
  if (isHosted(header)) layout = await hosted(file, header);
  else if (header.toString('latin1', 0, 4) === 'COWD') layout = vmfsSparse(header);
  else if (header.readBigUInt64LE() === 0xcafe_baben) layout = await seSparse(file, header);
  else throw damagedFile(file.name, 'It does not begin like a sparse disk.');
  const { grainBytes, grainsPerTable, directory } = layout;
  if (isWithin(grainBytes, 2 ** 24) && isWithin(grainsPerTable / 128, 512) && directory > 0) return layout;
  throw damagedFile(file.name, 'The sizes in its header make no sense.');
}

/** The text that describes the disk: the whole file, or a part of a sparse one. */
export async function descriptorIn(file: SourceFile): Promise<Buffer> {
  const header = await file.read(0, Math.min(sector, file.size));
  const isSparse = header.length === sector && isHosted(header);
  const text = isSparse ? file.part(file.name, sectorsAt(header, 28), sectorsAt(header, 36)) : file;
  if (text.size <= limits.diskDescriptor.value) return await text.read(0, text.size);
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${file.name} is not a VMDK disk with a descriptor.`,
    remedy: 'Copy the VM with all its files: a disk may have a small .vmdk and a large one.',
  });
}
