import { MinimeError } from '../../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { attribute, child, children, parseXml, text, type XmlElement } from '../../../../../util/xml.ts';
import type { VmHostDevice, VmNic, VmSpec } from '../../../../ports/hypervisor.ts';
import { hostThingsOf } from '../needs/hostThings.ts';
import { copyMarkOf } from './copyMark.ts';
import { damageOf } from './damageNote.ts';
import { vmDiskOf } from './disk.ts';
import { secretsOfDisks } from './diskSecrets.ts';
import { isIrreplaceable } from './domainDevices.ts';

/**
 * What a VM needs from its host, from its inactive domain XML. Throws `invalid-input` if the XML is not a
 * domain.
 */
export function parseDomain(xml: string): VmSpec & { uuid: string; name: string } {
  const domain = parseXml(xml, 'domain');
  const uuid = vmUuidSchema.safeParse(text(child(domain, 'uuid')));
  const name = text(child(domain, 'name'));
  if (!uuid.success || name === '') {
    throw new MinimeError({ kind: 'invalid-input', message: 'libvirt gave a domain without name or uuid.' });
  }
  const os = child(domain, 'os');
  const devices = child(domain, 'devices');
  const type = child(os, 'type');
  const damage = damageOf(domain);
  const hostThings = hostThingsOf(domain);
  const nvram = child(os, 'nvram');
  // Since libvirt 8.5 the path can be in a `<source>` element, and libvirt keeps it there.
  const nvramPath = text(nvram) || attribute(child(nvram, 'source'), 'file');
  const secrets = [...new Set(secretsOfDisks(devices).map((secret) => secret.uuid || secret.usage))];
  return {
    uuid: uuid.data,
    name,
    memory: bytesOf(child(domain, 'memory')),
    ...(child(child(domain, 'memoryBacking'), 'hugepages') === undefined ? {} : { hugePages: true as const }),
    vcpus: Math.max(1, Number(text(child(domain, 'vcpu'))) || 1),
    arch: attribute(type, 'arch'),
    machine: attribute(type, 'machine'),
    accelerated: attribute(domain, 'type') === 'kvm',
    cpu: cpuOf(child(domain, 'cpu')),
    disks: children(devices, 'disk').map(vmDiskOf),
    nics: children(devices, 'interface').map(nicOf),
    hostDevices: hostDevicesOf(devices),
    files: filesOf(os, devices),
    ...(hostThings.length === 0 ? {} : { hostThings }),
    tpm: tpmOf(devices),
    ...(secrets.length === 0 ? {} : { secrets }),
    ...(nvramPath === '' ? {} : { nvramPath }),
    damage,
    copyMark: copyMarkOf(domain),
  };
}

/** libvirt's unit names: "KB" is 1000 bytes, "KiB" and "k" are 1024. The default is KiB. */
const units: Record<string, number> = {
  b: 1,
  bytes: 1,
  kb: 1e3,
  k: 2 ** 10,
  kib: 2 ** 10,
  mb: 1e6,
  m: 2 ** 20,
  mib: 2 ** 20,
  gb: 1e9,
  g: 2 ** 30,
  gib: 2 ** 30,
  tb: 1e12,
  t: 2 ** 40,
  tib: 2 ** 40,
};

function bytesOf(memory: XmlElement | undefined): number {
  const unit = units[(attribute(memory, 'unit') || 'KiB').toLowerCase()] ?? 2 ** 10;
  return (Number(text(memory)) || 0) * unit;
}

function cpuOf(cpu: XmlElement | undefined): VmSpec['cpu'] {
  const mode = attribute(cpu, 'mode');
  const model = text(child(cpu, 'model'));
  switch (mode) {
    case 'host-passthrough':
    case 'host-model':
    case 'maximum':
      return { mode };
    default:
      return model === '' ? { mode: 'default' } : { mode: 'custom', model };
  }
}

function nicOf(nic: XmlElement): VmNic {
  const source = child(nic, 'source');
  switch (attribute(nic, 'type')) {
    case 'bridge':
      return { kind: 'bridge', bridge: attribute(source, 'bridge') };
    case 'network':
      return { kind: 'network', network: attribute(source, 'network') };
    case 'direct':
      return { kind: 'direct', interface: attribute(source, 'dev') };
    default:
      return { kind: 'other' };
  }
}

function hostDevicesOf(devices: XmlElement | undefined): VmHostDevice[] {
  const passed = children(devices, 'hostdev').map((device) => {
    const type = attribute(device, 'type') || attribute(device, 'mode');
    const name = `${type.toUpperCase()} device ${addressOf(child(device, 'source'))}`.trim();
    const isOptional = attribute(child(device, 'source'), 'startupPolicy') === 'optional';
    return {
      name,
      replaceable: !isIrreplaceable(device),
      ...(isOptional ? { optional: true as const } : {}),
    };
  });
  const cards = children(devices, 'interface')
    .filter((nic) => attribute(nic, 'type') === 'hostdev')
    .map((nic) => ({
      name: `network card ${addressOf(child(nic, 'source'))}`.trim(),
      replaceable: !isIrreplaceable(nic),
    }));
  const ports = ['serial', 'parallel', 'channel']
    .flatMap((name) => children(devices, name))
    .filter((port) => attribute(port, 'type') === 'dev')
    .map((port) => `port ${attribute(child(port, 'source'), 'path')}`);
  const drives = children(devices, 'disk')
    .filter((disk) => attribute(disk, 'type') === 'nvme')
    .map((disk) => `NVMe drive ${addressOf(child(disk, 'source'))}`);
  const irreplaceable = [...ports, ...drives].map((name) => ({ name, replaceable: false }));
  return [...passed, ...cards, ...irreplaceable];
}

function addressOf(source: XmlElement | undefined): string {
  const address = child(source, 'address');
  const uuid = attribute(address, 'uuid');
  if (uuid !== '') return uuid;
  const number = (name: string, digits: number): string =>
    Number(attribute(address, name)).toString(16).padStart(digits, '0');
  if (attribute(address, 'slot') !== '') {
    return `${number('domain', 4)}:${number('bus', 2)}:${number('slot', 2)}.${number('function', 1)}`;
  }
  const vendor = attribute(child(source, 'vendor'), 'id');
  if (vendor !== '') return `${vendor}:${attribute(child(source, 'product'), 'id')}`;
  return attribute(child(source, 'adapter'), 'name');
}

function filesOf(os: XmlElement | undefined, devices: XmlElement | undefined): VmSpec['files'] {
  const boot = ['kernel', 'initrd', 'dtb'].map((purpose) => ({ purpose, path: text(child(os, purpose)) }));
  // Firmware below /usr belongs to a package. Deployment makes sure that every host has it.
  const loader = { purpose: 'firmware', path: text(child(os, 'loader')) };
  const folders = children(devices, 'filesystem').map((folder) => ({
    purpose: 'shared folder',
    path: attribute(child(folder, 'source'), 'dir') || attribute(child(folder, 'source'), 'file'),
  }));
  return [...boot, ...(loader.path.startsWith('/usr/') ? [] : [loader]), ...folders].filter(
    ({ path }) => path !== '',
  );
}

function tpmOf(devices: XmlElement | undefined): VmSpec['tpm'] {
  const backend = attribute(child(child(devices, 'tpm'), 'backend'), 'type');
  if (backend === '') return 'none';
  return backend === 'emulator' ? 'emulated' : 'passthrough';
}
