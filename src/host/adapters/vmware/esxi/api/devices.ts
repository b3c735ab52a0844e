import type { VmwareDisk } from '../../../../../contract/vmware/vmwareState.ts';
import { child, children, type XmlElement } from '../../../../../util/xml.ts';
import { numberOf, typeOf, valueOf } from './soap.ts';

/** The API writes `%`, `/` and `\` in names as `%25`, `%2f` and `%5c`. */
export const nameOf = (escaped: string): string =>
  escaped.replace(/%(?:25|2f|5c)/gi, (code) => decodeURIComponent(code)).slice(0, 1000);

export interface Devices {
  /** Their files are still named as in the API: `[datastore] web/web.vmdk`. */
  disks: VmwareDisk[];
  networks: string[];
  passedDevices: string[];
  hasEncryptedDisk: boolean;
}

const buses: [RegExp, string][] = [
  [/IDE/, 'ide'],
  [/AHCI|SATA/, 'sata'],
  [/NVME/, 'nvme'],
];

function kindOf(backing: XmlElement | undefined): VmwareDisk['kind'] {
  const type = typeOf(backing);
  if (type.includes('RawDiskMapping'))
    return valueOf(backing, 'compatibilityMode') === 'physicalMode' ? 'physical-rdm' : 'virtual-rdm';
  return /Flat|Sparse/.test(type) ? 'file' : 'other';
}

function diskOf(device: XmlElement, controller: XmlElement | undefined): VmwareDisk {
  const backing = child(device, 'backing');
  const bus = buses.find(([pattern]) => pattern.test(typeOf(controller)))?.[1] ?? 'scsi';
  const uuid = valueOf(backing, 'uuid');
  const changeId = valueOf(backing, 'changeId');
  return {
    key: numberOf(device, 'key'),
    slot: `${bus}${numberOf(controller, 'busNumber')}:${numberOf(device, 'unitNumber')}`,
    file: valueOf(backing, 'fileName'),
    size: numberOf(device, 'capacityInBytes') || numberOf(device, 'capacityInKB') * 1024,
    ...(uuid === '' ? {} : { uuid }),
    kind: kindOf(backing),
    independent: valueOf(backing, 'diskMode').startsWith('independent'),
    shared:
      valueOf(backing, 'sharing') === 'sharingMultiWriter' ||
      ['virtualSharing', 'physicalSharing'].includes(valueOf(controller, 'sharedBus')),
    ...(changeId === '' ? {} : { changeId }),
  };
}

const isPassed = (device: XmlElement): boolean =>
  /^Virtual(?:PCIPassthrough|SCSIPassthrough|SriovEthernetCard|USB)$/.test(typeOf(device)) ||
  /^Virtual(?:Serial|Parallel)PortDeviceBackingInfo$/.test(typeOf(child(device, 'backing')));

/** Says "PCI" exactly if the device prevents snapshots. A vGPU does not. */
function passedName(device: XmlElement): string {
  if (typeOf(child(device, 'backing')).includes('Vmiop')) return 'a vGPU';
  const label = nameOf(valueOf(device, 'deviceInfo', 'label')).slice(0, 200) || typeOf(device);
  return /PCI|Sriov/.test(typeOf(device)) && !label.includes('PCI') ? `${label} (PCI)` : label;
}

/** A card on a distributed switch names only the key of its port group. */
const networkOf = (card: XmlElement): string =>
  nameOf(valueOf(card, 'backing', 'deviceName')) ||
  valueOf(card, 'backing', 'port', 'portgroupKey') ||
  valueOf(card, 'backing', 'opaqueNetworkId');

const sortable = (slot: string): string => slot.replace(/\d+/g, (number) => number.padStart(4, '0'));

/** From `config.hardware.device` of a VM or a snapshot. */
export function devicesOf(list: XmlElement | undefined): Devices {
  const all = children(list);
  const byKey = new Map(all.map((device) => [valueOf(device, 'key'), device]));
  const disks = all.filter((device) => typeOf(device) === 'VirtualDisk');
  return {
    disks: disks
      .map((disk) => diskOf(disk, byKey.get(valueOf(disk, 'controllerKey'))))
      .sort((a, b) => (sortable(a.slot) < sortable(b.slot) ? -1 : 1)),
    networks: all
      .filter((device) => /^Virtual(?:E1000|Vmxnet|PCNet32|\w*EthernetCard)/.test(typeOf(device)))
      .map(networkOf)
      .filter((name) => name !== ''),
    passedDevices: all.filter(isPassed).map(passedName),
    hasEncryptedDisk: disks.some((disk) => child(disk, 'backing', 'keyId') !== undefined),
  };
}
