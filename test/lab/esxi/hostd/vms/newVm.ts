import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { at, product, record, save } from '../host.ts';
import { pathOf } from '../storage/datastores.ts';
import { spaced, writeDescriptor } from '../storage/descriptor.ts';
import { createDisk } from '../storage/disk.ts';
import { register } from './inventory.ts';
import { toolsKey, type Vm } from './vm.ts';
import { Vmx } from './vmx.ts';

interface DiskOptions {
  /** Default 64, for the real guest 1024. */
  sizeMiB?: number;
  /** Default `scsi0:0`, `scsi0:1`, … */
  slot?: string;
  /** Default: that of the VM. */
  datastore?: string;
  kind?: 'thin' | 'thick' | 'independent' | 'multi-writer' | 'virtual-rdm' | 'physical-rdm';
}

export interface VmOptions {
  /** Any text. Its folder has the same name, without slashes and double quotes. */
  name: string;
  /**
   * `idle` (default): empty disks and no QEMU; a test writes for it. `records`: the lab's boot sector, which writes a
   * record every second. `real`: Debian with a database.
   */
  guest?: 'idle' | 'records' | 'real';
  /** Default: the host's first, `shared`. */
  datastore?: string;
  /** Default: one. */
  disks?: DiskOptions[];
  /** Default 32, for the real guest 256. */
  memoryMiB?: number;
  vcpus?: number;
  /** The port group of each card. Default: one in `VM Network`. */
  networks?: string[];
  /** Changed block tracking. Default true. */
  tracking?: boolean;
  /** Whether a guest other than the real one counts as having Tools. Default true. */
  tools?: boolean;
  encrypted?: boolean;
  autostart?: boolean;
  /** Default true. */
  start?: boolean;
  /** Further settings, such as `uuid.bios` or `pciPassthru0.present`. */
  vmx?: Record<string, string>;
}

function folderOn(datastore: string | undefined, name: string): string {
  const found = record.datastores.find((one) => one.name === (datastore ?? one.name));
  if (found === undefined) throw new Error(`${record.name} has no datastore ${datastore}.`);
  mkdirSync(at(`${pathOf(found)}/${name}`), { recursive: true });
  return `${pathOf(found)}/${name}`;
}

/** `image`: what its first disk begins with. */
export function createVm(options: VmOptions, image?: { file: string; format: string }): Vm {
  const { name, guest = 'idle', tracking = true, networks = ['VM Network'] } = options;
  const stem = name.replace(/[/"\n]/g, '_');
  const folder = folderOn(options.datastore, stem);
  const settings: Record<string, string> = {
    '.encoding': 'UTF-8',
    'config.version': '8',
    'virtualHW.version': String(Math.min(19, product().hardware)),
    displayName: name.replace(/[%/\\]/g, (letter) => `%${letter.charCodeAt(0).toString(16)}`),
    guestOS: guest === 'real' ? 'debian11-64' : 'other-64',
    memSize: String(options.memoryMiB ?? (guest === 'real' ? 256 : 32)),
    numvcpus: String(options.vcpus ?? 1),
    'uuid.bios': spaced(`564d${randomBytes(14).toString('hex')}`),
    'vc.uuid': spaced(`52${randomBytes(15).toString('hex')}`),
    ...(tracking ? { ctkEnabled: 'TRUE' } : {}),
    ...(guest !== 'real' && options.tools !== false ? { [toolsKey]: 'TRUE' } : {}),
    ...(options.encrypted === true ? { 'encryption.keySafe': 'vmware:key/list/(pair/(fqid/lab))' } : {}),
  };
  for (const [index, disk] of (options.disks ?? [{}]).entries()) {
    const {
      slot = `scsi0:${index < 7 ? index : index + 1}`,
      kind = 'thin',
      sizeMiB = guest === 'real' ? 1024 : 64,
    } = disk;
    const place = disk.datastore === undefined ? folder : folderOn(disk.datastore, stem);
    const link = createDisk(
      `${place}/${stem}${index === 0 ? '' : `_${index}`}.vmdk`,
      sizeMiB * 2 ** 20,
      kind !== 'thick',
    );
    if (kind === 'virtual-rdm') writeDescriptor({ ...link, createType: 'vmfsRawDeviceMap' });
    if (kind === 'physical-rdm') writeDescriptor({ ...link, createType: 'vmfsPassthroughRawDeviceMap' });
    if (index === 0 && image !== undefined) {
      const target = ['-n', '--target-is-zero', '-O', 'raw', image.file, at(link.extent)];
      execFileSync('qemu-img', ['convert', '-f', image.format, ...target]);
    }
    const [controller = ''] = slot.split(':');
    Object.assign(settings, {
      [`${controller}.present`]: 'TRUE',
      ...(slot.startsWith('scsi')
        ? { [`${controller}.virtualDev`]: 'pvscsi', [`${slot}.deviceType`]: 'scsi-hardDisk' }
        : {}),
      [`${slot}.present`]: 'TRUE',
      [`${slot}.fileName`]: place === folder ? basename(link.path) : link.path,
      ...(tracking ? { [`${slot}.ctkEnabled`]: 'TRUE' } : {}),
      ...(kind === 'independent' ? { [`${slot}.mode`]: 'independent-persistent' } : {}),
      ...(kind === 'multi-writer' ? { [`${slot}.sharing`]: 'multi-writer' } : {}),
    });
  }
  for (const [index, networkName] of networks.entries()) {
    const card = {
      present: 'TRUE',
      virtualDev: 'vmxnet3',
      networkName,
      addressType: 'generated',
      pciSlotNumber: 192 + 32 * index,
    };
    for (const [key, value] of Object.entries(card)) settings[`ethernet${index}.${key}`] = String(value);
  }
  const vmx = new Vmx();
  for (const [key, value] of Object.entries({ ...settings, ...options.vmx })) vmx.set(key, value);
  writeFileSync(at(`${folder}/${stem}.vmx`), vmx.toString(), { flag: 'wx', mode: 0o755 });
  const vm = register(`${folder}/${stem}.vmx`);
  if (options.autostart === true) {
    const start = { startAction: 'powerOn', startDelay: -1, startOrder: record.autostart.entries.length + 1 };
    const stop = { stopAction: 'systemDefault', stopDelay: -1, waitForHeartbeat: 'systemDefault' };
    record.autostart = {
      enabled: true,
      entries: [...record.autostart.entries, { vm: vm.id, ...start, ...stop }],
    };
    save();
  }
  return vm;
}
