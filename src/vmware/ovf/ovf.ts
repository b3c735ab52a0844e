import type { Finding } from '../../contract/finding.ts';
import { importedMachineOf, listOf } from '../imported.ts';
import { type Machine, slotsOf } from '../machine.ts';
import { vmxOf } from '../vmx.ts';
import { deviceSettings, type Item, itemsOf, ofKind } from './items.ts';
import { oVirtSettings } from './oVirt.ts';
import { envelopeOf, isTrue, type Part, type Setting, unreadableOvf } from './part.ts';
import { type Drive, drivesIn, type OvfDisk, type Resources } from './storage.ts';
import { virtualBoxOf } from './virtualBox.ts';

export interface Ovf {
  machine: Machine;
  /** What is in its drives, by their slots. */
  disks: Map<string, OvfDisk>;
  /** All files that it refers to, as they are written. */
  files: string[];
}

const withCollections = (part: Part): Part[] => [
  part,
  ...part.all('VirtualSystemCollection').flatMap(withCollections),
];

function resourcesOf(envelope: Part, owners: readonly Part[], size: string): Resources {
  const files = envelope.one('References')?.all('File') ?? [];
  // The first bytes of a file tell that more reliably.
  for (const file of files) file.get('compression');
  const disks = owners.flatMap((one) => one.all('DiskSection')).flatMap((one) => one.offered('Disk'));
  for (const disk of disks) disk.label = `the disk ${disk.get('diskId')}`;
  const properties = owners
    .flatMap((one) => one.all('ProductSection'))
    .flatMap((section) => section.all('Property'))
    .map((property): [string, string] => {
      const ofSize = property
        .all('Value')
        .find((one) => one.get('configuration').split(/\s+/).includes(size));
      return [property.get('key'), (ofSize ?? property).get('value')];
    });
  return {
    files: new Map(files.map((file) => [file.get('id'), file])),
    disks: new Map(disks.map((disk) => [disk.get('diskId'), disk])),
    properties: new Map(properties),
  };
}

function systemSettings(system: Part, hardware: Part): Setting[] {
  const os = system.one('OperatingSystemSection');
  const names = [os?.get('osType'), os?.field('OSType'), os?.field('Description').replace(/^Microsoft /, '')];
  // These are lines of a .vmx already. Only the items say which drives there are.
  const extra = hardware.offered('ExtraConfig').flatMap((one): Setting[] => {
    one.label = one.get('key');
    return /:\d+\.(?:present|fileName)$/i.test(one.label) ? [] : [[one.label, one.take().get('value')]];
  });
  return [
    ...extra,
    ...Object.entries({
      displayName: system.field('Name') || system.get('id'),
      annotation: system.one('AnnotationSection')?.field('Annotation') ?? '',
      guestOS: names.find(Boolean) ?? '',
      firmware: hardware.field('firmware'),
      'uefi.secureBoot.enabled': hardware.field('bootOptions.efiSecureBootEnabled'),
      'uuid.bios': hardware.field('uuid'),
    }),
  ];
}

function bootSettings(system: Part, drives: readonly Drive[], cards: readonly Item[]): Setting[] {
  const disks = drives.flatMap(({ slot, isBootDisk }) => (isBootDisk ? slot : []));
  const kinds = system.all('BootOrderSection').map((section) => {
    const [type, id] = [section.get('type'), section.get('instanceId')];
    const card = cards.findIndex((one) => one.id === id);
    if (type !== 'disk') return id === '' || card < 0 ? type : `ethernet${card}`;
    disks.push(drives.find(({ item }) => item.id === id)?.slot ?? '');
    return 'hdd';
  });
  return [
    ['bios.bootOrder', kinds.join(',')],
    ['bios.hddOrder', disks.filter(Boolean).join(',')],
  ];
}

/** `sizes`: the chosen one first. `maker`: undefined for VMware and unknown programs. */
function findingsOf(
  { name, cards, isWindows }: Machine,
  { keys, sizes, maker }: { keys: string[]; sizes: string[]; maker: string | undefined },
): Finding[] {
  const all: (Finding | false)[] = [
    keys.length > 0 && {
      id: 'vmware-ovf-properties',
      severity: 'warning',
      title: `${name} does not get the settings that its package asks for when it is deployed: ${listOf(keys)}.`,
      remedy: 'Make them in the guest, or see what its maker offers for KVM.',
    },
    sizes.length > 1 && {
      id: 'vmware-ovf-size',
      severity: 'info',
      title: `${name} gets its default size, ${listOf(sizes.slice(0, 1))}. It also comes as: ${listOf(sizes.slice(1))}.`,
    },
    maker !== undefined &&
      !isWindows && {
        id: 'vmware-disk-serial',
        severity: 'info',
        title: `The disks of ${name} get other serial numbers than on ${maker}.`,
        remedy: 'If the guest names a disk by /dev/disk/by-id, use the UUID of its file system first.',
      },
    maker !== undefined &&
      cards.length > 0 &&
      !isWindows && {
        id: 'vmware-card-renamed',
        severity: 'warning',
        title: `On KVM, ${name} may have other names for its network cards, such as enp0s3.`,
        cause: `They are in other PCI slots than on ${maker}.`,
        remedy: 'Make the network settings of the guest go by the MAC address.',
      },
  ];
  return all.flatMap((finding) => (finding === false ? [] : { ...finding, subject: name }));
}

/** Only VMware writes `%2f` for a character of a name. In the names of other programs, a `%` is itself. */
const withPlainName = ([key, value]: Setting): Setting => [
  key,
  /^displayName$|\.networkName$/.test(key) ? value.replaceAll('%', '%25') : value,
];

/** The one VM in an `.ovf`. Its findings name whatever was not read. Throws `invalid-input`. */
export function parseOvf(bytes: Uint8Array): Ovf {
  const envelope = envelopeOf(bytes);
  const owners = withCollections(envelope);
  const [system, ...others] = owners.flatMap((one) => one.all('VirtualSystem'));
  if (system === undefined) throw unreadableOvf('It describes no VM.');
  if (others.length > 0) throw unreadableOvf('It describes several VMs. Export each by itself.');
  const hardware = system.one('VirtualHardwareSection');
  if (hardware === undefined) throw unreadableOvf('It describes no hardware.');
  const sizes = (envelope.one('DeploymentOptionSection')?.all('Configuration') ?? [])
    .sort((a, b) => Number(isTrue(b.get('default'))) - Number(isTrue(a.get('default'))))
    .map((one) => one.get('id'));
  const [size = ''] = sizes;
  const items = itemsOf(hardware, size);
  const cards = ofKind(items, 'card');
  const resources = resourcesOf(envelope, [...owners, system], size);
  const drives = drivesIn(items, resources);
  const section = system.one('Machine');
  const virtualBox =
    section &&
    virtualBoxOf(
      section,
      cards.map(({ part }) => part.field('Connection')),
    );
  const oVirt = oVirtSettings(system, hardware);
  const settings = [
    ...systemSettings(system, hardware),
    ...deviceSettings(items),
    ...drives.flatMap((drive) => drive.settings),
    ...bootSettings(system, drives, cards),
    ...(virtualBox?.settings ?? oVirt ?? []),
  ].filter(([, value]) => value !== '');
  const files =
    envelope
      .one('References')
      ?.all('File')
      .map((file) => file.get('href')) ?? [];
  const isOfVmware =
    virtualBox === undefined &&
    /^$|vmx/i.test(hardware.offered('System')[0]?.offered('VirtualSystemType')[0]?.text ?? '');
  const slots = slotsOf(
    drives.map(({ slot }) => slot),
    cards.length,
  );
  const vmx = vmxOf(isOfVmware ? settings : settings.map(withPlainName));
  const machine = importedMachineOf(vmx, envelope.unread(), slots);
  if (machine.disks.length < ofKind(items, 'disk').length)
    throw unreadableOvf(
      'One of its disks is described like a CD, or is on a controller that is switched off.',
    );
  const keys = [...resources.properties.keys()].map((key) => key.slice(0, 100));
  const findings = findingsOf(machine, { keys, sizes, maker: virtualBox ? 'VirtualBox' : oVirt && 'oVirt' });
  return {
    machine: {
      ...machine,
      mayBeCopied: hardware.field('uuid') === '',
      hasLocalClock: virtualBox?.hasLocalClock,
      findings: [...machine.findings, ...findings],
    },
    disks: new Map(drives.map(({ slot, content }) => [slot, content])),
    files,
  };
}
