import { describe, expect, it } from 'vitest';
import type { PassedDevice } from '../../../../../contract/vm/passedDevice.ts';
import type { Mount } from '../../../../ports/machine.ts';
import { devicesIn } from '../definitions/domainDevices.ts';
import { parseDomain } from '../definitions/domainXml.ts';
import type { HostDevice } from './hostDevices.ts';
import { DevicePlacer, type DeviceSources, identifyDevices } from './passedDevices.ts';

const pci = (bus: string): string =>
  `<hostdev mode='subsystem' type='pci' managed='yes'><source>
     <address domain='0x0000' bus='0x${bus}' slot='0x00' function='0x0'/></source>
     <address type='pci' domain='0x0000' bus='0x06' slot='0x00' function='0x0'/></hostdev>`;
const usb = `<hostdev mode='subsystem' type='usb'><source><vendor id='0x1234'/><product id='0xbeef'/></source></hostdev>`;
const mdev = `<hostdev mode='subsystem' type='mdev' model='vfio-pci'><source><address uuid='aa-bb'/></source></hostdev>`;
const blockDisk = `<disk type='block' device='disk'><source dev='/dev/vg/a'/><target dev='vda' bus='virtio'/></disk>`;
const nvme = `<disk type='nvme' device='disk'><source type='pci' managed='yes' namespace='1'>
  <address domain='0x0000' bus='0x03' slot='0x00' function='0x0'/></source><target dev='vdb' bus='virtio'/></disk>`;
const xml = (devices: string): string =>
  `<domain type='kvm'><name>render</name><uuid>3c0de5a1-7b42-4f19-9d06-51ab2ce87f30</uuid><devices>${devices}</devices></domain>`;

const device = (kind: HostDevice['kind'], at: string, type: string, isFree: boolean): HostDevice => ({
  ...{ kind, at, type, isFree },
  isOfHost: false,
});
const gpu = (at: string, isFree = true): HostDevice => device('pci', at, 'GPU 10de:1eb8', isFree);
const usedByHost = (known: HostDevice): HostDevice => ({ ...known, isOfHost: true, isFree: false });
const sources = (
  devices: HostDevice[],
  disks: Record<string, string> = {},
  mounts: Mount[] = [],
): DeviceSources => ({
  mounts: () => mounts,
  isServer: (address) => address === '192.0.2.12',
  devices: async () => devices,
  typeAt: async ({ kind, at }) => devices.find((one) => one.kind === kind && one.at === at)?.type,
  blockIdentity: async (path) => disks[path],
  hasAddress: (card) => card === 'eth0',
});
const content = (devices: string, identified: PassedDevice[]) => ({
  ...{ xml: xml(devices), tpm: [] },
  devices: identified,
});
const [first, second] = ['0000:03:00.0', '0000:04:00.0'];
const needs = (at: string): PassedDevice => ({ kind: 'pci', at, type: 'GPU 10de:1eb8' });

describe('devices that a VM has for itself', () => {
  it('are identified on its host', async () => {
    const optional = usb.replace('<source>', "<source startupPolicy='optional'>");
    const text = xml(pci('03') + usb + optional + mdev + blockDisk);
    const here = sources([gpu(first)], { '/dev/vg/a': 'LVM-1' });
    expect(await identifyDevices(text, parseDomain(text), here)).toEqual([
      needs(first),
      { kind: 'usb', at: '', type: 'USB device 1234:beef' },
      { kind: 'disk', at: '/dev/vg/a', type: 'LVM-1' },
    ]);
  });

  it('stay as they are if the same place has an equal one', async () => {
    const placer = new DevicePlacer(sources([gpu(second), gpu(first)]));
    const given = content(pci('03'), [needs(first)]);
    expect(await placer.place('a', given)).toEqual(given);
  });

  it('are replaced by equal ones that are free, each by another one', async () => {
    const placer = new DevicePlacer(sources([gpu(first, false), gpu(second), gpu('0000:0a:00.1')]));
    const both = await placer.place(
      'a',
      content(pci('03') + pci('05'), [needs(first), needs('0000:05:00.0')]),
    );
    expect(devicesIn(both.xml).map(({ at }) => at)).toEqual([second, '0000:0a:00.1']);
    // Where the guest sees it does not change.
    expect(both.xml).toContain('bus="0x06"');
  });

  it('are not given to two VMs that start at the same time', async () => {
    const placer = new DevicePlacer(sources([gpu(first), gpu(second)]));
    const given = content(pci('03'), [needs(first)]);
    const placed = [await placer.place('a', given), await placer.place('b', given)];
    expect(placed.map((each) => devicesIn(each.xml)[0]?.at)).toEqual([first, second]);
  });

  it('keep the VM from being defined on a host without a free one', async () => {
    const placer = new DevicePlacer(sources([gpu(first, false)]));
    await expect(placer.place('a', content(pci('03'), [needs(first)]))).rejects.toMatchObject({
      kind: 'conflict',
      message: 'This host has no free GPU 10de:1eb8.',
    });
  });

  it('never are another disk with the same path', async () => {
    const disk: PassedDevice = { kind: 'disk', at: '/dev/vg/a', type: 'LVM-1' };
    const place = (here: string, named = blockDisk) =>
      new DevicePlacer(sources([], { '/dev/vg/a': here })).place('a', content(named, [disk]));
    await expect(place('LVM-2')).rejects.toMatchObject({ kind: 'conflict' });
    expect(await place('LVM-1')).toBeDefined();
    // The kernel of the other host identifies it in another way.
    expect(await place('naa.600')).toBeDefined();
    // A restore has put a file in its place.
    expect(await place('LVM-2', '')).toBeDefined();
  });
});

describe('a device that this host uses itself', () => {
  const nic = usedByHost(device('pci', first, 'network card 8086:1521', false));
  const disk = usedByHost(device('usb', '1.4', 'USB device 1234:beef', false));
  const place = (devices: string, here: HostDevice[], known: PassedDevice[] = [], options = {}) =>
    new DevicePlacer(sources(here)).place('a', content(devices, known), options);
  const refused = { kind: 'conflict', message: expect.stringContaining('not free') };

  it('is never given to a VM because nobody knows what the VM has at that place', async () => {
    await expect(place(pci('03'), [nic])).rejects.toMatchObject(refused);
    await expect(place(pci('03'), [nic], [], { isRestore: true })).rejects.toMatchObject(refused);
    await expect(place(nvme, [nic])).rejects.toMatchObject(refused);
    expect(await place(pci('04'), [nic])).toBeDefined();
  });

  it('is never given to a VM that names it by its type', async () => {
    await expect(place(usb, [disk])).rejects.toMatchObject({ kind: 'conflict' });
    await expect(place(usb, [disk], [], { isRestore: true })).rejects.toMatchObject(refused);
    const optional = usb.replace('<source>', "<source startupPolicy='optional'>");
    await expect(place(optional, [disk])).rejects.toMatchObject(refused);
    expect(await place(optional, [])).toBeDefined();
    expect(await place(usb, [{ ...disk, isOfHost: false, isFree: true }])).toBeDefined();
  });

  it('is never a network interface with an address', async () => {
    const direct = (card: string) =>
      `<interface type='direct'><source dev='${card}' mode='passthrough'/></interface>`;
    await expect(place(direct('eth0'), [])).rejects.toMatchObject(refused);
    expect(await place(direct('eth1'), [])).toBeDefined();
  });

  it('may be one that the VM has here already, and that is back with the host while the VM is off', async () => {
    const known: PassedDevice[] = [{ kind: 'pci', at: first, type: nic.type }];
    const restore = (present: string) =>
      place(pci('03'), [nic], known, { isRestore: true, present: xml(present) });
    expect(await restore(pci('03'))).toEqual(content(pci('03'), known));
    await expect(restore(pci('04'))).rejects.toMatchObject(refused);
  });
});

it('restores a VM beside the original, which has its device', async () => {
  const given = content(pci('03'), [needs(first)]);
  const restore = (here: HostDevice) =>
    new DevicePlacer(sources([here])).place('copy', given, { isRestore: true });
  expect(await restore(gpu(first, false))).toEqual(given);
  // What is at that place on another host may hold data.
  const drive = device('pci', first, 'NVMe drive 8086:0a54', false);
  await expect(restore(drive)).rejects.toMatchObject({ message: 'This host has no free GPU 10de:1eb8.' });
});

describe('a disk that is a file', () => {
  const at = '/no-such-folder/vms/a.qcow2';
  const disk = (device = 'disk'): string =>
    `<disk type='file' device='${device}'><source file='${at}'/><target dev='vda' bus='virtio'/></disk>`;
  const mount = (folder: string, fsType: string, server?: string): Mount => ({
    ...{ folder, fsType, source: 'nas:/vms', readOnly: false },
    ...(server === undefined ? {} : { server }),
  });
  const root = mount('/', 'ext4');
  const nfs = mount('/no-such-folder', 'nfs4', '192.0.2.50');
  const shared: PassedDevice = { kind: 'file', at, type: 'nfs4', server: '192.0.2.50' };
  const identify = (text: string, mounts: Mount[]) =>
    identifyDevices(text, parseDomain(text), sources([], {}, mounts));
  const place = (mounts: Mount[], known = shared, options = {}) =>
    new DevicePlacer(sources([], {}, mounts)).place('a', content(disk(), [known]), options);

  it('is identified only if its home host has it on network storage', async () => {
    expect(await identify(xml(disk()), [root, nfs])).toEqual([shared]);
    expect(await identify(xml(disk()), [root, mount('/no-such-folder', 'gfs2')])).toEqual([
      { kind: 'file', at, type: 'gfs2' },
    ]);
    expect(await identify(xml(disk()), [root])).toEqual([]);
    // Whether another host serves it itself could not be told.
    expect(await identify(xml(disk()), [root, mount('/no-such-folder', 'nfs4')])).toEqual([]);
    // Other hosts may well have a copy of a medium.
    expect(await identify(xml(disk('cdrom')), [root, nfs])).toEqual([]);
  });

  it('is never an old copy below a folder on which nothing is mounted', async () => {
    await expect(place([root])).rejects.toMatchObject({
      kind: 'conflict',
      message: `The shared storage of ${at} is not mounted on this host.`,
    });
  });

  it.each<[string, Mount[], PassedDevice]>([
    ['mounts the same storage', [root, nfs], shared],
    ['reaches it in another way', [root, mount('/no-such-folder/vms', 'cifs', '192.0.2.51')], shared],
    ['mounts it on access', [root, mount('/no-such-folder', 'autofs')], shared],
    ['serves it itself', [root], { ...shared, server: '192.0.2.12' }],
    ['has it on a file system that we do not know', [root, mount('/no-such-folder', 'fuse.new')], shared],
  ])('may be the same one if this host %s', async (_case, mounts, known) => {
    expect(await place(mounts, known)).toBeDefined();
  });

  it('may be new: a restore puts files wherever the admin wants them', async () => {
    expect(await place([root], shared, { isRestore: true })).toBeDefined();
  });
});
