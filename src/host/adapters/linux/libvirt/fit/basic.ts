import {
  attribute,
  type Changes,
  change,
  child,
  children,
  element,
  text,
  withChildren,
  without,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { onlyNumbersSlots } from '../../../../../vmware/cards.ts';
import { localScreen } from './devices.ts';
import { isUnlisted, type Offer, type Say } from './offer.ts';
import { withoutAny } from './resources.ts';

const parts = [
  ...[
    'name',
    'uuid',
    'genid',
    'title',
    'description',
    'metadata',
    'memory',
    'currentMemory',
    'vcpu',
    'sysinfo',
  ],
  ...['os', 'features', 'cpu', 'clock', 'on_poweroff', 'on_reboot', 'on_crash', 'devices'],
];
const ofDisk = [
  'driver',
  'source',
  'backingStore',
  'target',
  'auth',
  'encryption',
  'readonly',
  'shareable',
  'serial',
  'wwn',
  'blockio',
  'boot',
  'address',
];
const ofCard = [
  'mac',
  'source',
  'model',
  'vlan',
  'virtualport',
  'port',
  'filterref',
  'link',
  'boot',
  'address',
];

/**
 * The way out if a host refuses a definition for a reason that nothing here knows: only what a guest needs to find its
 * disks and its network. Their controllers and addresses stay, since guests name devices by them.
 */
export function withBasicHardware(domain: XmlElement, offer: Offer, say: Say): XmlElement {
  const gone = new Set<string>();
  const only = (node: XmlElement, isKept: (one: XmlElement) => boolean): XmlElement => {
    for (const one of children(node)) if (!isKept(one)) gone.add(one.tag);
    return element(node.tag, node.attributes, children(node).filter(isKept));
  };
  const among =
    (tags: readonly string[]) =>
    ({ tag }: XmlElement): boolean =>
      tags.includes(tag);
  const changes: Changes = {
    disk: (one) =>
      change(only(one, among(ofDisk)), {
        driver: ({ attributes: { name, type, cache } }) => element('driver', { name, type, cache }),
      }),
    interface: (one) => only(one, among(ofCard)),
    controller: (one) => without(one, 'driver'),
  };
  const most = Number(attribute(child(offer.domain, 'vcpu'), 'max')) || Number.POSITIVE_INFINITY;
  const basic = change(
    only(domain, (one) => among(parts)(one) || onlyNumbersSlots(one)),
    {
      vcpu: (one) =>
        element('vcpu', {}, String(Math.min(most, Number(attribute(one, 'current') || text(one))))),
      cpu: () => undefined,
      os: (os) =>
        text(child(os, 'loader')) === '' ? os : element('os', {}, without(os, 'firmware').children),
      features: (all) => only(all, among(['acpi', 'apic', 'pae', 'smm', 'gic'])),
      clock: (clock) => without(clock, 'timer'),
      devices: (all) =>
        element('devices', {}, [
          ...children(
            change(
              only(without(all, 'emulator', 'graphics', 'video', 'audio'), (one) => isBasic(one, offer)),
              changes,
            ),
          ),
          localScreen,
        ]),
    },
  );
  say(
    `The VM gets basic hardware: this host's CPU, a plain screen, and no tuning.${gone.size === 0 ? '' : ` These parts of its definition are left out: ${[...gone].join(', ')}.`}`,
  );
  const cpu = element('cpu', { mode: attribute(domain, 'type') === 'kvm' ? 'host-model' : 'maximum' }, [
    // Windows uses only a few sockets.
    text(child(basic, 'vcpu')) === text(child(domain, 'vcpu')) ? child(domain, 'cpu', 'topology') : undefined,
  ]);
  return withoutAny(withChildren(basic, cpu), ({ tag }) => tag === 'seclabel');
}

function isBasic(device: XmlElement, { domain }: Offer): boolean {
  const type = attribute(device, 'type');
  switch (device.tag) {
    case 'disk':
      return attribute(device, 'device') !== 'floppy';
    case 'controller':
      return ['pci', 'scsi', 'sata', 'ide', 'usb', 'nvme', 'virtio-serial'].includes(type);
    case 'interface':
      return ['network', 'bridge', 'direct', 'user'].includes(type);
    case 'input':
      return ['mouse', 'keyboard', 'tablet'].includes(type);
    case 'serial':
    case 'console':
      return type === 'pty';
    case 'channel':
      return attribute(child(device, 'target'), 'name') === 'org.qemu.guest_agent.0';
    case 'tpm':
      return (
        attribute(child(device, 'backend'), 'type') === 'emulator' &&
        !isUnlisted(child(domain, 'devices', 'tpm'), 'backendModel', 'emulator')
      );
    default:
      return device.tag === 'memballoon';
  }
}
