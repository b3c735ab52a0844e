import { type Machine, machineOf } from '../machine.ts';
import { editVmx, parseVmx } from '../vmx.ts';

type Changes = Readonly<Record<string, string | undefined>>;

const text = `.encoding = "UTF-8"
config.version = "8"
virtualHW.version = "19"
displayName = "web"
guestOS = "debian12-64"
memSize = "512"
numvcpus = "4"
uuid.bios = "56 4d 01 02 03 04 05 06-07 08 09 0a 0b 0c 0d 0e"
scsi0.present = "TRUE"
scsi0.virtualDev = "pvscsi"
scsi0:0.present = "TRUE"
scsi0:0.fileName = "web.vmdk"
ethernet0.present = "TRUE"
ethernet0.virtualDev = "vmxnet3"
ethernet0.networkName = "VM Network"
ethernet0.addressType = "vpx"
ethernet0.generatedAddress = "00:50:56:aa:bb:01"
ethernet0.pciSlotNumber = "192"
`;

export const sampleVmx = (changes: Changes = {}): Uint8Array =>
  editVmx(new TextEncoder().encode(text), changes);

export const sampleMachine = (changes: Changes = {}): Machine => machineOf(parseVmx(sampleVmx(changes)));

/** The settings of disks in these slots. */
export const disksAt = (...slots: string[]): Changes =>
  Object.fromEntries(
    slots.flatMap((slot) => [
      [slot.replace(/:.*/, '.present'), 'TRUE'],
      [`${slot}.present`, 'TRUE'],
      [`${slot}.fileName`, `${slot.replace(':', '-')}.vmdk`],
    ]),
  );

export const item = (fields: Changes, more = ''): string =>
  `<Item>${Object.entries(fields)
    .map(([name, value]) => `<rasd:${name}>${value}</rasd:${name}>`)
    .join('')}${more}</Item>`;
export const config = (key: string, value: string): string =>
  `<vmw:Config vmw:key="${key}" vmw:value="${value}"/>`;

/** An export with a disk of 8 MiB and an empty one. `file`: the attributes of the first one's file. */
export const sampleOvf = (file = 'ovf:href="web-1.vmdk"'): string => `<?xml version="1.0"?>
<Envelope xmlns:ovf="o" xmlns:rasd="r" xmlns:vmw="v">
<References><File ovf:id="f" ${file}/></References>
<DiskSection>
<Disk ovf:diskId="a" ovf:fileRef="f" ovf:capacity="8" ovf:capacityAllocationUnits="byte * 2^20"/>
<Disk ovf:diskId="b" ovf:capacity="1048576"/>
</DiskSection>
<VirtualSystem ovf:id="web"><OperatingSystemSection vmw:osType="windows9_64Guest"/><VirtualHardwareSection>
${item({ ResourceType: '3', VirtualQuantity: '2' })}
${item({ ResourceType: '4', VirtualQuantity: '2', AllocationUnits: 'byte * 2^30' })}
${item({ ResourceType: '6', InstanceID: '3', Address: '0', ResourceSubType: 'lsilogicsas' })}
${item({ ResourceType: '17', Parent: '3', AddressOnParent: '2', HostResource: 'ovf:/disk/b' })}
${item({ ResourceType: '17', Parent: '3', AddressOnParent: '0', HostResource: 'ovf:/disk/a' })}
${item({ ResourceType: '10', Connection: 'LAN', ResourceSubType: 'VmxNet3' }, config('slotInfo.pciSlotNumber', '160'))}
${config('firmware', 'bios')}
</VirtualHardwareSection></VirtualSystem></Envelope>`;

/** Adds XML at the end of elements, by their tags. */
export const ovfWith = (added: Readonly<Record<string, string>>, ovf = sampleOvf()): string =>
  Object.entries(added).reduce((whole, [tag, xml]) => whole.replace(`</${tag}>`, (end) => xml + end), ovf);

export const withoutFirmware = (ovf = sampleOvf()): string => ovf.replace(config('firmware', 'bios'), '');
