import {
  attribute,
  type Changes,
  change,
  child,
  children,
  element,
  withAttributes,
  without,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { isUnlisted, type Offer, type Say } from './offer.ts';

/** For each kind of device, libvirt's models with QEMU's names for them. Those that can replace another come first. */
const models = {
  'network card': {
    ...{ e1000: 'e1000', e1000e: 'e1000e', virtio: 'virtio-net-pci', rtl8139: 'rtl8139', igb: 'igb' },
    ...{ vmxnet3: 'vmxnet3', pcnet: 'pcnet', ne2k_pci: 'ne2k_pci' },
  },
  'sound card': {
    ich6: 'intel-hda',
    ich9: 'ich9-intel-hda',
    ac97: 'AC97',
    es1370: 'ES1370',
    sb16: 'sb16',
    usb: 'usb-audio',
  },
  'SCSI controller': {
    ...{ 'virtio-scsi': 'virtio-scsi-pci', lsilogic: 'lsi53c895a', lsisas1068: 'mptsas1068' },
    ...{ lsisas1078: 'megasas', vmpvscsi: 'pvscsi', am53c974: 'am53c974', dc390: 'dc390' },
  },
  'USB controller': {
    ...{ 'qemu-xhci': 'qemu-xhci', 'nec-xhci': 'nec-usb-xhci', 'pci-ohci': 'pci-ohci', ehci: 'usb-ehci' },
    ...{ 'piix4-uhci': 'piix4-usb-uhci', 'vt82c686b-uhci': 'vt82c686b-usb-uhci' },
  },
  watchdog: { i6300esb: 'i6300esb', ib700: 'ib700' },
} as const;

/** Replaces devices that this host's QEMU was built or installed without. */
export function fitDevices(domain: XmlElement, offer: Offer, say: Say): XmlElement {
  const lacks = (device: string | undefined): boolean =>
    device !== undefined && offer.devices?.has(device) === false;
  const fitModel = (kind: keyof typeof models, one: XmlElement, name = 'model'): XmlElement => {
    const known = new Map<string, string>(Object.entries(models[kind]));
    const wanted = attribute(one, name);
    const [other] = [...known].find(([, device]) => !lacks(device)) ?? [];
    if (other === undefined || !lacks(known.get(wanted))) return one;
    say(
      `This host's QEMU has no ${kind} ${wanted}, so the VM gets ${other}. The guest needs a driver for it.`,
    );
    const isOnPci = attribute(child(one, 'address'), 'type') === 'pci';
    return withAttributes(isOnPci ? one : without(one, 'address'), { [name]: other });
  };
  const ifThere =
    (device: string, what: string) =>
    (one: XmlElement): XmlElement | undefined => {
      if (!lacks(device)) return one;
      say(`This host's QEMU has no ${what}, so the VM has none.`);
      return undefined;
    };
  const binary = (one: XmlElement): XmlElement => {
    const path = attribute(one, 'path');
    if (path === '' || offer.sizeOf(path) !== undefined) return one;
    say(`This host has no ${path}, so its own virtiofsd shares the VM's folders.`);
    return withAttributes(one, { path: undefined });
  };
  const changes: Changes = {
    interface: (nic) => change(nic, { model: (one) => fitModel('network card', one, 'type') }),
    controller: (one) =>
      fitModel(attribute(one, 'type') === 'usb' ? 'USB controller' : 'SCSI controller', one),
    sound: (one) => fitModel('sound card', one),
    watchdog: (one) => fitModel('watchdog', one),
    redirdev: ifThere('usb-redir', 'USB redirection'),
    smartcard: ifThere('usb-ccid', 'smart card reader'),
    filesystem: (one) => change(one, { binary }),
  };
  return change(domain, {
    devices: (all) => {
      const screens = fitScreens(all, offer, say);
      return change(fitVideo(screens, mayHaveGl(all) && !mayHaveGl(screens), offer, say), changes);
    },
  });
}

/** Only for this host: the encryption and the password of another protocol do not carry over. */
export const localScreen = element('graphics', { type: 'vnc', autoport: 'yes' }, [
  element('listen', { type: 'none' }),
]);

function fitScreens(devices: XmlElement, { domain }: Offer, say: Say): XmlElement {
  const types = children(devices, 'graphics').map((one) => attribute(one, 'type'));
  const lacking = types.filter((type) => isUnlisted(child(domain, 'devices', 'graphics'), 'type', type));
  if (lacking.length === 0) return devices;
  // Channels, USB redirection and sound have types such as `spicevmc`.
  const needsIt = (one: XmlElement): boolean =>
    lacking.some((type) => attribute(one, 'type').startsWith(type));
  const kept = children(devices).flatMap((one) => {
    if (!needsIt(one)) return one;
    return one.tag === 'audio' ? element('audio', { id: one.attributes.id, type: 'none' }) : [];
  });
  say(
    `This host's QEMU has no ${lacking.join(' or ')} display, so the VM loses it and what it carried, such as sound and USB redirection. Minime still shows its screen.`,
  );
  return element('devices', {}, [...kept, types.includes('vnc') ? undefined : localScreen]);
}

/** QEMU does not start if its screen is to listen at an address of the lost host. */
export function fitListening(
  domain: XmlElement,
  isForeign: (address: string) => boolean,
  say: Say,
): XmlElement {
  const local = (one: XmlElement, name: string): XmlElement => {
    const address = attribute(one, name);
    if (!isForeign(address)) return one;
    say(`This host lacks the address ${address}, so the VM's screen listens at 127.0.0.1.`);
    return withAttributes(one, { [name]: '127.0.0.1' });
  };
  const graphics = (screen: XmlElement): XmlElement =>
    change(local(screen, 'listen'), { listen: (one) => local(one, 'address') });
  return change(domain, { devices: (all) => change(all, { graphics }) });
}

const mayHaveGl = (devices: XmlElement): boolean =>
  children(devices, 'graphics').some((one) => attribute(one, 'type') !== 'vnc');

function fitVideo(devices: XmlElement, lostGl: boolean, offer: Offer, say: Say): XmlElement {
  const cards = children(devices, 'video');
  const primary = cards.find((one) => attribute(child(one, 'model'), 'primary') === 'yes') ?? cards[0];
  const video = (card: XmlElement): XmlElement | undefined => {
    const type = attribute(child(card, 'model'), 'type');
    if (isUnlisted(child(offer.domain, 'devices', 'video'), 'modelType', type)) {
      say(
        `This host's QEMU has no graphics card ${type}, so the VM ${card === primary ? 'gets vga' : 'loses its further one'}.`,
      );
      return card === primary
        ? element('video', {}, [element('model', { type: 'vga' }), child(card, 'address')])
        : undefined;
    }
    if (!lostGl || attribute(child(card, 'model', 'acceleration'), 'accel3d') !== 'yes') return card;
    say('The VM has no display with OpenGL on this host, so its 3D acceleration is off.');
    return change(card, { model: (one) => without(one, 'acceleration') });
  };
  return change(devices, { video });
}
