import {
  attribute,
  change,
  child,
  children,
  element,
  withAttributes,
  withChildren,
  without,
  type XmlElement,
} from '../../../../util/xml.ts';
import { onlyNumbersSlots } from '../../../../vmware/cards.ts';
import { takesInterface } from '../../../adapters/linux/libvirt/definitions/domainDevices.ts';

/** What a new VM gets instead of a device of the original: undefined for nothing. `what`: for the admin. */
interface Rule {
  what: string;
  instead: (device: XmlElement) => XmlElement | undefined;
}

const typeOf = (device: XmlElement | undefined): string => attribute(device, 'type');
const only = (what: string, isOwn: (device: XmlElement) => boolean): Rule => ({
  what,
  instead: (device) => (isOwn(device) ? device : undefined),
});
const never = (what: string): Rule => only(what, () => false);

/** libvirt chooses the path of a socket that has none. Any other target is a file, socket, device or port of the host. */
function ownPort(port: XmlElement): XmlElement {
  const isOwn = ['', 'pty', 'null', 'vc', 'spicevmc', 'spiceport', 'qemu-vdagent', 'dbus'].includes(
    typeOf(port),
  );
  if (isOwn) return without(port, 'log');
  const bare = without(port, 'log', 'source', 'protocol');
  return port.tag === 'channel' && typeOf(port) === 'unix'
    ? bare
    : withAttributes(bare, { type: 'pty', tty: undefined });
}
const port: Rule = { what: 'the file, socket or device that a port leads to', instead: ownPort };

function ownNic(nic: XmlElement): XmlElement | undefined {
  if (
    !['bridge', 'network', 'direct', 'user', 'mcast', 'client', 'null', 'vds'].includes(typeOf(nic)) ||
    takesInterface(nic)
  )
    return undefined;
  return without(nic, 'portForward');
}

function ownScreen(graphics: XmlElement): XmlElement {
  const ports = ['port', 'tlsPort', 'websocket'].filter((name) => Number(graphics.attributes[name]) > 0);
  const automatic =
    ports.length === 0 ? {} : { ...Object.fromEntries(ports.map((name) => [name, '-1'])), autoport: 'yes' };
  const listening = change(graphics, { listen: (one) => withAttributes(one, { socket: undefined }) });
  return withAttributes(listening, { ...automatic, socket: undefined });
}

/** Devices that consist of nothing but the VM's own memory, or that any number of VMs can use. Disks are decided elsewhere. */
const harmless = [
  'emulator',
  'disk',
  'controller',
  'video',
  'sound',
  'hub',
  'memballoon',
  'watchdog',
  'panic',
  'iommu',
  'rng',
  'crypto',
  'redirfilter',
  'nvram',
];

/** With `harmless`, every device in libvirt's schema. */
const rules: Readonly<Record<string, Rule>> = {
  serial: port,
  parallel: port,
  console: port,
  channel: port,
  interface: { what: 'a card, socket or port of the host that a network interface uses', instead: ownNic },
  graphics: { what: 'the fixed port or socket of the screen', instead: ownScreen },
  vsock: {
    what: 'its fixed vsock address',
    instead: (vsock) =>
      attribute(child(vsock, 'cid'), 'auto') === 'no'
        ? withChildren(vsock, element('cid', { auto: 'yes' }))
        : vsock,
  },
  tpm: {
    what: 'the TPM of the host, or the place of its TPM state',
    instead: (tpm) =>
      typeOf(child(tpm, 'backend')) === 'emulator'
        ? change(tpm, { backend: (one) => without(one, 'source') })
        : undefined,
  },
  audio: {
    what: 'the file that its sound goes to',
    instead: (audio) =>
      typeOf(audio) === 'file' ? element('audio', { id: audio.attributes.id, type: 'none' }) : audio,
  },
  filesystem: only(
    'a shared folder that it can write to',
    (folder) => child(folder, 'readonly') !== undefined,
  ),
  input: only('an input device of the host', (input) => !['evdev', 'passthrough'].includes(typeOf(input))),
  memory: only('memory that is kept in a file', (memory) => child(memory, 'source', 'path') === undefined),
  redirdev: only('a redirected USB device', (device) => typeOf(device) === 'spicevmc'),
  smartcard: only('a smart card', (card) => typeOf(card) === 'spicevmc'),
  hostdev: never('a device of the host'),
  shmem: never('shared memory'),
  lease: never('its leases'),
  pstore: never('the persistent store of its kernel'),
};

export const isKnownDevice = (tag: string): boolean => harmless.includes(tag) || Object.hasOwn(rules, tag);

/**
 * Takes from the definition of a copy what can exist only once or can be written, and whatever is not known. `lacks` names
 * it. Pure.
 */
export function separateNewVm(domain: XmlElement): { domain: XmlElement; lacks: string[] } {
  const lacks = new Set<string>();
  const own = (device: XmlElement): XmlElement | undefined => {
    if (harmless.includes(device.tag)) return device;
    const { what, instead } =
      (isKnownDevice(device.tag) ? rules[device.tag] : undefined) ?? never(`<${device.tag}>`);
    const changed = instead(device);
    if (JSON.stringify(changed) !== JSON.stringify(device)) lacks.add(what);
    // Like the MAC address, these name the original's card: libvirt makes new ones.
    return changed?.tag === 'interface'
      ? change(without(changed, 'target'), {
          virtualport: (one) =>
            change(one, {
              parameters: (all) => withAttributes(all, { interfaceid: undefined, instanceid: undefined }),
            }),
        })
      : changed;
  };
  // They can name any file, socket or device.
  const ofQemu = children(domain).flatMap((one) =>
    one.tag.endsWith(':commandline') && !onlyNumbersSlots(one) ? one.tag : [],
  );
  if (ofQemu.length > 0) lacks.add('its options for QEMU itself');
  const devices = (all: XmlElement): XmlElement => element('devices', {}, children(all).map(own));
  return { domain: change(without(domain, ...ofQemu, 'hwuuid'), { devices }), lacks: [...lacks] };
}
