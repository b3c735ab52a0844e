import { basename, join } from 'node:path';
import type { DeviceKind, PassedDevice } from '../../../../../contract/vm/passedDevice.ts';
import { usbType } from '../definitions/domainDevices.ts';
import { isAnyBelow, readDependents } from './hostUse.ts';
import { deviceFolder, linkAt, namesIn, textAt } from './sysfs.ts';

/** A device of this host that a VM could have for itself. */
export interface HostDevice extends PassedDevice {
  /** True if this host uses it itself, or shares it out among VMs. */
  isOfHost: boolean;
  /** True if any VM may have it: neither a VM nor this host uses it, and it holds no data. */
  isFree: boolean;
}

/**
 * Device files that these processes have open. A VM keeps those of its devices open while it runs, so the
 * kernel knows what is taken, whatever libvirt says.
 */
export async function openDevices(pids: readonly number[], proc = '/proc'): Promise<Set<string>> {
  const open = await Promise.all(
    pids.map(async (pid) => {
      const folder = join(proc, String(pid), 'fd');
      const read = async (): Promise<string[]> =>
        await Promise.all((await namesIn(folder)).map((name) => linkAt(join(folder, name))));
      // The links of a process that is just ending fail with EACCES. The second time, it is gone.
      return await read().catch(read);
    }),
  );
  return new Set(open.flat().filter((path) => /^\/dev\/(vfio|bus\/usb)\//.test(path)));
}

type Kind = DeviceKind;

/** What a device is, from its folder. Undefined if it cannot be passed through. */
const typeIn: Readonly<Record<Kind, (folder: string) => Promise<string | undefined>>> = {
  pci: pciType,
  usb: usbTypeIn,
  mdev: async (folder) => {
    const type = basename(await linkAt(join(folder, 'mdev_type')));
    return type === '' ? undefined : `mediated device ${type}`;
  },
};

/** What this host has at that place. Undefined if nothing that could be passed through. */
export async function typeAt(
  { kind, at }: { kind: Kind; at: string },
  sys = '/sys',
): Promise<string | undefined> {
  const folder = join(sys, 'bus', kind, 'devices');
  if (kind !== 'usb') return await typeIn[kind](join(folder, basename(at)));
  for (const name of await namesIn(folder))
    if ((await usbPlace(join(folder, name))) === at) return await usbTypeIn(join(folder, name));
  return undefined;
}

/** All devices that could be passed through to a VM. `taken`: device files that are open. */
export async function hostDevices(taken: ReadonlySet<string>, sys = '/sys'): Promise<HostDevice[]> {
  const { inUse, interfaces } = await readDependents(sys);
  const all = async (kind: Kind, read: Read): Promise<HostDevice[]> => {
    const parent = join(sys, 'bus', kind, 'devices');
    const found = await Promise.all(
      (await namesIn(parent)).sort().map(async (name): Promise<HostDevice[]> => {
        const folder = join(parent, name);
        const type = await typeIn[kind](folder);
        if (type === undefined) return [];
        const itself = await deviceFolder(folder);
        const [isAnyUsed, hasInterface] = [isAnyBelow(inUse, itself), isAnyBelow(interfaces, itself)];
        return [{ kind, type, ...(await read(folder, { taken, isAnyUsed, hasInterface })) }];
      }),
    );
    return found.flat();
  };
  const devices = await Promise.all([all('pci', pciDevice), all('usb', usbDevice), all('mdev', mdevDevice)]);
  return devices.flat();
}

/** `isAnyUsed`: something that belongs to the device is in use. */
type Read = (
  folder: string,
  known: { taken: ReadonlySet<string>; isAnyUsed: boolean; hasInterface: boolean },
) => Promise<Pick<HostDevice, 'at' | 'isOfHost' | 'isFree'>>;

/** By the beginning of the PCI class. */
const pciKinds: readonly (readonly [string, string])[] = [
  ['0108', 'NVMe drive'],
  ['01', 'storage controller'],
  ['02', 'network card'],
  ['03', 'GPU'],
  ['0403', 'sound card'],
  ['0c03', 'USB controller'],
  ['0c04', 'Fibre Channel controller'],
  ['12', 'accelerator'],
];

/** True if the device is a drive or has drives. No equal one can replace it, since their data is nowhere else. */
export const hasData = (type: string): boolean => /^(NVMe drive|storage controller) /.test(type);

const bridgeClass = '06';

const numberAt = async (path: string): Promise<string> => (await textAt(path)).replace(/^0x/, '');

async function pciType(folder: string): Promise<string | undefined> {
  const [kind = '', vendor, device] = await Promise.all(
    ['class', 'vendor', 'device'].map((name) => numberAt(join(folder, name))),
  );
  if (kind === '' || kind.startsWith(bridgeClass)) return undefined;
  const word = pciKinds.find(([start]) => kind.startsWith(start))?.[1] ?? 'PCI device';
  return `${word} ${vendor}:${device}`;
}

const pciDevice: Read = async (folder, { taken, isAnyUsed, hasInterface }) => {
  const kind = await numberAt(join(folder, 'class'));
  const isOfHost = isAnyUsed || (await isPciOfHost(folder, { kind, hasInterface }));
  // No equal one can replace a drive, since the data on it is nowhere else. It may be that of a VM that is off.
  const isFree = !isOfHost && !kind.startsWith('01') && !(await isVfioTaken(folder, taken));
  return { at: basename(folder), isOfHost, isFree };
};

/**
 * For devices without anything below them that is in use, such as a disk or an active network interface:
 *
 * | device | used by this host |
 * |---|---|
 * | shared out as virtual functions (SR-IOV) | yes: VMs have them, or may get them |
 * | no driver, or one that only reserves it for VMs | no |
 * | disk or Fibre Channel controller with any other driver | yes: its disks may be missing only now, or be listed elsewhere |
 * | network card with any other driver | only if no interface is visible: a container or a program has it |
 * | anything else | no: libvirt unbinds it when the VM starts |
 */
async function isPciOfHost(
  folder: string,
  { kind, hasInterface }: { kind: string; hasInterface: boolean },
): Promise<boolean> {
  if ((await namesIn(folder)).some((name) => name.startsWith('virtfn'))) return true;
  const driver = basename(await linkAt(join(folder, 'driver')));
  if (['', 'vfio-pci', 'pci-stub'].includes(driver)) return false;
  if (kind.startsWith('01') || kind.startsWith('0c04')) return true;
  // Only Ethernet cards always have one. InfiniBand cards have none without IPoIB.
  return kind.startsWith('0200') && !hasInterface;
}

/** VMs get devices through VFIO, as a whole group or one by one. Without a group, a device cannot be passed. */
async function isVfioTaken(folder: string, taken: ReadonlySet<string>): Promise<boolean> {
  const group = basename(await linkAt(join(folder, 'iommu_group')));
  const single = await namesIn(join(folder, 'vfio-dev'));
  return (
    group === '' ||
    taken.has(`/dev/vfio/${group}`) ||
    single.some((name) => taken.has(`/dev/vfio/devices/${name}`))
  );
}

const hubClass = '09';

async function usbTypeIn(folder: string): Promise<string | undefined> {
  const [vendor = '', product = '', kind] = await Promise.all(
    ['idVendor', 'idProduct', 'bDeviceClass'].map((name) => textAt(join(folder, name))),
  );
  // Interfaces of devices are listed as well, and have none of these.
  return vendor === '' || kind === hubClass ? undefined : usbType(vendor, product);
}

/** "BUS.DEVICE" */
const usbPlace = async (folder: string): Promise<string> =>
  (await Promise.all(['busnum', 'devnum'].map((name) => textAt(join(folder, name))))).join('.');

const usbDevice: Read = async (folder, { taken, isAnyUsed }) => {
  const at = await usbPlace(folder);
  const file = `/dev/bus/usb/${at
    .split('.')
    .map((number) => number.padStart(3, '0'))
    .join('/')}`;
  const isTaken = taken.has(file);
  return { at, isOfHost: isAnyUsed && !isTaken, isFree: !isAnyUsed && !isTaken };
};

const mdevDevice: Read = async (folder, { taken }) => ({
  at: basename(folder),
  isOfHost: false,
  isFree: !(await isVfioTaken(folder, taken)),
});
