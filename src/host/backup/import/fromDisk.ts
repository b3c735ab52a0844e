import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { VmImport } from '../../../contract/vmware/vmImport.ts';
import { bareMachine } from '../../../vmware/bareDisk.ts';
import { listOf } from '../../../vmware/imported.ts';
import { damagedFile, type SourceFile, type SourceFiles } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { type ForeignVm, withDrives } from './foreignVm.ts';
import { type DiskFormat, hasBootSector, headOf, isDescriptor, isDiskFormat, markIn } from './formats.ts';
import { mustNotRun } from './fromVmx.ts';
import { notImportable } from './otherExports.ts';
import { readers } from './readers.ts';
import { UsedFiles } from './usedFiles.ts';
import { footerOf } from './vhd.ts';

/** The name of a disk image, and not of an extent that a VMDK descriptor names. */
export const isDiskName = (name: string): boolean =>
  /\.(?:qcow2?|vmdk|a?vhdx?|vdi|raw|img)$/i.test(name) &&
  !/^\._|-(?:flat|delta|sesparse|ctk|[sf]\d{3})\.vmdk$/i.test(name);

const stemOf = (name: string): string => name.replace(/(?:-flat)?\.\w{1,5}$/, '');

/** The guest chooses the first bytes of a raw disk, so they count only where the name leaves a doubt. */
async function formatOfBare(file: SourceFile): Promise<DiskFormat> {
  const { name } = file;
  const head = await headOf(file);
  const mark = markIn(head);
  if (/\.raw$|-flat\.vmdk$/i.test(name)) return 'raw';
  if (/\.a?vhd$/i.test(name) && (await footerOf(file)) !== undefined) return 'VHD';
  if (isDiskFormat(mark)) return mark;
  if (mark !== undefined || /\.iso$/i.test(name)) throw notImportable(name, mark);
  if (/\.vmdk$/i.test(name) && isDescriptor(head)) return 'VMDK';
  if ((await footerOf(file)) !== undefined) return 'VHD';
  if (/\.img$/i.test(name)) return 'raw';
  // Proxmox and oVirt give disks no ending, and a VHD that has lost its end must not pass for a raw disk.
  if (hasBootSector(head) && !/\.a?vhd$/i.test(name)) return 'raw';
  throw isDiskName(name)
    ? damagedFile(name, 'Its content is not what the ending of its name says.')
    : notImportable(name, undefined);
}

/** The disk below a snapshot is whole by itself, but lacks all that the VM has written since. */
function mustBeNewest({ names }: SourceFiles, name: string): void {
  const [, stem = '', ending = ''] = /^(.*?)(?:-flat)?\.(vmdk|vhdx?)$/i.exec(name) ?? [];
  const suffix = /vmdk/i.test(ending) ? /^-\d{6}\.vmdk$/i : /^_.*\.avhdx?$/i;
  const later = names.filter(
    (one) => stem !== '' && one.startsWith(stem) && suffix.test(one.slice(stem.length)),
  );
  if (later.length === 0) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${name} lacks what the VM has written since a snapshot or checkpoint.`,
    cause: `That is in ${listOf(later)}.`,
    remedy:
      'Delete the snapshots or checkpoints of the VM, wait until they are merged, and export it again. To import the older state, put this disk into a folder of its own.',
  });
}

async function doubtsAbout(
  file: SourceFile,
  format: DiskFormat,
  beside: readonly string[],
): Promise<Finding[]> {
  const mark = markIn(await headOf(file));
  const others = beside.filter(isDiskName);
  const all: (Finding | false)[] = [
    format === 'raw' &&
      mark !== undefined && {
        id: 'import-format-in-doubt',
        severity: 'warning',
        title: `${file.name} is taken as a raw disk, but begins like a file in the format ${mark}.`,
        remedy: 'If it is one, give it the ending of that format, and import it again.',
      },
    format === 'VDI' &&
      beside.includes('Snapshots') && {
        id: 'vmware-files-left-out',
        severity: 'warning',
        title: `If the VM has snapshots, ${file.name} lacks all that it has written since the first.`,
        remedy: 'Then export it with "VBoxManage export NAME -o vm.ova", and import that.',
      },
    others.length > 0 && {
      id: 'vmware-files-left-out',
      severity: 'warning',
      title: `The VM does not get the other disks in this folder: ${listOf(others)}.`,
      remedy:
        'If one belongs to it and you trust the file, convert it with "qemu-img convert -O qcow2", and add it with "virsh attach-disk" or in virt-manager.',
    },
  ];
  return all.filter((finding) => finding !== false);
}

/** A VM around a disk image that comes without a description. */
export async function fromDisk(
  files: SourceFiles,
  name: string,
  wanted: Pick<VmImport, 'name' | 'memory' | 'vcpus' | 'bus'>,
): Promise<ForeignVm> {
  const used = new UsedFiles(files, false);
  const file = await used.open(name);
  const format = await formatOfBare(file);
  const machine = bareMachine({ ...wanted, name: wanted.name ?? (stemOf(name) || 'vm') }, name);
  mustBeNewest(files, name);
  if (format === 'VMDK') {
    // What a guest has written to the start of a raw disk must not bring in the disks beside it.
    used.mustEndIn(name, '.vmdk');
    await mustNotRun(files, machine.name);
  }
  const content = format === 'VMDK' ? await used.vmdk(file) : await readers[format](file);
  const { size, snapshots } = content;
  if (size === 0) throw damagedFile(name, 'The disk in it has no size.');
  const read = used.opened.map((one) => one.name);
  const vm = await withDrives(machine, async ({ slot }) => {
    return {
      slot,
      size,
      snapshots,
      files: read,
      content,
      checkedBytes: 0,
      use: (_reading, work) => work(content),
    };
  });
  const beside = files.names.filter((one) => !read.includes(one));
  return {
    ...vm,
    isBareDisk: true,
    findings: [...vm.findings, ...(await doubtsAbout(file, format, beside))],
  };
}
