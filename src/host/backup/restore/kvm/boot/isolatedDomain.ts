import { MinimeError } from '../../../../../contract/errors.ts';
import {
  attributesOf,
  childrenOf,
  type Element,
  parseElements,
  setText,
  without,
  writeElements,
} from '../elements.ts';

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
const agentChannel: Element = {
  channel: [{ target: [], ':@': { type: 'virtio', name: 'org.qemu.guest_agent.0' } }],
  ':@': { type: 'unix' },
};
/** Many guests ask for a login there, which shows that they have booted. */
const serialPort = (path: string): Element => ({
  serial: [
    { source: [], ':@': { path } },
    { target: [], ':@': { port: '0' } },
  ],
  ':@': { type: 'file' },
});
/**
 * Without it libvirt gives a VM no screen, unless its definition names a graphics card. It listens on no
 * address.
 */
const graphics: Element = {
  graphics: [{ listen: [], ':@': { type: 'none' } }],
  ':@': { type: 'vnc' },
};

interface IsolatedVm {
  uuid: string;
  name: string;
  /** Targets of its disks. */
  disks: ReadonlySet<string>;
  /** Gets what the guest writes to its serial port. */
  serialPath: string;
}

/**
 * Returns the definition of a VM that boots on its own and can reach nothing: with the given disks, a guest
 * agent channel, and a serial port whose output goes to a file. The VM ends instead of rebooting. Pure. Throws
 * `storage` if the XML is not a domain.
 */
export function isolatedDomain(xml: string, { uuid, name, disks, serialPath }: IsolatedVm): string {
  const document = parseElements(xml);
  const domain = document.find((element) => 'domain' in element);
  if (domain === undefined)
    throw new MinimeError({ kind: 'storage', message: 'The definition in this restore point is no domain.' });
  const kept = (domain.domain as Element[]).filter((element) => parts.has(nameOf(element)));
  for (const element of kept) {
    if ('uuid' in element) setText(element, 'uuid', uuid);
    if ('name' in element) setText(element, 'name', name);
    if ('on_reboot' in element) setText(element, 'on_reboot', 'destroy');
    if ('sysinfo' in element) element.sysinfo = withoutUuid(element.sysinfo as Element[]);
    if ('devices' in element)
      element.devices = devicesOf(element.devices as Element[], disks).concat(serialPort(serialPath));
  }
  const { type = 'kvm' } = attributesOf(domain);
  return writeElements([{ domain: kept, ':@': { type } }]);
}

/** True if the VM is defined to run with KVM. */
export const needsKvm = (xml: string): boolean =>
  parseElements(xml).some((element) => 'domain' in element && attributesOf(element).type === 'kvm');

/** Returns the definition for a host without KVM: with the best processor that QEMU emulates. Pure. */
export function emulatedDomain(xml: string): string {
  const kept = without(childrenOf(parseElements(xml), 'domain') ?? [], ['cpu']);
  for (const element of kept) {
    if ('features' in element)
      element.features = without(element.features, ['kvm', 'hyperv', 'pvspinlock', 'pmu']);
    if ('clock' in element) element.clock = without(element.clock, ['timer']);
  }
  return writeElements([
    { domain: [...kept, { cpu: [], ':@': { mode: 'maximum' } }], ':@': { type: 'qemu' } },
  ]);
}

const nameOf = (element: Element): string => Object.keys(element).find((key) => key !== ':@') ?? '';

function devicesOf(given: Element[], disks: ReadonlySet<string>): Element[] {
  const kept = given.filter((device) => devices.has(nameOf(device)) && isWanted(device, disks));
  for (const device of kept) {
    // The test boot uses its own copy of the TPM state.
    if ('tpm' in device) {
      for (const backend of (device.tpm as Element[]).filter((each) => 'backend' in each))
        backend[':@'] = { type: 'emulator', version: attributesOf(backend).version ?? '2.0' };
    }
  }
  return [...kept, agentChannel, graphics];
}

/** False for drives not in `disks`, such as CD-ROMs, and for devices backed by one of the host. */
function isWanted(device: Element, disks: ReadonlySet<string>): boolean {
  if ('disk' in device) {
    const target = (device.disk as Element[]).find((each) => 'target' in each);
    return target !== undefined && disks.has(attributesOf(target).dev ?? '');
  }
  const { type = '' } = attributesOf(device);
  if ('input' in device) return !['evdev', 'passthrough'].includes(type);
  if ('tpm' in device) return childrenOf([device], 'tpm')?.some(isEmulated) === true;
  if ('rng' in device)
    return (device.rng as Element[]).some((each) => 'backend' in each && attributesOf(each).model !== 'egd');
  return true;
}

const isEmulated = (element: Element): boolean =>
  'backend' in element && attributesOf(element).type === 'emulator';

/** libvirt refuses a VM whose firmware reports a different UUID. */
function withoutUuid(sysinfo: Element[]): Element[] {
  return sysinfo.map((part) =>
    'system' in part
      ? {
          ...part,
          system: (part.system as Element[]).filter((entry) => attributesOf(entry).name !== 'uuid'),
        }
      : part,
  );
}
