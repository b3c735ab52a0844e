import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { hostDevices, openDevices, typeAt } from './hostDevices.ts';
import { ownCardsOf } from './ownCards.ts';

let sys = '';
beforeEach(async () => {
  sys = await mkdtemp(join(tmpdir(), 'minime-sys-'));
});
afterEach(() => rm(sys, { recursive: true }));

/** Creates files below the folder. A value that begins with "->" is the target of a link. */
async function files(folder: string, content: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(content)) {
    const path = join(sys, folder, name);
    await mkdir(dirname(path), { recursive: true });
    if (text.startsWith('->')) await symlink(text.slice(2), path);
    else await writeFile(path, `${text}\n`);
  }
}
const pci = (at: string, kind: string, more: Record<string, string> = {}) =>
  files(`bus/pci/devices/${at}`, {
    ...{ class: kind, vendor: '0x10de', device: '0x1eb8', iommu_group: `->../groups/${at.slice(-4, -2)}` },
    ...more,
  });
/** As a link from a folder of a class to the device at that address. */
const at = (address: string): string => `->../../bus/pci/devices/${address}`;
const freeOnes = async (taken: string[] = []): Promise<string[]> =>
  (await hostDevices(new Set(taken), sys)).filter(({ isFree }) => isFree).map(({ type }) => type);

describe('devices of a host', () => {
  it('are free if neither a VM nor the host uses them', async () => {
    await pci('0000:03:00.0', '0x030200', { driver: '->../../drivers/nouveau' });
    await pci('0000:03:03.0', '0x020000', { driver: '->../../drivers/igb', 'net/eth0/flags': '0x1003' });
    const virtio = { driver: '->../../drivers/virtio-pci', 'virtio2/net/eth1/flags': '0x1002' };
    await pci('0000:03:04.0', '0x020000', virtio);
    await files('class/net', {
      eth0: `${at('0000:03:03.0')}/net/eth0`,
      eth1: `${at('0000:03:04.0')}/virtio2/net/eth1`,
    });
    await pci('0000:03:05.0', '0x060400');
    expect(await freeOnes()).toEqual(['GPU 10de:1eb8', 'network card 10de:1eb8']);
    expect(await freeOnes(['/dev/vfio/00'])).not.toContain('GPU 10de:1eb8');
  });

  it.each(['class/block', 'class/net/eth0/flags', 'bus/pci/devices/0000:03:00.0/vfio-dev'])(
    'do not count as free if %s cannot be read',
    async (path) => {
      await pci('0000:03:00.0', '0x0c0330');
      await files('class/net', { bonding_masters: '' });
      expect(await freeOnes()).toHaveLength(1);
      await files('', { [path]: `->${join(sys, path)}` });
      await expect(freeOnes()).rejects.toThrow(`${path} cannot be read`);
    },
  );

  it('do not count as closed if the open files of a VM cannot be listed', async () => {
    await files('7', { fd: '->fd' });
    await expect(openDevices([7], sys)).rejects.toThrow('fd cannot be read');
  });

  it('are never free if the disks of this host depend on them, or if they hold data', async () => {
    await pci('0000:01:00.0', '0x010802', { driver: '->../../drivers/nvme' });
    await pci('0000:02:00.0', '0x010802', { driver: '->../../drivers/vfio-pci' });
    await pci('0000:03:00.0', '0x0c0400', { driver: '->../../drivers/lpfc' });
    await pci('0000:04:00.0', '0x0c0330', { driver: '->../../drivers/xhci_hcd', 'usb1/block/sda/size': '9' });
    await pci('0000:05:00.0', '0x0c0330', { driver: '->../../drivers/xhci_hcd' });
    await files('class/block', { sda: `${at('0000:04:00.0')}/usb1/block/sda` });
    expect(await freeOnes()).toEqual(['USB controller 10de:1eb8']);
    const known = await hostDevices(new Set(), sys);
    expect(known.map(({ isOfHost }) => isOfHost)).toEqual([true, false, true, true, false]);
  });

  it('are not free if they are shared out among VMs, or if a container has their interface', async () => {
    const driver = '->../../drivers/any';
    await pci('0000:01:00.0', '0x020000', {
      driver,
      'net/eth0/flags': '0x1002',
      virtfn0: '->../0000:01:10.0',
    });
    await pci('0000:02:00.0', '0x020000', { driver });
    await pci('0000:03:00.0', '0x030200', { driver, 'aa-bb/name': 'vGPU' });
    await files('bus/mdev/devices', { 'aa-bb': '->../../../bus/pci/devices/0000:03:00.0/aa-bb' });
    expect(await freeOnes()).toEqual([]);
  });

  it('include USB devices, but no hubs, and mediated devices', async () => {
    const device = { idVendor: '1234', idProduct: 'beef', bDeviceClass: '00', busnum: '1', devnum: '4' };
    await files('bus/usb/devices/1-1', device);
    await files('bus/usb/devices/usb1', { ...device, bDeviceClass: '09' });
    await files('bus/usb/devices/1-1:1.0', { bInterfaceClass: '03' });
    await files('bus/mdev/devices/aa-bb', {
      mdev_type: '->../mdev_supported_types/nvidia-35',
      iommu_group: '->../groups/7',
    });
    expect(await freeOnes()).toEqual(['USB device 1234:beef', 'mediated device nvidia-35']);
    expect(await freeOnes(['/dev/bus/usb/001/004', '/dev/vfio/7'])).toEqual([]);
  });

  it('include no USB device that this host has mounted, or that one of its programs has claimed', async () => {
    const device = { idVendor: '1234', idProduct: 'beef', bDeviceClass: '00', busnum: '1' };
    await files('devices/usb1', { '1-1/block/sdb/size': '9', '1-2/1-2:1.0/driver': '->../../drivers/usbfs' });
    for (const devnum of ['1', '2', '3']) await files(`devices/usb1/1-${devnum}`, { ...device, devnum });
    const links = ['1-1', '1-2', '1-3', '1-2/1-2:1.0'].map((name) => [
      name.split('/').at(-1),
      `->../../../devices/usb1/${name}`,
    ]);
    await files('bus/usb/devices', Object.fromEntries(links));
    await files('class/block', { sdb: '->../../devices/usb1/1-1/block/sdb' });
    const known = await hostDevices(new Set(), sys);
    expect(known.filter(({ isFree }) => isFree).map((each) => each.at)).toEqual(['1.3']);
    expect(known.filter(({ isOfHost }) => isOfHost).map((each) => each.at)).toEqual(['1.1', '1.2']);
  });

  it('can be identified one by one', async () => {
    await pci('0000:03:00.0', '0x030200');
    await files('bus/usb/devices/1-1', { idVendor: '1234', idProduct: 'beef', busnum: '1', devnum: '4' });
    expect(await typeAt({ kind: 'pci', at: '0000:03:00.0' }, sys)).toBe('GPU 10de:1eb8');
    expect(await typeAt({ kind: 'pci', at: '0000:04:00.0' }, sys)).toBeUndefined();
    expect(await typeAt({ kind: 'usb', at: '1.4' }, sys)).toBe('USB device 1234:beef');
    expect(await typeAt({ kind: 'usb', at: '1.5' }, sys)).toBeUndefined();
  });

  it('are taken if a process has their file open', async () => {
    await files('42/fd', { 3: '->/dev/vfio/12', 4: '->/dev/null', 5: '->/dev/bus/usb/001/004' });
    expect(await openDevices([42, 43], sys)).toEqual(new Set(['/dev/vfio/12', '/dev/bus/usb/001/004']));
  });
});

describe('network cards that a virtual network gives to each VM', () => {
  const nics = `<domain><devices><interface type='network'><source network='fast'/></interface>
    <interface type='network'><source network='default'/></interface></devices></domain>`;
  const look = (active: string, xml = nics) =>
    ownCardsOf(xml, {
      virsh: {
        run: async ([command]) =>
          command === 'net-list'
            ? active
            : "<network><forward mode='hostdev'><pf dev='eth3'/></forward></network>",
      },
      devices: () => hostDevices(new Set(), sys),
      ...{ definitions: join(sys, 'networks'), sys, proc: join(sys, 'proc') },
    });

  beforeEach(async () => {
    await files('networks', {
      'fast.xml': "<!-- generated -->\n<network><name>fast</name><forward mode='hostdev'/></network>",
      'default.xml': "<network><name>default</name><forward mode='nat'/></network>",
    });
    await pci('0000:04:10.0', '0x020000');
    await files('class/net/eth3/device', { virtfn0: '->../0000:04:10.0', virtfn1: '->../0000:04:10.2' });
  });

  it('are counted', async () => {
    const { networks, devices, inactive } = await look('default\nfast\n');
    expect([...networks]).toEqual(['fast']);
    expect(devices).toEqual([{ type: 'network card of the virtual network fast', needed: 1, free: 1 }]);
    expect(inactive).toEqual([]);
  });

  it('are missing while the network is not active', async () => {
    expect(await look('default\n')).toMatchObject({ inactive: ['fast'], devices: [] });
  });

  it('can also be an interface that the VM takes over', async () => {
    const direct = `<domain><devices><interface type='direct'><source dev='eth3' mode='passthrough'/></interface></devices></domain>`;
    const type = 'network interface eth3';
    expect((await look('', direct)).devices).toEqual([{ type, needed: 1, free: 1 }]);
    const linkLocal = 'fe800000000000000000000000000001 02 40 20 80     eth3';
    await files('proc/net', { if_inet6: linkLocal, route: 'Iface\tDestination\neth4\t00000A0A' });
    expect((await look('', direct)).devices).toEqual([{ type, needed: 1, free: 1 }]);
    await writeFile(join(sys, 'proc/net/route'), 'Iface\tDestination\neth3\t00000A0A\n');
    expect((await look('', direct)).devices).toEqual([{ type, needed: 1, free: 0 }]);
    await writeFile(join(sys, 'proc/net/route'), '');
    await writeFile(join(sys, 'proc/net/if_inet6'), linkLocal.replace('40 20', '40 00'));
    expect((await look('', direct)).devices).toEqual([{ type, needed: 1, free: 0 }]);
    await rm(join(sys, 'proc'), { recursive: true });
    await files('class/net/eth3', { upper_macvtap0: '->../macvtap0' });
    expect((await look('', direct)).devices).toEqual([{ type, needed: 1, free: 0 }]);
  });
});
