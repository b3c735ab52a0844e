import type { SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import type { SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { type DiskFormat, openRaw } from './formats.ts';
import { openQcow2 } from './qcow2.ts';
import { openVdi } from './vdi.ts';
import { openVhd } from './vhd.ts';
import { openVhdx } from './vhdx.ts';

/** None of these opens another file. Only a VMDK may have several, which `UsedFiles` opens. */
export const readers: Record<Exclude<DiskFormat, 'VMDK'>, (file: SourceFile) => Promise<SourceDisk>> = {
  raw: async (file) => openRaw(file),
  qcow2: openQcow2,
  VDI: openVdi,
  VHD: openVhd,
  VHDX: openVhdx,
};
