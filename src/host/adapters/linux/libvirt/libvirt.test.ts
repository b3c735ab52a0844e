import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Runner } from '../../../ports/runner.ts';
import { parseCapabilities } from './capabilities.ts';
import { hashContent } from './definitions/content.ts';
import { parseDomain } from './definitions/domainXml.ts';
import { domainOfEvent } from './events.ts';
import { LibvirtHypervisor } from './libvirtHypervisor.ts';
import { isUnreachable, parseDomstats, parseUuidList, splitDomains } from './virsh.ts';

/** Captured from libvirt 9.0.0 on Debian 12. */
const fixture = (name: string): string => readFileSync(new URL(`fixtures/${name}`, import.meta.url), 'utf8');
const uefi = fixture('uefi.xml');

describe('a domain', () => {
  it('is read from its XML', () => {
    expect(parseDomain(uefi)).toMatchObject({
      uuid: 'fd29d487-c3e2-4a4f-a031-b26a934ddaaf',
      name: 'uefi',
      memory: 160 * 2 ** 20,
      vcpus: 1,
      machine: 'pc-q35-7.2',
      accelerated: false,
      cpu: { mode: 'custom', model: 'qemu64' },
      nvramPath: '/var/lib/libvirt/qemu/nvram/uefi_VARS.fd',
      disks: [{ target: 'vda', source: { kind: 'file', path: '/srv/vms/uefi.qcow2' } }],
    });
  });

  it('has the path of its UEFI variables, in either form', () => {
    const path = '/var/lib/libvirt/qemu/nvram/uefi_VARS.fd';
    const xml = uefi.replace(/<nvram.*<\/nvram>/s, `<nvram type='file'><source file='${path}'/></nvram>`);
    expect(parseDomain(xml).nvramPath).toBe(path);
  });

  it('needs a medium that only a migration may leave out', () => {
    const disks = ['optional', 'requisite', 'mandatory'].map((policy) => {
      const drive = `<disk type='file' device='cdrom'><source file='/iso/a' startupPolicy='${policy}'/><target dev='sda'/></disk>`;
      return parseDomain(uefi.replace('<devices>', `<devices>${drive}`)).disks[0];
    });
    expect(disks.map((disk) => [disk?.optional, disk?.optionalLive])).toEqual([
      [true, undefined],
      [false, true],
      [false, undefined],
    ]);
  });

  it('names the secrets of its disks, wherever libvirt puts them', () => {
    const disks = `
      <disk type='network'><source protocol='rbd' name='pool/a'><auth username='vms'><secret type='ceph' uuid='aaaa'/></auth></source></disk>
      <disk type='network'><auth username='vms'><secret type='iscsi' usage='storage-a'/></auth></disk>
      <disk type='file'><encryption format='luks'><secret type='passphrase' uuid='aaaa'/></encryption></disk>`;
    expect(parseDomain(uefi.replace('</devices>', `${disks}</devices>`)).secrets).toEqual([
      'aaaa',
      'storage-a',
    ]);
  });

  it('keeps a name with all characters that names can contain', () => {
    const xml = uefi.replace('<name>uefi</name>', '<name>web &quot;a&quot; \u00dc &amp; &lt;b&gt;</name>');
    expect(parseDomain(xml).name).toBe('web "a" \u00dc & <b>');
  });

  it('lists what ties it to its host', () => {
    const devices = `
      <disk type='block' device='disk'><source dev='/dev/vg/a'/><target dev='vdb'/></disk>
      <disk type='network' device='disk'><source protocol='rbd' name='pool/a'/><target dev='vdc'/></disk>
      <disk type='volume' device='disk'><source pool='p' volume='v'/><target dev='vdd'/></disk>
      <disk type='file' device='cdrom'><source file='/iso/a.iso' startupPolicy='optional'/><target dev='sda'/></disk>
      <disk type='file' device='cdrom'><target dev='sdb'/></disk>
      <interface type='bridge'><source bridge='vmbr0'/></interface>
      <interface type='network'><source network='default'/></interface>
      <interface type='direct'><source dev='eth0' mode='bridge'/></interface>
      <interface type='hostdev'><source><address type='pci' domain='0x0000' bus='0x04' slot='0x10' function='0x2'/></source></interface>
      <hostdev mode='subsystem' type='pci'><source><address domain='0x0000' bus='0x03' slot='0x00' function='0x1'/></source></hostdev>
      <hostdev mode='subsystem' type='usb'><source><vendor id='0x1234'/><product id='0xbeef'/></source></hostdev>
      <hostdev mode='subsystem' type='mdev' model='vfio-pci'><source><address uuid='aaaa-bbbb'/></source></hostdev>
      <filesystem type='mount'><source dir='/export/a'/><target dir='a'/></filesystem>
      <tpm model='tpm-crb'><backend type='passthrough'><device path='/dev/tpm0'/></backend></tpm>`;
    const spec = parseDomain(uefi.replace('</devices>', `${devices}</devices>`));
    expect(spec.disks.slice(1)).toEqual([
      { target: 'vdb', device: 'disk', optional: false, source: { kind: 'block', path: '/dev/vg/a' } },
      {
        target: 'vdc',
        device: 'disk',
        optional: false,
        source: { kind: 'network', protocol: 'rbd', name: 'pool/a' },
      },
      { target: 'vdd', device: 'disk', optional: false, source: { kind: 'volume', pool: 'p', volume: 'v' } },
      { target: 'sda', device: 'cdrom', optional: true, source: { kind: 'file', path: '/iso/a.iso' } },
      { target: 'sdb', device: 'cdrom', optional: false },
    ]);
    expect(spec.nics).toEqual([
      { kind: 'bridge', bridge: 'vmbr0' },
      { kind: 'network', network: 'default' },
      { kind: 'direct', interface: 'eth0' },
      { kind: 'other' },
    ]);
    expect(spec.hostDevices).toEqual([
      { name: 'PCI device 0000:03:00.1', replaceable: true },
      { name: 'USB device 0x1234:0xbeef', replaceable: true },
      { name: 'MDEV device aaaa-bbbb', replaceable: true },
      { name: 'network card 0000:04:10.2', replaceable: true },
    ]);
    expect(spec.files.at(-1)).toEqual({ purpose: 'shared folder', path: '/export/a' });
    expect(spec.tpm).toBe('passthrough');
  });

  it.each(['', 'nonsense', '<domain/>', '<domain><name>x</name></domain>'])(
    'is refused when it is none',
    (xml) => {
      expect(() => parseDomain(xml)).toThrow(expect.objectContaining({ kind: 'invalid-input' }));
    },
  );
});

describe('virsh', () => {
  it('lists uuids with names that contain spaces', () => {
    const list = `fd29d487-c3e2-4a4f-a031-b26a934ddaaf uefi\nb2f81a63-7b02-4484-808c-1cb4f814d9f5 web "a" \u00dc\n\n`;
    expect([...parseUuidList(list)]).toEqual([
      ['fd29d487-c3e2-4a4f-a031-b26a934ddaaf', 'uefi'],
      ['b2f81a63-7b02-4484-808c-1cb4f814d9f5', 'web "a" \u00dc'],
    ]);
  });

  it('returns states by name', () => {
    const stats = parseDomstats(fixture('domstats.txt'));
    expect(stats.get('web "a" \u00dc')?.state).toBe('shut-off');
    expect(stats.get('uefi')?.state).toBe('running');
  });

  it('reads states by number', () => {
    const text = "Domain: 'a 'quoted' b'\n  state.state=3\n  vcpu.0.time=5\n";
    expect(parseDomstats(text).get("a 'quoted' b")).toEqual({
      state: 'paused',
      pause: 'unknown',
      inHandover: false,
    });
  });

  it.each([
    [3, 2, true],
    [3, 11, true],
    [3, 1, false],
    [1, 2, false],
  ])('state %i for reason %i: being received or handed on is %s', (state, reason, inHandover) => {
    const text = `Domain: 'a'\n  state.state=${state}\n  state.reason=${reason}\n`;
    expect(parseDomstats(text).get('a')).toMatchObject({ inHandover });
  });

  it('separates several domains', () => {
    expect(splitDomains(`${uefi}\n${uefi}\n`)).toEqual([`${uefi.trim()}\n`, `${uefi.trim()}\n`]);
  });

  it('extracts the domain name from an event', () => {
    const line = `2026-11-22 17:00:42.363+0000: event 'lifecycle' for domain 'web "a': x': Started Booted`;
    expect(domainOfEvent(line)).toBe(`web "a': x`);
    expect(domainOfEvent('events received: 7')).toBeUndefined();
  });

  it('ignores the end of a backup, but not that of a job which changes the disks', () => {
    const ofJob = (details: string) => domainOfEvent(`event 'block-job' for domain 'web': ${details}`);
    expect(ofJob('Backup for /srv/vms/web.qcow2 canceled')).toBeUndefined();
    expect(ofJob('Block Pull for /srv/vms/web.qcow2 completed')).toBe('web');
  });

  it('ignores that a guest sets its clock, which nothing here depends on', () => {
    const line = `2026-11-22 17:11:42.363+0000: event 'rtc-change' for domain 'web': 0`;
    expect(domainOfEvent(line)).toBeUndefined();
  });

  it.each([
    "error: failed to connect to the hypervisor\nerror: Failed to connect socket to '/var/run/libvirt/libvirt-sock'",
    'error: Disconnected from qemu:///system due to end of file\nerror: internal error: client socket is closed',
    'error: Failed to reconnect to the hypervisor',
    "error: Failed to start domain 'web'\nerror: End of file while reading data: Input/output error",
  ])('recognises an unreachable libvirt', (stderr) => {
    expect(isUnreachable(stderr)).toBe(true);
  });

  it('distinguishes a libvirt error from an unreachable libvirt', () => {
    expect(isUnreachable("error: failed to get domain 'x'")).toBe(false);
  });

  it('returns what a host can run', () => {
    const facts = parseCapabilities(fixture('capabilities.xml'));
    expect(facts).toMatchObject({ arch: 'x86_64', cpuModel: 'Broadwell-noTSX-IBRS', acceleration: false });
    expect(facts.machines).toContain('pc-q35-7.2');
    expect(facts.machines).not.toContain('q35');
  });

  it('gives a host its networks and what it can run in one process', async () => {
    const asked: string[] = [];
    const run: Runner['run'] = (argv) => {
      asked.push(argv.at(-1) ?? '');
      const stdout = `default\nlan\n\n===\n${fixture('capabilities.xml')}\n`;
      return Promise.resolve({ code: 0, stdout, stderr: '' });
    };
    const runner = {
      run,
      must: () => Promise.reject(new Error('not asked')),
      follow: () => undefined as never,
    };
    const facts = await new LibvirtHypervisor(runner, '/run/none').facts();
    expect(facts).toMatchObject({ arch: 'x86_64', networks: ['default', 'lan'] });
    expect(asked).toEqual(['net-list --name; echo ===; capabilities']);
  });
});

describe('the hash of a definition', () => {
  const content = { xml: '<a/>', nvram: Buffer.from('n'), tpm: [{ path: 'p', bytes: Buffer.from('t') }] };

  it('changes with every part, and only then', () => {
    const variants = [
      content,
      { ...content, xml: '<b/>' },
      { ...content, nvram: Buffer.from('m') },
      { xml: content.xml, tpm: content.tpm },
      { ...content, tpm: [] },
      { ...content, tpm: [{ path: 'q', bytes: Buffer.from('t') }] },
      { ...content, tpm: [{ path: 'p', bytes: Buffer.from('u') }] },
      { ...content, devices: [{ kind: 'pci' as const, at: '0000:03:00.0', type: 'GPU 10de:1eb8' }] },
      // The same bytes, split at a different place.
      { ...content, xml: '<a/>n', nvram: Buffer.alloc(0) },
    ];
    expect(new Set(variants.map(hashContent)).size).toBe(variants.length);
    expect(hashContent({ ...content })).toBe(hashContent(content));
  });
});
