import {
  attribute,
  change,
  child,
  children,
  element,
  withText,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { onlyNumbersSlots } from '../../../../../vmware/cards.ts';
import { withoutKvm } from '../../../../adapters/linux/libvirt/fit/machine.ts';
import { asNewVm, storedDomain } from '../definition.ts';

/**
 * What a guest needs to boot and that connects to nothing outside the VM. Everything else is left out:
 * network cards, shared folders, ports, host devices, …
 */
const parts = new Set([
  ...['name', 'uuid', 'memory', 'currentMemory', 'vcpu', 'iothreads', 'cpu', 'os', 'features', 'clock'],
  ...['on_poweroff', 'on_reboot', 'on_crash', 'sysinfo', 'devices'],
]);
const devices = new Set(['emulator', 'disk', 'controller', 'video', 'input', 'tpm', 'rng', 'memballoon']);

/** libvirt chooses a socket for it that only this host can open. */
const agentChannel = element('channel', { type: 'unix' }, [
  element('target', { type: 'virtio', name: 'org.qemu.guest_agent.0' }),
]);
/** Many guests ask for a login there, which shows that they have booted. */
const serialPort = (path: string): XmlElement =>
  element('serial', { type: 'file' }, [element('source', { path }), element('target', { port: '0' })]);
/** Without it libvirt gives a VM no screen, unless its definition names a graphics card. It listens on no address. */
const graphics = element('graphics', { type: 'vnc' }, [element('listen', { type: 'none' })]);

/** The guest knows it by its MAC address and its slot. Without a ROM the firmware cannot use it, so only a system sends. */
const cardTo = (port: number, card: XmlElement): XmlElement =>
  element('interface', { type: 'client' }, [
    ...['mac', 'model', 'address'].map((tag) => child(card, tag)),
    element('source', { address: '127.0.0.1', port: String(port) }),
    element('rom', { enabled: 'no' }),
  ]);

interface IsolatedVm {
  uuid: string;
  name: string;
  /** Targets of its disks. */
  disks: ReadonlySet<string>;
  /** Gets what the guest writes to its serial port. */
  serialPath: string;
  /** If given, it keeps its network cards, and their cables end at this port of 127.0.0.1. */
  deadEnd?: number | undefined;
}

/**
 * Returns the definition of a VM that boots on its own and can reach nothing: with the given disks, a guest
 * agent channel, and a serial port whose output goes to a file. The VM ends instead of rebooting. Pure. Throws
 * `storage` if the XML is not a domain.
 */
export function isolatedDomain(xml: string, { uuid, name, disks, serialPath, deadEnd }: IsolatedVm): string {
  const stored = storedDomain(xml);
  const cards = children(child(stored, 'devices'), 'interface').flatMap((card) =>
    deadEnd === undefined ? [] : cardTo(deadEnd, card),
  );
  const domain = change(asNewVm(stored, { uuid, name }), {
    on_reboot: (one) => withText(one, 'destroy'),
    devices: (all) =>
      element('devices', {}, [
        ...devicesOf(all, disks),
        ...cards,
        agentChannel,
        graphics,
        serialPort(serialPath),
      ]),
  });
  const kept = children(domain).filter((one) => parts.has(one.tag) || onlyNumbersSlots(one));
  const { type = 'kvm', 'xmlns:qemu': namespace } = domain.attributes;
  return writeXml(element('domain', { type, 'xmlns:qemu': namespace }, kept));
}

/** True if the VM is defined to run with KVM. */
export const needsKvm = (xml: string): boolean => storedDomain(xml).attributes.type === 'kvm';

/** Returns the definition for a host without KVM: with the best processor that QEMU emulates. Pure. */
export const emulatedDomain = (xml: string): string => writeXml(withoutKvm(storedDomain(xml)));

function devicesOf(all: XmlElement, disks: ReadonlySet<string>): XmlElement[] {
  // The test boot uses its own copy of the TPM state.
  const backend = (one: XmlElement): XmlElement =>
    element('backend', { type: 'emulator', version: one.attributes.version ?? '2.0' }, one.children);
  return children(all)
    .filter((device) => devices.has(device.tag) && isWanted(device, disks))
    .map((device) => (device.tag === 'tpm' ? change(device, { backend }) : device));
}

/** False for drives not in `disks`, such as CD-ROMs, and for devices backed by one of the host. */
function isWanted(device: XmlElement, disks: ReadonlySet<string>): boolean {
  const backend = child(device, 'backend');
  if (device.tag === 'disk') return disks.has(attribute(child(device, 'target'), 'dev'));
  if (device.tag === 'input') return !['evdev', 'passthrough'].includes(attribute(device, 'type'));
  if (device.tag === 'tpm') return attribute(backend, 'type') === 'emulator';
  return device.tag !== 'rng' || (backend !== undefined && attribute(backend, 'model') !== 'egd');
}
