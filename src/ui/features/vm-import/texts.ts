import { count } from '../../../util/words.ts';

export const texts = {
  open: 'Import a VM…',
  title: 'Import a VM',
  intro:
    'Makes a VM on KVM from files of VMware, an OVF package or a disk image that a host can read. The VM must be off. Its files are only read.',
  preview: 'Preview',
  action: 'Import',
  host: 'Host',
  path: 'Files of the VM',
  pathHelp:
    'A .vmx, .ovf, .ova or disk image (qcow2, VMDK, VHDX, VHD, VDI, raw) on that host, or its folder.',
  folder: 'Folder for its disks',
  folderHelp: 'An existing folder of that host.',
  name: 'Name',
  nameHelp: 'Leave empty to keep the name that its files have.',
  firmware: 'Firmware',
  firmwares: { '': 'As its files say, or as its disk needs', bios: 'BIOS', efi: 'UEFI' },
  memory: 'Memory',
  memoryHelp: 'A disk image does not say what its VM had. Enter a size with its unit, e.g. 8 GiB.',
  vcpus: 'Processors',
  bus: 'Disk bus',
  buses: {
    sata: 'SATA: most guests',
    virtio: 'virtio: cloud images, guests from KVM',
    ide: 'IDE: old guests',
  },
  tooOld: (host: string) => ({
    message: `The host program on ${host} is too old to change the firmware or disconnect a card in an import.`,
    remedy: 'Update it first.',
  }),
  asCopy: 'Import it as a copy',
  asCopyMeaning: 'It gets a new UUID and new MAC addresses, so that it can run beside the original.',
  machine: 'Machine',
  machineOf: (vcpus: number, memory: string, firmware: 'bios' | 'efi') =>
    `${count(vcpus, 'vCPU')}, ${memory}, ${firmware === 'efi' ? 'UEFI' : 'BIOS'}`,
  disk: (size: string, files: readonly string[], path: string, snapshots: number) =>
    `${size}, ${files.length === 0 ? '' : `from ${files.join(', ')} `}to ${path}${snapshots === 0 ? '' : `, with ${count(snapshots, 'snapshot')} merged`}`,
  running: (vm: string) => `Import of ${vm}`,
  goesOn: 'It goes on if you close this, and Backups lists it. The VM is left off.',
};
