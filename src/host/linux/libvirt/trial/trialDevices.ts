import { attribute, child, children, type XmlNode } from '../../../util/xml.ts';
import { takesInterface } from '../definitions/domainDevices.ts';

export interface TrialDevices {
  devices: XmlNode;
  /** Empty disks that the caller must create. */
  disks: string[];
  /** Devices that the trial leaves out, in words. */
  leftOut: string[];
}

/** Returns the device for the trial. Undefined if the trial leaves it out. */
type Change = (device: XmlNode) => XmlNode | undefined;

const without = (node: XmlNode, names: readonly string[]): XmlNode =>
  Object.fromEntries(Object.entries(node).filter(([name]) => !names.includes(name)));
const only = (node: XmlNode, names: readonly string[]): XmlNode =>
  Object.fromEntries(Object.entries(node).filter(([name]) => names.includes(name)));

/** A port could lead to a file, a socket or a port of the host. */
const silentPort: Change = (port) => ({
  ...without(port, ['source', 'log', 'protocol', 'alias', '@tty']),
  '@type': 'null',
});

const changes: Readonly<Record<string, Change>> = {
  interface: trialNic,
  serial: silentPort,
  parallel: silentPort,
  channel: (channel) =>
    ['spicevmc', 'qemu-vdagent'].includes(attribute(channel, 'type')) ? channel : silentPort(channel),
  // libvirt adds the console of the serial port itself.
  console: (console) =>
    ['', 'serial'].includes(attribute(child(console, 'target'), 'type')) ? undefined : silentPort(console),
  graphics: trialGraphics,
  audio: (audio) => ({ '@id': attribute(audio, 'id') || '1', '@type': 'none' }),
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
  vsock: (vsock) => ({ ...without(vsock, ['alias']), cid: { '@auto': 'yes' } }),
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
  all: XmlNode | undefined,
  place: (index: number) => string,
  ownCardNetworks: ReadonlySet<string>,
): TrialDevices {
  const hasOwnCard = (nic: XmlNode): boolean =>
    attribute(nic, 'type') === 'hostdev' ||
    takesInterface(nic) ||
    ownCardNetworks.has(attribute(child(nic, 'source'), 'network'));
  const given: XmlNode = {
    ...without(all ?? {}, ['hostdev']),
    interface: children(all, 'interface').filter((nic) => !hasOwnCard(nic)),
  };
  const devices: Record<string, unknown> = { ...given };
  const leftOut: string[] = [];
  for (const [name, change] of Object.entries(changes)) {
    const there = children(given, name);
    if (there.length === 0) continue;
    const changed = there.flatMap((device) => change(device) ?? []);
    devices[name] = changed;
    const word = words[name];
    if (changed.length < there.length && word !== undefined) leftOut.push(word);
  }
  const disks: string[] = [];
  devices.disk = children(given, 'disk').map((disk, index) => {
    const isDrive = ['cdrom', 'floppy'].includes(attribute(disk, 'device'));
    if (!isDrive) disks.push(place(index));
    return trialDisk(disk, isDrive ? undefined : place(index));
  });
  return { devices, disks, leftOut };
}

/**
 * Drives are empty, and every other disk becomes an empty one. We check the VM's own disks separately,
 * without writing to them.
 */
function trialDisk(disk: XmlNode, path: string | undefined): XmlNode {
  const driver = only(child(disk, 'driver') ?? {}, [
    '@iothread',
    '@queues',
    '@queue_size',
    '@iommu',
    '@packed',
  ]);
  return {
    ...only(disk, ['target', 'boot', 'address', 'readonly', 'serial', 'wwn', 'vendor', 'product']),
    '@type': 'file',
    '@device': path === undefined ? attribute(disk, 'device') : 'disk',
    driver: { '@name': 'qemu', '@type': 'raw', ...driver },
    ...(path === undefined ? {} : { source: { '@file': path } }),
  };
}

/** Types that need nothing except what the host has. */
const nicKinds = ['bridge', 'network', 'direct', 'user'];
/** These types announce the VM to the switch. */
const announcing = ['802.1Qbg', '802.1Qbh'];

function trialNic(nic: XmlNode): XmlNode | undefined {
  if (!nicKinds.includes(attribute(nic, 'type'))) return undefined;
  const port = child(nic, 'virtualport');
  const backend = attribute(child(nic, 'backend'), 'type');
  const quiet = port === undefined || announcing.includes(attribute(port, 'type'));
  return {
    // libvirt assigns a new MAC address.
    ...without(nic, ['mac', 'target', 'alias', 'script', 'backend', 'portForward', 'virtualport']),
    // QEMU may have been built without one of its own.
    ...(backend === '' ? {} : { backend: { '@type': backend } }),
    source: without(child(nic, 'source') ?? {}, ['@portid']),
    // The id in it would tell a network controller which VM this is.
    ...(quiet ? {} : { virtualport: only(port, ['@type']) }),
    link: { '@state': 'down' },
  };
}

/** Tests that QEMU supports this type. Nothing can connect to it. */
function trialGraphics(graphics: XmlNode): XmlNode | undefined {
  const type = attribute(graphics, 'type');
  if (type === 'egl-headless') return graphics;
  return ['vnc', 'spice'].includes(type) ? { '@type': type, listen: { '@type': 'none' } } : undefined;
}

function trialTpm(tpm: XmlNode): XmlNode | undefined {
  const backend = child(tpm, 'backend');
  if (attribute(backend, 'type') !== 'emulator') return undefined;
  return { ...tpm, backend: without(backend ?? {}, ['@persistent_state', 'source']) };
}
