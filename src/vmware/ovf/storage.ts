import { limits } from '../../contract/limits.ts';
import { wholeNumber } from '../text.ts';
import { type Item, modelIn, ofKind } from './items.ts';
import { isTrue, type Part, type Setting, unreadableOvf } from './part.ts';
import { bytesIn } from './units.ts';

/** A disk, or the image in a CD drive. */
export interface OvfDisk {
  /** As it is written. Undefined for a disk that begins empty. */
  file: string | undefined;
  /** Bytes of the file. 0 if the `.ovf` does not say. */
  fileSize: number;
  /** Bytes. 0 if only its file tells. */
  capacity: number;
  /** As it is written: usually the address of a specification. oVirt's own word precedes it, since that address is wrong. */
  format: string;
  /** The file is cut into `FILE.000000000`, `FILE.000000001` … */
  isChunked: boolean;
}

export interface Drive {
  slot: string;
  item: Item;
  content: OvfDisk;
  isBootDisk: boolean;
  settings: Setting[];
}

/** What the drives refer to, by ID. */
export interface Resources {
  files: ReadonlyMap<string, Part>;
  disks: ReadonlyMap<string, Part>;
  properties: ReadonlyMap<string, string>;
}

function capacityOf(disk: Part | undefined, { properties }: Resources): number {
  const written = disk?.get('capacity') ?? '';
  // `${KEY}` stands for the value of a property.
  const amount = written.startsWith('${') ? properties.get(written.slice(2, -1)) : written;
  const units = disk?.get('capacityAllocationUnits') || disk?.get('allocationUnits') || '';
  return Math.ceil((Math.max(Number(amount) || 0, 0) * bytesIn(units, 1)) / 512) * 512;
}

function contentOf(
  { part, kind, id: own }: Item,
  resources: Resources,
): { content: OvfDisk; disk: Part | undefined } {
  const resource = part.field('HostResource').slice(0, limits.importValue.value);
  // XenServer gives the item the ID of its disk.
  const [, list, id = resource || (kind === 'disk' ? own : '')] =
    /(?:^|[:/])(disk|file)\/(.*)/s.exec(resource) ?? [];
  const disk = list === 'file' ? undefined : resources.disks.get(id)?.take();
  const fileId = list === 'file' ? id : (disk?.get('fileRef') ?? '');
  const href = fileId === '' ? undefined : resources.files.get(fileId)?.get('href');
  const file = href === undefined ? undefined : resources.files.get(fileId);
  const capacity = kind === 'disk' ? capacityOf(disk, resources) : 0;
  if (kind === 'disk' && ((fileId === '' ? capacity === 0 : file === undefined) || capacity > 2 ** 46))
    throw unreadableOvf(`The disk "${part.label}" has neither a file nor a size of up to 64 TiB.`);
  if (disk?.get('parentRef')) throw unreadableOvf(`The disk "${part.label}" builds on another one.`);
  const content = {
    file: href,
    fileSize: wholeNumber(file?.get('size')) ?? 0,
    capacity,
    format: [disk?.get('volume-format'), disk?.get('format')].filter(Boolean).join(' '),
    isChunked: Boolean(file?.get('chunkSize')),
  };
  return { content, disk };
}

function busOf({ kind, model }: Item): string {
  if (kind !== 'controller') return kind;
  // VirtualBox counts these among the other controllers.
  if (/^(?:lsisas1068|virtio)/.test(model)) return 'scsi';
  return model.includes('nvme') ? 'nvme' : 'sata';
}

/** Gives each controller a name such as `scsi0`. */
function controllersIn(items: readonly Item[]): Map<string, { name: string; model: string }> {
  const controllers = new Map<string, { name: string; model: string }>();
  const taken = new Set<string>();
  for (const item of ofKind(items, 'ide', 'scsi', 'controller')) {
    const { part, id, model } = item;
    const bus = busOf(item);
    let number = wholeNumber(part.field('Address') || part.field('BusNumber')) ?? 0;
    if (taken.has(`${bus}${number}`) || (bus === 'ide' && number > 1)) number = 0;
    while (taken.has(`${bus}${number}`)) number++;
    const name = `${bus}${number}`;
    taken.add(name);
    if (!controllers.has(id)) controllers.set(id, { name, model });
  }
  return controllers;
}

/** oVirt lists no controllers, and names the interface of each disk. */
const byInterface = new Map(Object.entries({ virtio: 'scsi2', 'virtio-scsi': 'scsi3', ide: 'ide0' }));

const idePlaces = ['ide0:0', 'ide0:1', 'ide1:0', 'ide1:1'];

/** Disks, CD and floppy drives, in the slots that a `.vmx` would have for them. */
export function drivesIn(items: readonly Item[], resources: Resources): Drive[] {
  const controllers = controllersIn(items);
  const drives = new Map<string, Drive>();
  for (const item of [...ofKind(items, 'disk'), ...ofKind(items, 'cd', 'floppy')]) {
    const { part, kind } = item;
    const { content, disk } = contentOf(item, resources);
    const own = modelIn(disk?.get('disk-interface') ?? '');
    const { name = byInterface.get(own) ?? 'sata0', model = own } =
      controllers.get(part.field('Parent')) ?? {};
    const prefix = kind === 'floppy' ? kind : `${name}:`;
    let unit = wholeNumber(part.field('AddressOnParent')) ?? 0;
    while (drives.has(`${prefix}${unit}`)) unit++;
    // A channel of IDE has two places, and oVirt does not say on which of the two channels a disk is.
    const other =
      prefix.startsWith('ide') && unit > 1 ? idePlaces.find((one) => !drives.has(one)) : undefined;
    const slot = other ?? `${prefix}${unit}`;
    const values =
      kind === 'disk'
        ? { deviceType: 'disk', fileName: '(empty)' }
        : {
            deviceType: content.file === undefined ? 'cdrom-raw' : 'cdrom-image',
            fileName: part.field('HostResource'),
            startConnected: part.field('AutomaticAllocation'),
          };
    const settings = Object.entries({
      ...values,
      present: 'true',
      fileName: content.file ?? values.fileName,
    }).map(([key, value]): Setting => [`${slot}.${key}`, value]);
    if (kind === 'disk') settings.push([`${name}.virtualDev`, model]);
    const isBootDisk = isTrue(disk?.get('boot'));
    if (isBootDisk) part.one('BootOrder');
    drives.set(slot, { slot, item, content, isBootDisk, settings });
  }
  return [...drives.values()];
}
