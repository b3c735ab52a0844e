import { expect, it } from 'vitest';
import { element, parseXml, writeXml, type XmlElement } from '../../../../util/xml.ts';
import { fitDevices } from './devices.ts';
import { fitFirmware } from './firmware.ts';
import { nearestMachine } from './machine.ts';
import { type Offer } from './offer.ts';

/** Hosts that the lab does not have. `test/lab/otherHost.lab.test.ts` asks a real libvirt. */

const offer: Offer = {
  host: undefined,
  domain: undefined,
  devices: undefined,
  firmwares: [],
  sizeOf: () => undefined,
  lacksCpu: false,
};
const domainOf = (inner: string): XmlElement => parseXml(`<domain type='kvm'>${inner}</domain>`, 'domain');
const debian = 'pc q35 pc-i440fx-2.4! pc-i440fx-7.2 pc-i440fx-8.2 pc-i440fx-10.0 pc-q35-7.2 pc-q35-10.0';
const rhel = 'pc q35 pc-i440fx-rhel7.6.0! pc-q35-rhel8.6.0! pc-q35-rhel9.4.0 pc-q35-rhel9.2.0';

it.each([
  ['pc-i440fx-2.1', debian, 'pc-i440fx-7.2'],
  ['pc-i440fx-2.4', debian, 'pc-i440fx-2.4'],
  ['pc-0.12', debian, 'pc-i440fx-7.2'],
  ['rhel6.6.0', debian, 'pc-i440fx-7.2'],
  ['pc-i440fx-noble-hpb', debian, 'pc-i440fx-8.2'],
  ['pc-q35-plucky', debian, 'pc-q35-10.0'],
  ['ubuntu-q35', debian, 'pc-q35-10.0'],
  ['pc-q35-11.1', debian, 'pc-q35-10.0'],
  ['pc-q35-rhel8.6.0', debian, 'pc-q35-7.2'],
  ['pc-q35-10.0', rhel, 'pc-q35-rhel9.4.0'],
  ['pc-i440fx-7.2', rhel, 'pc-i440fx-rhel7.6.0'],
  ['virt-rhel9.2.0', 'virt virt-9.2', 'virt-9.2'],
  ['microvm', rhel, 'microvm'],
])('the machine type %s keeps its chipset', (wanted, names, right) => {
  const offered = names
    .split(' ')
    .map((name) =>
      element('machine', { deprecated: name.endsWith('!') ? 'yes' : undefined }, name.replace('!', '')),
    );
  expect(nearestMachine(wanted, offered)).toBe(right);
});

it('replaces only the devices that QEMU is known to lack', () => {
  const domain =
    domainOf(`<devices><controller type='scsi' model='lsilogic'/><controller type='usb' model='nec-xhci'/>
    <interface><mac address='m'/><model type='vmxnet3'/></interface><sound model='ac97'/><redirdev type='tcp'/></devices>`);
  const devices = new Set(['virtio-scsi-pci', 'nec-usb-xhci', 'qemu-xhci', 'e1000e', 'intel-hda']);
  const notes: string[] = [];
  const say = (note: string): void => void notes.push(note);
  expect(fitDevices(domain, offer, say)).toEqual(domain);
  expect(writeXml(fitDevices(domain, { ...offer, devices }, say))).toMatch(
    /virtio-scsi.*nec-xhci.*address="m".*e1000e.*ich6"\/><\/devices>/,
  );
  expect(notes).toHaveLength(4);
});

/** With the sizes of OVMF's builds of 2 and 4 MiB. */
function variables(mib: 2 | 4, content: string): Buffer {
  const volume = Buffer.alloc(mib === 2 ? 131_072 : 540_672, 0xff);
  volume.write('_FVH', 40);
  volume.writeUInt16LE(72, 48);
  volume.writeUInt32LE((mib === 2 ? 0xe000 : 0x40000) - 72, 88);
  volume.write(content, 100);
  return volume;
}

it.each([
  ['are moved to a larger build', variables(2, 'boot'), 4, variables(4, 'boot')],
  ['are moved to a smaller build', variables(4, 'boot'), 2, variables(2, 'boot')],
  ['are reset if they are too many', variables(4, 'x'.repeat(60_000)), 2, undefined],
] as const)('UEFI variables %s, although the firmware has the same path', (_what, nvram, mib, right) => {
  const domain = domainOf("<os><loader type='pflash'>/code</loader><nvram>/own</nvram></os>");
  const firmware = {
    code: '/code',
    template: '/vars',
    variables: variables(mib, 'of the vendor'),
    features: [],
  };
  const sizeOf = (path: string) => (path === '/code' ? mib * 2 ** 20 - firmware.variables.length : undefined);
  const notes: string[] = [];
  const fitted = fitFirmware(
    { domain, nvram },
    { ...offer, firmwares: [firmware], sizeOf },
    (note) => void notes.push(note),
  );
  expect(fitted.nvram?.toString('hex')).toBe(right?.toString('hex'));
  expect(notes.join().includes('are reset')).toBe(right === undefined);
});
