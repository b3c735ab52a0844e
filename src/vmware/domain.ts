import type { Finding } from '../contract/finding.ts';
import { limits } from '../contract/limits.ts';
import { element, writeXml, type XmlElement } from '../util/xml.ts';
import { cardsOf, type Networks } from './cards.ts';
import { bootsFromIde, drivesOf, targetsOf } from './drives.ts';
import type { Machine } from './machine.ts';

export { targetsOf };

export interface DomainOptions {
  /** A card on any other port group is there, but not connected. */
  networks: Networks;
  pathOf(slot: string): string;
  format: 'raw' | 'qcow2';
  /** Default: true. */
  hasKvm?: boolean | undefined;
  /** The names in QEMU's `-device help`. Default: it has all. */
  devices?: ReadonlySet<string> | undefined;
}

/** Without what XML cannot hold. */
const xmlText = (text: string): string => text.replace(/(?![\t\n])[\p{Cc}\p{Cs}\ufffe\uffff]/gu, '');

/** A name that libvirt takes, and that can begin the name of a file. */
export function domainName(name: string): string {
  const safe = xmlText(name)
    .replace(/[/\t\n]/g, '_')
    .replace(/^[\s.-]+/, '');
  const characters = Array.from(safe.slice(0, 200)).slice(0, 100);
  while (new TextEncoder().encode(characters.join('')).length > 150) characters.pop();
  return characters.join('').trim() || 'vm';
}

const on = (tag: string): XmlElement => element(tag, { state: 'on' });

function osOf(machine: Machine, name: string): XmlElement {
  const type = element('type', { arch: 'x86_64', machine: bootsFromIde(machine) ? 'pc' : 'q35' }, 'hvm');
  if (machine.firmware === 'bios') return element('os', {}, [type]);
  const enabled = machine.secureBoot ? 'yes' : 'no';
  const features = ['enrolled-keys', 'secure-boot'].map((one) => element('feature', { enabled, name: one }));
  // Where libvirt would put them anyway. Failover and backups take them along only if the definition says so.
  const nvram = element('nvram', {}, `/var/lib/libvirt/qemu/nvram/${name}_VARS.fd`);
  return element('os', { firmware: 'efi' }, [type, element('firmware', {}, features), nvram]);
}

function cpuOf({ vcpus, coresPerSocket }: Machine, hasKvm: boolean): XmlElement {
  const cores = vcpus % coresPerSocket === 0 ? coresPerSocket : 1;
  return element('cpu', { mode: hasKvm ? 'host-model' : 'maximum' }, [
    element('topology', { sockets: String(vcpus / cores), cores: String(cores), threads: '1' }),
  ]);
}

const hyperv = element('hyperv', {}, [
  on('relaxed'),
  on('vapic'),
  element('spinlocks', { state: 'on', retries: '8191' }),
]);

const usualDevices = [
  element('channel', { type: 'unix' }, [
    element('target', { type: 'virtio', name: 'org.qemu.guest_agent.0' }),
  ]),
  element('input', { type: 'tablet', bus: 'usb' }),
  element('graphics', { type: 'vnc', autoport: 'yes' }, [
    element('listen', { type: 'address', address: '127.0.0.1' }),
  ]),
  element('video', {}, [element('model', { type: 'vga' })]),
];

const notesCut = (name: string): Finding => ({
  id: 'vmware-settings-left-out',
  severity: 'info',
  subject: name,
  title: `On KVM, the notes of ${name} end after ${limits.importNotes.value} characters.`,
});

/**
 * libvirt's definition of the machine, with hardware for which its guest has drivers already. `findings`: those of the
 * machine, and what differs on this host.
 */
export function domainOf(
  machine: Machine,
  options: DomainOptions,
): { xml: string; targets: Map<string, string>; findings: Finding[] } {
  const { hasKvm = true } = options;
  const has = (device: string): boolean => options.devices?.has(device) ?? true;
  const drives = drivesOf(machine, { ...options, has });
  const cards = cardsOf(machine, { networks: options.networks, has });
  const name = domainName(machine.name);
  // Each step of a restore or a start parses the definition anew, which takes half a second with the longest notes.
  const notes = machine.annotation.slice(0, limits.importNotes.value);
  const namespace = cards.ofQemu.length === 0 ? undefined : 'http://libvirt.org/schemas/domain/qemu/1.0';
  const domain = element('domain', { type: hasKvm ? 'kvm' : 'qemu', 'xmlns:qemu': namespace }, [
    element('name', {}, name),
    machine.uuid === undefined ? undefined : element('uuid', {}, machine.uuid),
    machine.hasGenerationId ? element('genid') : undefined,
    name === machine.name
      ? undefined
      : element('title', {}, xmlText(machine.name.slice(0, limits.importValue.value)).replaceAll('\n', ' ')),
    machine.annotation === '' ? undefined : element('description', {}, xmlText(notes)),
    element('memory', { unit: 'KiB' }, String(machine.memory / 1024)),
    element('vcpu', {}, String(machine.vcpus)),
    osOf(machine, name),
    element('features', {}, [
      element('acpi'),
      element('apic'),
      machine.isWindows && hasKvm ? hyperv : undefined,
      // Otherwise what is left of VMware Tools takes QEMU for VMware.
      element('vmport', { state: 'off' }),
      machine.secureBoot ? on('smm') : undefined,
    ]),
    cpuOf(machine, hasKvm),
    element('clock', { offset: (machine.hasLocalClock ?? machine.isWindows) ? 'localtime' : 'utc' }),
    element('on_reboot', {}, 'restart'),
    element('devices', {}, [...drives.devices, ...cards.devices, ...usualDevices]),
    ...cards.ofQemu,
  ]);
  return {
    xml: writeXml(domain, '\n'),
    targets: targetsOf(machine),
    findings: [
      ...machine.findings,
      ...drives.findings,
      ...cards.findings,
      ...(notes === machine.annotation ? [] : [notesCut(name)]),
    ],
  };
}
