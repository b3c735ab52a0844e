import { expect, it } from 'vitest';
import { element, parseXml, writeXml, type XmlElement } from '../../../../../util/xml.ts';
import { type Virsh } from '../virsh.ts';
import { fitDevices } from './devices.ts';
import { fitFirmware } from './firmware.ts';
import { fitToHost } from './fit.ts';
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

const suse = (build: string): string =>
  `<os><loader type='pflash'>/usr/share/qemu/ovmf-x86_64-${build}-code.bin</loader></os>`;
const chosen = (features: string): string => `<os firmware='efi'><firmware>${features}</firmware></os>`;

it.each([
  [suse('ms-4m'), '/keys'],
  [suse('opensuse'), '/keys'],
  [suse('4m'), '/plain'],
  [chosen(''), '/keys'],
  [
    chosen("<feature enabled='yes' name='secure-boot'/><feature enabled='no' name='enrolled-keys'/>"),
    '/secure',
  ],
  [chosen("<feature enabled='no' name='secure-boot'/>"), '/plain'],
])('Secure Boot stays as it was with %s', (os, right) => {
  const firmwares = Object.entries({
    '/plain': [],
    '/secure': ['secure-boot'],
    '/keys': ['secure-boot', 'enrolled-keys'],
  }).map(([code, features]) => ({ code, features, template: '/vars', variables: variables(2, '') }));
  const { domain } = fitFirmware(
    { domain: domainOf(os), nvram: variables(4, 'boot') },
    { ...offer, firmwares },
    () => undefined,
  );
  expect(writeXml(domain)).toContain(`>${right}</loader>`);
});

const virsh = {
  run: ([command]: string[]): Promise<string> => {
    if (command === 'hypervisor-cpu-compare')
      return Promise.reject(new Error('the CPU is incompatible with host CPU'));
    return Promise.resolve(
      command === 'capabilities'
        ? '<capabilities/>'
        : `<domainCapabilities><cpu><mode name='custom'><model usable='no'>EPYC</model></mode></cpu>
          <devices><graphics><enum name='type'><value>vnc</value></enum></graphics></devices></domainCapabilities>`,
    );
  },
} as Virsh;
const fit = (inner: string, options = {}) =>
  fitToHost({ virsh, qemuDevices: undefined }, { xml: writeXml(domainOf(inner)), tpm: [] }, options);

it('a roll-back keeps the CPU that the VM has on this host, unless the model is gone', async () => {
  const cpu = (model: string): string => `<cpu check='partial'><model>${model}</model></cpu>`;
  const notes = async (then: string, now: string) =>
    (await fit(cpu(then), { presentXml: writeXml(domainOf(cpu(now))) })).notes;
  expect(await notes('EPYC', 'EPYC')).toEqual([]);
  expect(await notes('EPYC', 'Haswell')).toHaveLength(1);
  expect(await notes('Icelake-Client', 'Icelake-Client')).toHaveLength(1);
});

it('3D acceleration goes only with the display that carried it', async () => {
  const video = "<video><model type='virtio'><acceleration accel3d='yes'/></model></video>";
  expect((await fit(`<devices>${video}</devices>`)).notes).toEqual([]);
  expect((await fit(`<devices><graphics type='spice'/>${video}</devices>`)).content.xml).not.toContain(
    'accel3d',
  );
});

it.each([
  ['192.0.2.77', false, '127.0.0.1'],
  ['2001:db8::77', false, '127.0.0.1'],
  ['192.0.2.77', true, '192.0.2.77'],
  ['0.0.0.0', false, '0.0.0.0'],
  ['0::0', false, '0::0'],
  ['127.0.1.1', false, '127.0.1.1'],
  ['localhost', false, 'localhost'],
])('a screen at %s (roll-back: %s) listens at %s', async (address, keepsTuning, right) => {
  const screen = (at: string): string =>
    `<devices><graphics type='vnc' listen='${at}' passwd='p'><listen type='address' address='${at}'/></graphics></devices>`;
  expect((await fit(screen(address), { keepsTuning })).content.xml).toBe(writeXml(domainOf(screen(right))));
});
