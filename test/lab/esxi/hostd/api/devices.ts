import { hashOf, record } from '../host.ts';
import { bracketed, datastoreOf } from '../storage/datastores.ts';
import { type Data, data, derived, type Fields, list, long, type Ref, ref, simple } from '../values.ts';
import type { Config, ConfiguredDisk } from '../vms/config.ts';
import type { Vmx } from '../vms/vmx.ts';

export const networkRef = (name: string): Ref => ref('Network', `HaNetwork-${name}`);

/** From `56 4d …` to `564d…-…`. */
export const dashed = (uuid: string | undefined): string | undefined =>
  uuid?.replace(/[ -]/g, '').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

export const keyIdOf = (vmx: Vmx): Data | undefined =>
  vmx.get('encryption.keySafe') === undefined ? undefined : data('CryptoKeyId', { keyId: 'lab' });

const controllerKeys = { ide: 200, scsi: 1000, sata: 15_000, nvme: 31_000 };
const scsiTypes: Record<string, string> = {
  pvscsi: 'ParaVirtualSCSIController',
  lsisas1068: 'VirtualLsiLogicSASController',
  buslogic: 'VirtualBusLogicController',
};
const cardTypes: Record<string, string> = {
  vmxnet3: 'VirtualVmxnet3',
  e1000: 'VirtualE1000',
  e1000e: 'VirtualE1000e',
};

const device = (type: string, key: number, label: string, fields: Fields): Data =>
  derived(type, { key, deviceInfo: data('Description', { label, summary: label }), ...fields });

function backing(vmx: Vmx, disk: ConfiguredDisk, depth: number, showsChangeId: boolean): Data {
  const link = disk.chain[depth];
  const base = disk.chain.at(-1);
  const file = {
    fileName: bracketed(link?.path ?? disk.file),
    datastore: link === undefined ? undefined : ref('Datastore', datastoreOf(link.path).id),
  };
  const diskMode = disk.mode.replace('-', '_');
  const identity = {
    uuid: dashed(base?.ddb.uuid),
    contentId: link === undefined ? undefined : hashOf(link.cid),
    changeId: showsChangeId ? link?.changeId : undefined,
    parent:
      link?.parent === undefined
        ? undefined
        : { ...backing(vmx, disk, depth + 1, showsChangeId), derived: false },
  };
  const sharing = vmx.get(`${disk.slot}.sharing`) === 'multi-writer' ? 'sharingMultiWriter' : 'sharingNone';
  if (base?.createType.endsWith('RawDeviceMap') === true) {
    const lunUuid = `0200000000${hashOf(base.path)}`;
    const compatibilityMode = base.createType.includes('Passthrough') ? 'physicalMode' : 'virtualMode';
    const lun = { lunUuid, deviceName: `vml.${lunUuid}`, compatibilityMode };
    return derived('VirtualDiskRawDiskMappingVer1BackingInfo', {
      ...file,
      ...lun,
      diskMode,
      ...identity,
      sharing,
    });
  }
  const deltaDiskFormat =
    link?.extent.endsWith('-sesparse.vmdk') === true ? 'seSparseFormat' : 'redoLogFormat';
  return derived('VirtualDiskFlatVer2BackingInfo', {
    ...file,
    diskMode,
    split: false,
    writeThrough: false,
    thinProvisioned: base?.ddb.thinProvisioned === '1',
    ...identity,
    deltaDiskFormat: link?.parent === undefined ? undefined : deltaDiskFormat,
    digestEnabled: false,
    sharing,
    keyId: keyIdOf(vmx),
  });
}

function controllers(vmx: Vmx, path: string): Data[] {
  const drives = vmx.drives(path);
  return ['ide0', 'ide1', ...vmx.devices('(?:scsi|sata|nvme)\\d')].map((name) => {
    const bus = name.slice(0, -1) as keyof typeof controllerKeys;
    const busNumber = Number(name.slice(-1));
    const scsi = scsiTypes[vmx.get(`${name}.virtualDev`) ?? ''] ?? 'VirtualLsiLogicController';
    const type = {
      scsi,
      ide: 'VirtualIDEController',
      sata: 'VirtualAHCIController',
      nvme: 'VirtualNVMEController',
    }[bus];
    const sharing = (vmx.get(`${name}.sharedBus`) ?? 'none').replace('none', 'no');
    const keys = drives.filter(({ controller }) => controller === name).map(({ key }) => key);
    return device(type, controllerKeys[bus] + busNumber, `${bus.toUpperCase()} controller ${busNumber}`, {
      controllerKey: bus === 'ide' ? undefined : 100,
      busNumber,
      device: list('int', keys),
      ...(bus === 'scsi'
        ? {
            hotAddRemove: true,
            sharedBus: simple('VirtualSCSISharing', `${sharing}Sharing`),
            scsiCtlrUnitNumber: 7,
          }
        : {}),
    });
  });
}

function card(vmx: Vmx, name: string, isOn: boolean): Data {
  const number = Number(name.slice('ethernet'.length));
  const deviceName = vmx.get(`${name}.networkName`) ?? '';
  const network = record.networks.includes(deviceName) ? networkRef(deviceName) : undefined;
  const startConnected = vmx.get(`${name}.startConnected`)?.toLowerCase() !== 'false';
  const isStatic = vmx.get(`${name}.addressType`) === 'static';
  const connected = isOn && startConnected && network !== undefined;
  return device(
    cardTypes[vmx.get(`${name}.virtualDev`) ?? ''] ?? 'VirtualPCNet32',
    4000 + number,
    `Network adapter ${number + 1}`,
    {
      backing: derived('VirtualEthernetCardNetworkBackingInfo', {
        deviceName,
        useAutoDetect: false,
        network,
      }),
      connectable: data('VirtualDeviceConnectInfo', { startConnected, allowGuestControl: true, connected }),
      controllerKey: 100,
      unitNumber: 7 + number,
      addressType: isStatic ? 'manual' : 'generated',
      macAddress: vmx.get(`${name}.${isStatic ? 'address' : 'generatedAddress'}`),
    },
  );
}

/** `isOn`: false also for a snapshot. */
export function devicesOf({ vmx, disks }: Config, path: string, isOn: boolean): Data[] {
  const place = ({ bus, busNumber, unit }: Pick<ConfiguredDisk, 'bus' | 'busNumber' | 'unit'>): Fields => ({
    controllerKey: controllerKeys[bus] + busNumber,
    unitNumber: unit,
  });
  const cds = vmx.drives(path).filter(({ isCd }) => isCd);
  return [
    device('VirtualPCIController', 100, 'PCI controller 0', { busNumber: 0 }),
    ...controllers(vmx, path),
    ...cds.map((cd, index) =>
      device('VirtualCdrom', cd.key, `CD/DVD drive ${index + 1}`, {
        backing: derived('VirtualCdromIsoBackingInfo', { fileName: bracketed(cd.file) }),
        ...place(cd),
      }),
    ),
    ...disks.map((disk, index) =>
      device('VirtualDisk', disk.key, `Hard disk ${index + 1}`, {
        backing: backing(vmx, disk, 0, !isOn),
        ...place(disk),
        capacityInKB: long(Math.floor((disk.chain[0]?.size ?? 0) / 1024)),
        capacityInBytes: long(disk.chain[0]?.size ?? 0),
      }),
    ),
    ...vmx.devices('ethernet\\d+').map((name) => card(vmx, name, isOn)),
    ...vmx.devices('pciPassthru\\d+').map((name, index) =>
      device('VirtualPCIPassthrough', 13_000 + index, `PCI device ${index}`, {
        backing: derived('VirtualPCIPassthroughDeviceBackingInfo', {
          deviceName: '',
          id: vmx.get(`${name}.id`) ?? '0000:03:00.0',
          deviceId: '1eb8',
          systemId: 'lab',
          vendorId: simple('xsd:short', 4318),
        }),
        controllerKey: 100,
      }),
    ),
  ];
}
