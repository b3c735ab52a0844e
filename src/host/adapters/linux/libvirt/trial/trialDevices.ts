import {
  attribute,
  type Changes,
  change,
  child,
  children,
  element,
  withAttributes,
  withChildren,
  without,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { takesInterface } from '../definitions/domainDevices.ts';

export interface TrialDevices {
  devices: XmlElement;
  /** Empty disks that the caller must create. */
  disks: string[];
  /** Devices that the trial leaves out, in words. */
  leftOut: string[];
}

const only = (node: XmlElement | undefined, ...names: string[]): Record<string, string | undefined> =>
  Object.fromEntries(names.map((name) => [name, node?.attributes[name]]));

/** A port could lead to a file, a socket or a port of the host. */
const silentPort = (port: XmlElement): XmlElement =>
  withAttributes(without(port, 'source', 'log', 'protocol', 'alias'), { type: 'null', tty: undefined });

const changes: Changes = {
  interface: trialNic,
  serial: silentPort,
  parallel: silentPort,
  channel: (channel) =>
    ['spicevmc', 'qemu-vdagent'].includes(attribute(channel, 'type')) ? channel : silentPort(channel),
  // libvirt adds the console of the serial port itself.
  console: (console) =>
    ['', 'serial'].includes(attribute(child(console, 'target'), 'type')) ? undefined : silentPort(console),
  graphics: trialGraphics,
  audio: (audio) => element('audio', { id: attribute(audio, 'id') || '1', type: 'none' }),
  redirdev: (device) => (attribute(device, 'type') === 'spicevmc' ? device : undefined),
  smartcard: () => undefined,
  // Files that remain after QEMU ends, and more devices of the host.
  input: (input) => (['evdev', 'passthrough'].includes(attribute(input, 'type')) ? undefined : input),
  shmem: () => undefined,
  lease: () => undefined,
  pstore: () => undefined,
  // libvirt would allocate all of it.
  memory: () => undefined,
  rng: (rng) => (attribute(child(rng, 'backend'), 'model') === 'egd' ? undefined : rng),
  // With a socket, another program may serve the folder: one that already runs here, or that the VM's owner
  // starts.
  filesystem: (folder) => (attribute(child(folder, 'source'), 'socket') === '' ? folder : undefined),
  tpm: trialTpm,
  vsock: (vsock) => withChildren(without(vsock, 'alias'), element('cid', { auto: 'yes' })),
};

const words: Readonly<Record<string, string>> = {
  shmem: 'shared memory',
  lease: 'leases',
  pstore: 'persistent store of the kernel',
  smartcard: 'smart card reader',
  memory: 'memory modules',
  interface: 'network interfaces of a kind that cannot be tried',
  tpm: 'the TPM of the host',
  filesystem: 'shared folders that another program serves',
};

/**
 * `ownCardNetworks`: virtual networks that give each VM a network card of its own. Devices that the VM has for
 * itself are left out and not listed, because they are judged separately.
 */
export function trialDevices(
  all: XmlElement | undefined,
  place: (index: number) => string,
  ownCardNetworks: ReadonlySet<string>,
): TrialDevices {
  const hasOwnCard = (nic: XmlElement): boolean =>
    attribute(nic, 'type') === 'hostdev' ||
    takesInterface(nic) ||
    ownCardNetworks.has(attribute(child(nic, 'source'), 'network'));
  const given = change(all ?? element('devices'), {
    hostdev: () => undefined,
    interface: (nic) => (hasOwnCard(nic) ? undefined : nic),
  });
  const disks: string[] = [];
  let index = 0;
  const disk = (one: XmlElement): XmlElement => {
    const path = place(index++);
    if (['cdrom', 'floppy'].includes(attribute(one, 'device'))) return trialDisk(one, undefined);
    disks.push(path);
    return trialDisk(one, path);
  };
  const devices = change(given, { ...changes, disk });
  const leftOut = Object.keys(changes).flatMap((tag) =>
    children(devices, tag).length < children(given, tag).length ? (words[tag] ?? []) : [],
  );
  return { devices, disks, leftOut };
}

/**
 * Drives are empty, and every other disk becomes an empty one. We check the VM's own disks separately,
 * without writing to them.
 */
function trialDisk(disk: XmlElement, path: string | undefined): XmlElement {
  const tuning = only(child(disk, 'driver'), 'iothread', 'queues', 'queue_size', 'iommu', 'packed');
  const kept = ['target', 'boot', 'address', 'readonly', 'serial', 'wwn', 'vendor', 'product'];
  return element('disk', { type: 'file', device: path === undefined ? attribute(disk, 'device') : 'disk' }, [
    ...children(disk).filter(({ tag }) => kept.includes(tag)),
    element('driver', { name: 'qemu', type: 'raw', ...tuning }),
    path === undefined ? undefined : element('source', { file: path }),
  ]);
}

/** Types that need nothing except what the host has. */
const nicKinds = ['bridge', 'network', 'direct', 'user'];
/** These types announce the VM to the switch. */
const announcing = ['802.1Qbg', '802.1Qbh'];

function trialNic(nic: XmlElement): XmlElement | undefined {
  if (!nicKinds.includes(attribute(nic, 'type'))) return undefined;
  // libvirt assigns a new MAC address.
  const kept = change(without(nic, 'mac', 'target', 'alias', 'script', 'portForward'), {
    // QEMU may have been built without one of its own.
    backend: ({ attributes: { type } }) => (type ? element('backend', { type }) : undefined),
    source: (source) => withAttributes(source, { portid: undefined }),
    // The id in it would tell a network controller which VM this is.
    virtualport: ({ attributes: { type } }) =>
      announcing.includes(type ?? '') ? undefined : element('virtualport', { type }),
  });
  return withChildren(kept, element('link', { state: 'down' }));
}

/** Tests that QEMU supports this type. Nothing can connect to it. */
function trialGraphics(graphics: XmlElement): XmlElement | undefined {
  const type = attribute(graphics, 'type');
  if (type === 'egl-headless') return graphics;
  return ['vnc', 'spice'].includes(type)
    ? element('graphics', { type }, [element('listen', { type: 'none' })])
    : undefined;
}

function trialTpm(tpm: XmlElement): XmlElement | undefined {
  if (attribute(child(tpm, 'backend'), 'type') !== 'emulator') return undefined;
  return change(tpm, {
    backend: (one) => withAttributes(without(one, 'source'), { persistent_state: undefined }),
  });
}
