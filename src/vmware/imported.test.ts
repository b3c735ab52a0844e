import { expect, it } from 'vitest';
import { domainOf } from './domain.ts';
import { importedMachineOf } from './imported.ts';
import type { Machine } from './machine.ts';
import { parseOvf } from './ovf/ovf.ts';
import {
  config,
  disksAt,
  item,
  ovfWith,
  sampleMachine,
  sampleOvf,
  sampleVmx,
  withoutFirmware,
} from './testing/sampleVmx.ts';
import { parseVmx } from './vmx.ts';

const ofOvf = (text: string): Machine => parseOvf(Buffer.from(text)).machine;
const ofVmx = (changes: Parameters<typeof sampleVmx>[0]): Machine =>
  importedMachineOf(parseVmx(sampleVmx(changes)));
const said = ({ findings }: Machine): string => findings.map(({ title }) => title).join('\n');
const xmlOf = (machine: Machine): string =>
  domainOf(machine, { networks: {}, pathOf: (slot) => `/${slot}`, format: 'raw' }).xml;
const hardware = (xml: string): string => ovfWith({ VirtualHardwareSection: xml });
const virtualBox = (xml: string): string =>
  ovfWith(
    {
      VirtualSystem: `<vbox:Machine uuid="{7c1f0a52-3d6e-4b19-9a40-52e8c1d07b33}" name="web"><Hardware>${xml}</Hardware></vbox:Machine>`,
    },
    withoutFirmware(),
  );

it.each([
  ['smbios.reflectHost', 'TRUE'],
  ['guestinfo.password', 'secret'],
  ['never.heardOf', 'FALSE'],
  ['ethernet10.present', 'TRUE'],
  ['scsi0:0.startConnected', 'FALSE'],
  ['firmware', 'coreboot'],
  ['bios.hddOrder', 'sata0:1'],
  ['bios.forceSetupOnce', 'TRUE'],
  ['snapshot.action', 'autoRevert'],
  ['scsi0:0.mode', 'undoable'],
  ['usb_xhci:1.fileName', 'stick.vmdk'],
  ['svga.present', 'FALSE'],
  ['svga.numDisplays', '2'],
  ['guestOS', 'darwin19-64'],
  ['ethernet0.pvnID', '52 1a'],
  ['bios.bootOrder', 'usb,hdd'],
  ['ethernet0.generatedAddress', '00:50'],
])('names %s of a .vmx without its value, but only in an import', (key, value) => {
  expect(said(ofVmx({ [key]: value }))).toBe(`These settings of web do not come along: ${key}.`);
  expect(sampleMachine({ [key]: value }).findings).toEqual([]);
});

it('says nothing about what is harmless or switched off', () => {
  const keys = {
    'sched.cpu.min': '0',
    'snapshot.action': 'keep',
    'svga.present': 'TRUE',
    'bios.forceSetupOnce': 'FALSE',
    'vhv.enable': 'FALSE',
    'ethernet1.present': 'FALSE',
    'ethernet1.address': 'x',
  };
  const ovf = hardware(
    config('nestedHVEnabled', 'false') +
      config('tools.afterResume', 'true') +
      item({ ResourceType: '24', AutomaticAllocation: 'false' }),
  );
  const usual =
    virtualBox(`<CPU count="2"><PAE enabled="false"/></CPU><Memory RAMSize="2048"/><Display VRAMSize="16"/>
    <BIOS><ACPI enabled="true"/><TimeOffset value="0"/></BIOS><SharedFolders/><UART><Port slot="0" enabled="false"/></UART>
    <USB><Controllers><Controller type="OHCI"/></Controllers></USB><Network><Adapter slot="1" type="82540EM"/></Network>
    <AudioAdapter driver="Null"/><GuestProperties><GuestProperty name="/VirtualBox/HostInfo/x" value="1"/></GuestProperties>
    <StorageControllers><StorageController type="AHCI"><AttachedDevice port="0"><Image uuid="1"/></AttachedDevice></StorageController></StorageControllers>`);
  expect([ofVmx(keys), ofOvf(ovf), ofOvf(usual)].map(said)).toEqual(['', '', '']);
});

it.each([
  ...['BootDeviceSection', 'EnvironmentFilesSection', 'InstallSection', 'VirtualHardwareSection'].map(
    (tag) => [tag, ovfWith({ VirtualSystem: `<${tag}><Info>x</Info></${tag}>` })],
  ),
  ['SharedDiskSection', ovfWith({ Envelope: '<SharedDiskSection/>' })],
  ['the disk spare', ovfWith({ DiskSection: '<Disk ovf:diskId="spare" ovf:capacity="512"/>' })],
  ['the disk a/sectorSize', sampleOvf().replace('ovf:fileRef', 'x:sectorSize="4096" $&')],
  ['processor/Flags', ovfWith({ Item: '<x:Flags>avx</x:Flags>' })],
  ['HBA (ResourceType 7)', hardware(item({ ResourceType: '7', ElementName: 'HBA' }))],
  ['a serial port', hardware(item({ ResourceType: '21' }))],
  ['a PCI device', hardware(item({ ResourceType: '1', ResourceSubType: 'vmware.pci.passthrough-vmiop' }))],
  ['nestedHVEnabled', hardware(config('nestedHVEnabled', 'true'))],
  ['serial numbers', hardware('<vmw:ExtraConfig vmw:key="disk.EnableUUID" vmw:value="true"/>')],
  ['scsi0:1.fileName', hardware('<vmw:ExtraConfig vmw:key="scsi0:1.fileName" vmw:value="x.vmdk"/>')],
  ['web-1.vmdk is not in a drive', hardware(item({ ResourceType: '14', HostResource: 'ovf:/file/f' }))],
  ['Bootable', virtualBox('<StorageControllers><StorageController Bootable="false"/></StorageControllers>')],
  ['serial numbers', virtualBox('').replace('windows9', 'sles12')],
  ['HVM_boot_params', hardware('<x:VirtualSystemOtherConfigurationData x:Name="HVM_boot_params"/>')],
  [
    'e, f.',
    ovfWith({
      VirtualSystem: `<ProductSection>${'abcdef'.replace(/./g, '<Property key="$&"/>')}</ProductSection>`,
    }),
  ],
  ['TPM', virtualBox('<TrustedPlatformModule type="v2_0"/>')],
  ['firmware', virtualBox('<Firmware type="EFI32"/>')],
  ['ACPI', virtualBox('<BIOS><ACPI enabled="false"/></BIOS>')],
  ['NestedHWVirt', virtualBox('<CPU><NestedHWVirt enabled="true"/></CPU>')],
  ['SharedFolder', virtualBox('<SharedFolders><SharedFolder name="a"/></SharedFolders>')],
  [
    'NAT/Forwarding',
    virtualBox('<Network><Adapter enabled="true"><NAT><Forwarding/></NAT></Adapter></Network>'),
  ],
  [
    'VBoxInternal/Serial',
    virtualBox('<ExtraData><ExtraDataItem name="VBoxInternal/Serial" value="1"/></ExtraData>'),
  ],
])('names what an .ovf loses: %s', (name, text) => {
  expect(said(ofOvf(text))).toContain(name);
});

it.each(
  Object.entries({
    'byte*1024*1024': 2,
    'byte * 2 ^ 30': 2048,
    'byte*2^30/4': 512,
    'bit*2^33': 2048,
    'byte*10^9': 1908,
    GigaBytes: 2048,
    MiB: 2,
    Megs: 2,
    'kilobyte * 2^20': 2048,
  }),
)('understands the unit %s', (unit, mib) =>
  expect(ofOvf(sampleOvf().replace('byte * 2^30', unit)).memory).toBe(mib * 2 ** 20),
);

it.each([
  ...['pages', 'MHz', 'byte/0', 'byte*byte'].map((unit) => [
    `"${unit}" is not a unit`,
    sampleOvf().replace('byte * 2^30', unit),
  ]),
  ['neither a file', sampleOvf().replace('ovf:/disk/a', `${'/disk/'.repeat(100_000)}\nx`)],
  ['50000 elements', hardware('<a/>'.repeat(50_001))],
  ['and attributes', hardware(`<a ${'b="" '.repeat(50_001)}/>`)],
])('refuses an .ovf: %s', (cause, text) => {
  expect(() => ofOvf(text)).toThrow(
    expect.objectContaining({ info: expect.objectContaining({ cause: expect.stringContaining(cause) }) }),
  );
});

it.each([
  ['an empty fileRef', sampleOvf().replace('ovf:diskId="b"', '$& ovf:fileRef=""')],
  ['a list of models', sampleOvf().replace('lsilogicsas', 'other, LsiLogicSAS')],
  ['logical disks', sampleOvf().replaceAll('Type>17', 'Type>31')],
  [
    "XenServer's disks",
    sampleOvf()
      .replaceAll('Type>17', 'Type>19')
      .replaceAll('HostResource', 'InstanceID')
      .replaceAll('ovf:/disk/', ''),
  ],
  ['rules in a licence', ovfWith({ VirtualSystem: `<EulaSection>${'='.repeat(50_001)}</EulaSection>` })],
  ['short references', sampleOvf().replaceAll('ovf:/disk', 'ovf:disk')],
  ['the items of OVF 2', sampleOvf().replaceAll('Item>', 'StorageItem>')],
  [
    'the sections of OVF 0.9',
    sampleOvf()
      .replace(/<(\w+Section)/g, '<Section xsi:type="ovf:$1_Type"')
      .replace(/<\/\w+Section/g, '</Section')
      .replace('<VirtualSystem', '<Content xsi:type="ovf:VirtualSystem_Type"')
      .replace('</VirtualSystem', '</Content')
      .replaceAll('InstanceID', 'InstanceId'),
  ],
])('reads the same VM with %s', (_name, text) => {
  expect(parseOvf(Buffer.from(text))).toEqual(parseOvf(Buffer.from(sampleOvf())));
});

it('combines the items of the default size', () => {
  const sized = (size: string, VirtualQuantity: string): string =>
    item({ ResourceType: '4', InstanceID: '2', VirtualQuantity }).replace(
      '<Item',
      `$& ovf:configuration="${size}"`,
    );
  const Envelope =
    '<DeploymentOptionSection><Configuration ovf:id="s"/><Configuration ovf:id="m" ovf:default="1"/></DeploymentOptionSection>';
  const base = sampleOvf().replace('<rasd:ResourceType>4', '<rasd:InstanceID>2</rasd:InstanceID>$&');
  const machine = ofOvf(
    ovfWith({ Envelope, VirtualHardwareSection: sized('m', '4') + sized('s', '1') }, base),
  );
  expect([machine.memory, said(machine)]).toEqual([
    2 ** 32,
    'web gets its default size, m. It also comes as: s.',
  ]);
});

it("takes firmware, UUID, clock and cards from VirtualBox's section", () => {
  const text =
    virtualBox(`<Firmware type="EFI"/><BIOS><SmbiosUuidLittleEndian enabled="true"/></BIOS><RTC localOrUTC="UTC"/><Network>
    <Adapter slot="0" MACAddress="080027000000"/>
    <Adapter slot="1" enabled="true" MACAddress="0800274B19C2" type="82540EM"><BridgedInterface name="eno1"/></Adapter>
    <Adapter slot="3" enabled="true" cable="false" type="virtio"><BridgedInterface name="eno2"/></Adapter></Network>`);
  const machine = ofOvf(
    ovfWith({ VirtualHardwareSection: item({ ResourceType: '10', Connection: 'LAN' }) }, text),
  );
  expect(machine).toMatchObject({
    firmware: 'efi',
    uuid: '7c1f0a52-3d6e-4b19-9a40-52e8c1d07b33',
    cards: [
      { mac: '08:00:27:4b:19:c2', model: 'e1000', network: 'LAN' },
      { model: 'virtio', network: 'LAN (eno2)', isConnected: false },
    ],
    findings: [],
  });
  expect(xmlOf(machine)).toContain('<clock offset="utc"/>');
});

it("keeps oVirt's interface and boot disk", () => {
  const text = sampleOvf()
    .replaceAll('Parent>3<', 'Parent>0<')
    .replace('diskId="b"', '$& ovf:disk-interface="VirtIO" ovf:boot="true"');
  expect(xmlOf(ofOvf(text))).toMatch(/bus="virtio"\/>\s*<boot order="1"/);
});

it('gives a package more cards, controllers and ports than VMware has', () => {
  const many = (count: number, one: (index: number) => string): string =>
    Array.from({ length: count }, (_, index) => one(index)).join('');
  const disk = (Parent: string, AddressOnParent = '0'): string =>
    item({ ResourceType: '17', Parent, AddressOnParent, HostResource: 'ovf:/disk/b' });
  const controller = (InstanceID: string): string =>
    item({ ResourceType: '20', InstanceID, ResourceSubType: 'VirtioSCSI' }) + disk(InstanceID, '200');
  const machine = ofOvf(
    hardware(many(11, () => item({ ResourceType: '10' })) + many(5, (index) => controller(`c${index}`))),
  );
  expect(machine.cards).toHaveLength(12);
  expect(machine.disks.slice(2).map(({ slot, controller: kind }) => `${slot} ${kind}`)).toEqual(
    [1, 2, 3, 4, 5].map((number) => `scsi${number}:200 virtio-scsi`),
  );
  expect(machine.findings).toEqual([]);
});

it("spreads oVirt's IDE disks over both channels, and puts a fifth on SATA", () => {
  const more = item({ ResourceType: '17', HostResource: 'ovf:/disk/b' }).repeat(3);
  const text = hardware(more)
    .replaceAll(/Parent>\d</g, 'Parent>0<')
    .replaceAll(/diskId="\w"/g, '$& ovf:disk-interface="IDE"');
  expect(
    xmlOf(ofOvf(text))
      .match(/bus="(?:ide|sata)"/g)
      ?.sort(),
  ).toEqual([...Array.from({ length: 4 }, () => 'bus="ide"'), 'bus="sata"']);
});

it("neither reads a name of VirtualBox with VMware's escapes, nor speaks of VMware", () => {
  const named = (text: string): string => text.replace('ovf:id="web"', 'ovf:id="50%25"');
  const machine = ofOvf(named(virtualBox('<TrustedPlatformModule type="v2_0"/>')));
  expect([machine.name, ofOvf(named(sampleOvf())).name]).toEqual(['50%25', '50%']);
  const { findings } = domainOf(
    { ...machine, firmware: 'efi' },
    { networks: {}, pathOf: String, format: 'raw' },
  );
  expect(findings.map(({ id }) => id)).toEqual(
    expect.arrayContaining(['vmware-tpm', 'vmware-controller-replaced']),
  );
  expect(JSON.stringify(findings)).not.toContain('VMware');
});

it('keeps the boot order', () => {
  const machine = ofVmx({
    ...disksAt('sata0:0'),
    'sata0:0.fileName': 'a.iso',
    'bios.bootOrder': 'ethernet0, CDROM,hdd',
  });
  expect(xmlOf(machine)).toMatch(/scsi0:0.*order="3".*sata0:0.*order="2".*<interface.*order="1"/s);
  const second = sampleOvf().replace('<rasd:AddressOnParent>2', '<rasd:InstanceID>9</rasd:InstanceID>$&');
  const VirtualSystem = '<vmw:BootOrderSection vmw:instanceId="9" vmw:type="disk"/>';
  expect(ofOvf(ovfWith({ VirtualSystem }, second)).bootDisk).toBe('scsi0:2');
  const order = '<Boot><Order position="2" device="HardDisk"/><Order position="1" device="Network"/></Boot>';
  expect(ofOvf(virtualBox(order)).bootOrder).toEqual(['ethernet0', 'scsi0:0']);
});

it('starts the CD first if VirtualBox names no order', () => {
  const VirtualHardwareSection = item({ ResourceType: '15', HostResource: 'ovf:/file/f' });
  expect(ofOvf(ovfWith({ VirtualHardwareSection }, virtualBox(''))).bootOrder).toEqual([
    'sata0:0',
    'scsi0:0',
  ]);
});

it("takes oVirt's firmware, UUID, processors and links, and names only what matters", () => {
  const uuid = '7c1f0a52-3d6e-4b19-9a40-52e8c1d07b33';
  const VirtualSystem = `<Name>web</Name><Description>Shop</Description><BiosType>3</BiosType><ExportDate>1</ExportDate>
    <IsStateless>false</IsStateless><CustomCpuName/><kernel_params>quiet</kernel_params>`;
  const VirtualHardwareSection = [
    '<System><vssd:VirtualSystemType>ENGINE 4.4.0.0</vssd:VirtualSystemType></System>',
    item({ ResourceType: '3', num_of_sockets: '3', cpu_per_socket: '2' }),
    item({ ResourceType: '10', ResourceSubType: '3', Linked: 'false', speed: '10000' }),
    ...['tpm', 'watchdog', 'balloon'].map((Type) => item({ ResourceType: '0', Type })),
  ].join('');
  const base = withoutFirmware()
    .replace('"web"', `"${uuid}"`)
    .replace(/<Item>.*/, '');
  const machine = ofOvf(ovfWith({ VirtualSystem, VirtualHardwareSection }, base));
  expect(machine).toMatchObject({
    uuid,
    annotation: 'Shop',
    firmware: 'efi',
    secureBoot: true,
    vcpus: 6,
    cards: [{}, { model: 'virtio', isConnected: false }],
  });
  expect(said(machine)).toMatch(/^The TPM.*\n.*along: watchdog \(ResourceType 0\), kernel_params\.$/);
});

it('cuts long notes also for a backup or a move, and says so', () => {
  const machine = { ...sampleMachine(), annotation: '"'.repeat(345_000), name: '"'.repeat(345_000) };
  const { xml, findings } = domainOf(machine, { networks: {}, pathOf: () => '/a', format: 'raw' });
  expect(xml.length).toBeLessThan(110_000);
  expect(findings.at(-1)?.title).toContain('end after 16384 characters');
});
