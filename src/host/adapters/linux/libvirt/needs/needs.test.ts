import { describe, expect, it } from 'vitest';
import { isTied } from '../../../../../contract/host-api/protection.ts';
import { judgePortability } from '../../../../protection/portability/findings.ts';
import { parseDomain } from '../definitions/domainXml.ts';
import { adapt, type ThisHost } from './adapt.ts';

const domain = (devices: string, more = '') =>
  `<domain type='kvm' xmlns:q='http://libvirt.org/schemas/domain/qemu/1.0'>
    <name>ledger</name><uuid>3c0de5a1-7b42-4f19-9d06-51ab2ce87f30</uuid><memory unit='GiB'>2</memory><vcpu>2</vcpu>
    <os><type arch='x86_64' machine='pc-q35-7.2'>hvm</type></os>
    <devices><disk type='file' device='disk'><source file='/nfs/ledger.qcow2'/><target dev='vda'/></disk>${devices}</devices>${more}
  </domain>`;

const judge = (xml: string) =>
  judgePortability(
    { name: 'ledger', persistent: true, autostart: false, spec: parseDomain(xml) },
    { host: 'n1', mounts: [], sharedFolders: ['/nfs'], peers: new Map(), own: undefined },
  );

describe('what a VM needs of its host', () => {
  it.each([
    ['/dev/input/event3', `<input type='evdev'><source dev='/dev/input/event3'/></input>`],
    [
      '/dev/dri/renderD128',
      `<graphics type='spice'><gl enable='yes' rendernode='/dev/dri/renderD128'/></graphics>`,
    ],
    ['/var/log/consoles', `<serial type='file'><source path='/var/log/consoles/a.log'/></serial>`],
    ['/var/log/consoles', `<console type='pty'><log file='/var/log/consoles/a.log'/></console>`],
    ['/run/agent', `<channel type='unix'><source mode='connect' path='/run/agent'/></channel>`],
    ['/var/nvdimm', `<memory model='nvdimm'><source><path>/var/nvdimm</path></source></memory>`],
    [
      'network interfaces',
      `<interface type='vhostuser'><source type='unix' path='/run/vhost' mode='client'/></interface>`,
    ],
    ['network interfaces', `<interface type='vdpa'><source dev='/dev/vhost-vdpa-0'/></interface>`],
    [
      'vdb',
      `<disk type='network'><source protocol='nbd'><host name='localhost'/></source><target dev='vdb'/></disk>`,
    ],
    ['vsock', `<vsock model='virtio'><cid auto='no' address='5'/></vsock>`],
    ['<teleporter>', '<teleporter/>'],
    ['/opt/new', `<video><model type='vga' future='/opt/new'/></video>`],
  ])('is named: %s in %s', (named, device) => {
    const warnings = judge(domain(device)).findings.filter(({ severity }) => severity !== 'info');
    expect(warnings.map(({ title }) => title).join()).toContain(named);
  });

  it('is not proved for options that go to QEMU', () => {
    const options = `<q:commandline><q:arg value='-drive'/><q:arg value='if=virtio,file=/srv/scratch.img'/></q:commandline>`;
    const { findings } = judge(domain('', options));
    expect(findings.map(({ id }) => id)).toEqual(['vm-not-proved', 'vm-not-proved']);
    expect(findings[1]?.title).toContain('/srv/scratch.img');
  });

  it.each([
    `<disk type='block' device='cdrom'><source dev='/dev/sr0'/><target dev='sda' bus='sata'/><readonly/></disk>`,
    `<disk type='block' device='floppy'><source dev='/dev/disk/by-id/usb-FDD'/><target dev='fda'/></disk>`,
    `<disk type='block' device='lun'><source dev='/dev/sr1'/><target dev='sdb' bus='scsi'/></disk>`,
    `<serial type='tcp'><source mode='bind' host='0.0.0.0' service='4555'/></serial>`,
    `<serial type='unix'><source mode='connect' path='/run/modem'/></serial>`,
    `<input type='evdev'><source dev='/dev/input/event3'/></input>`,
    '<teleporter/>',
  ])('leaves it unprotected, though a failover still tries it: %s', (device) => {
    const protection = judge(domain(device));
    expect([protection.protected, isTied(protection)]).toEqual([false, false]);
  });

  it('is nothing for the devices of an ordinary VM', () => {
    const devices = `<serial type='pty'/><input type='tablet' bus='usb'/><graphics type='vnc' port='-1' autoport='yes'/>
      <channel type='unix'><source mode='bind' path='/run/libvirt/qemu/channel/1-ledger/agent'/></channel><memballoon model='virtio'/>`;
    expect(judge(domain(devices)).findings).toEqual([]);
  });

  it('does not include a USB device that it can do without', () => {
    const usb = `<hostdev mode='subsystem' type='usb'><source startupPolicy='optional'><vendor id='0x0aaa'/><product id='0x0bbb'/></source></hostdev>`;
    expect(judge(domain(usb))).toMatchObject({
      protected: true,
      findings: [{ severity: 'warning', cause: expect.stringContaining('starts without it') }],
    });
  });
});

describe('a definition on a new host', () => {
  const here: ThisHost = {
    name: () => 'n1',
    addresses: () => ['127.0.0.1/8', '10.0.0.11/24', '192.0.2.11/24'],
    isPortFree: (_, port) => Promise.resolve(port !== 5951),
    hasInterface: (name) => name === 'tap7',
  };
  const listening = (address: string) =>
    domain(
      `<graphics type='vnc' listen='${address}'><listen type='address' address='${address}'/></graphics>`,
    );

  it.each([
    ['192.0.2.13', '192.0.2.11'],
    ['198.51.100.13', '127.0.0.1'],
    ['n3.example.net', '127.0.0.1'],
  ])('listens on %s no longer, but on %s', async (before, after) => {
    const xml = await adapt(listening(before), here);
    expect(xml).not.toContain(before);
    expect(xml.split(after)).toHaveLength(3);
  });

  it('gives up a port and a tap device that are taken', async () => {
    const devices = `<graphics type='vnc' port='5951' autoport='no' passwd='a&amp;b'/>
      <interface type='bridge'><source bridge='vmbr0'/><target dev='tap7'/></interface>`;
    const xml = await adapt(domain(devices), here);
    expect(xml).toMatch(/port=.-1. autoport=.yes. passwd=.a&amp;b./);
    expect(xml).not.toContain('tap7');
  });

  it('stays as it is if all fits', async () => {
    for (const xml of [
      listening('0.0.0.0'),
      listening('10.0.0.11'),
      domain(`<graphics type='vnc' port='5952' autoport='no'/>`),
    ])
      expect(await adapt(xml, here)).toBe(xml);
  });
});
