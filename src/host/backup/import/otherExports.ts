import { MinimeError } from '../../../contract/errors.ts';
import type { Mark } from './formats.ts';

/** For whatever is not recognised. */
export const whatToName =
  'Name the .vmx, .ovf or .ova of one VM, or a disk image: qcow2, VMDK, VHDX, VHD, VDI, or raw with the ending .raw or .img. "qemu-img convert -O qcow2" makes one of other disks.';

const extractIt =
  'On a Proxmox host, run "vma extract FILE.vma FOLDER". Then import the .raw disk that it writes there.';

/** By the name of a file that an export is, or has: what that is, and the way from there to a disk image. */
const byName: readonly (readonly [name: RegExp, what: string, way: string])[] = [
  [/\.vma$/i, 'a backup of Proxmox', extractIt],
  [
    /\.vma\.(?:zst|gz|lzo)$/i,
    'a packed backup of Proxmox',
    `Unpack it with zstd, gzip or lzop and the option -d. ${extractIt}`,
  ],
  [
    /\.fidx$/i,
    'an index of Proxmox Backup Server',
    'Write the disk to a .raw file with "proxmox-backup-client restore", and import that.',
  ],
  [
    /^vzdump-(?:lxc|openvz)-/i,
    'a backup of a container, which has no kernel',
    'Install a system in a new VM with "virt-install", and copy the data into it.',
  ],
  [
    /\.xva$|^ova\.xml$/i,
    'part of an export of XenServer or XCP-ng',
    'Export its disk there with "xe vdi-export uuid=DISK format=vhd filename=disk.vhd", and import that.',
  ],
  [
    /\.(?:vmcx|vmrs|vmgs|exp)$/i,
    'a file of settings of Hyper-V',
    'Import the disk in the folder "Virtual Hard Disks", and state its memory and processors (vmcl: --memory, --vcpus).',
  ],
  [
    /\.vbox$/i,
    'a file of settings of VirtualBox',
    'Export the VM with "VBoxManage export NAME -o vm.ova", and import that. Or import its .vdi disk.',
  ],
  [
    /\.(?:pvs|hds|hdd)$/i,
    'a file of Parallels',
    'Convert its .hds disk with "qemu-img convert -f parallels -O qcow2", and import the result.',
  ],
  [
    /\.v[bi][kb]$/i,
    'a backup of Veeam',
    'Use "Export disk" in Veeam to get a VHDX or VMDK, and import that.',
  ],
  [/\.iso$/i, 'a CD image', 'Install a new VM from it with "virt-install --cdrom", or in virt-manager.'],
  [
    /\.(?:xml|conf|cfg)$/i,
    'a file of settings that Minime does not read',
    'Import the disk image that it names, and state its memory and processors (vmcl: --memory, --vcpus).',
  ],
];

const unpackers: Partial<Record<Mark, string>> = {
  tar: 'tar -xf',
  gzip: 'gzip -d',
  bzip2: 'bzip2 -d',
  xz: 'xz -d',
  zstd: 'zstd -d',
  lzop: 'lzop -d',
  zip: 'unzip',
  '7z': '7z x',
};

/** The cause and the remedy if one of these files belongs to an export that Minime does not read. */
export function wayFrom(names: readonly string[]): { cause: string; remedy: string } | undefined {
  for (const [pattern, what, remedy] of byName) {
    const name = names.find((one) => pattern.test(one));
    if (name !== undefined) return { cause: `${name} is ${what}.`, remedy };
  }
  return undefined;
}

function wayFromFormat(mark: Mark | undefined): string {
  const unpacker = mark && unpackers[mark];
  if (unpacker === undefined) return mark === 'VMA' ? extractIt : whatToName;
  return `Unpack it with "${unpacker}". Then import the .ova, .ovf or disk image that comes out.`;
}

/** `members`: those of an archive. */
export function notImportable(name: string, mark: Mark | undefined, members: readonly string[] = []): Error {
  return new MinimeError({
    kind: 'invalid-input',
    message: `${name} is no .vmx, OVF, OVA or disk image that Minime reads.`,
    ...(wayFrom([name, ...members.filter((one) => one === 'ova.xml')]) ?? {
      cause: mark && `Its format is ${mark}.`,
      remedy: wayFromFormat(mark),
    }),
  });
}
