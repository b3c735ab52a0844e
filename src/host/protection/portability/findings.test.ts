import { describe, expect, it } from 'vitest';
import type { VmDisk, VmSpec } from '../../ports/hypervisor.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { judgePortability, type PortabilityView } from './findings.ts';
import { type PeerFacts, parseFacts } from './peerFacts.ts';

const facts: PeerFacts = {
  format: 1,
  arch: 'x86_64',
  cpuModel: 'Broadwell',
  acceleration: true,
  machines: ['pc-q35-7.2'],
  networks: ['default'],
  bridges: ['vmbr0'],
  cards: ['eth0'],
  folders: [],
};
const view: PortabilityView = {
  host: 'n1',
  mounts: [
    { folder: '/', fsType: 'ext4', source: '/dev/sda1', readOnly: false },
    { folder: '/nfs', fsType: 'nfs4', source: 'srv:/x', readOnly: false },
  ],
  sharedFolders: ['/srv/vms'],
  peers: new Map([
    ['n2', facts],
    ['n3', facts],
  ]),
  own: facts,
};
const disk = (source: VmDisk['source'], changes: Partial<VmDisk> = {}): Partial<VmSpec> => ({
  disks: [
    {
      target: 'vda',
      device: 'disk',
      optional: false,
      ...(source === undefined ? {} : { source }),
      ...changes,
    },
  ],
});
const file = (path: string): VmDisk['source'] => ({ kind: 'file', path });
const judge = (spec: Partial<VmSpec>, changes: Partial<PortabilityView> = {}, vm = {}): string[] =>
  judgePortability(
    { name: 'vm', persistent: true, autostart: false, spec: { ...plainSpec, ...spec }, ...vm },
    { ...view, ...changes },
  ).findings.map(({ id, severity }) => `${severity} ${id}`);
const lacking = (changes: Partial<PeerFacts>, ...names: string[]): Partial<PortabilityView> => ({
  peers: new Map(['n2', 'n3'].map((name) => [name, names.includes(name) ? { ...facts, ...changes } : facts])),
});

describe('a VM can start elsewhere with', () => {
  it.each<[string, Partial<VmSpec>]>([
    ['a disk below a folder proved shared', disk(file('/srv/vms/a.qcow2'))],
    ['a disk on NFS', disk(file('/nfs/a.qcow2'))],
    ['a link to NFS', disk({ kind: 'file', path: '/images/a.qcow2', real: '/nfs/a.qcow2' })],
    ['a base image on NFS too', disk(file('/nfs/a.qcow2'), { below: ['/nfs/base.qcow2'] })],
    ['a network disk', disk({ kind: 'network', protocol: 'rbd', name: 'p/a' })],
    ['an empty drive', disk(undefined, { device: 'cdrom' })],
    ['a local medium it can do without', disk(file('/iso/a'), { device: 'cdrom', optional: true })],
    ['a bridge all have', { nics: [{ kind: 'bridge', bridge: 'vmbr0' }] }],
    ['an emulated TPM', { tpm: 'emulated' }],
    ['a 32-bit guest', { arch: 'i686', machine: 'pc-i440fx-7.2', accelerated: true }],
    ['an emulated guest, which only a trial can tell', { arch: 'aarch64', machine: 'virt-7.2' }],
    ['the same CPU everywhere', { cpu: { mode: 'host-passthrough' } }],
  ])('%s', (_case, spec) => {
    expect(judge(spec)).toEqual([]);
  });
});

it('leaves it to the trials whether another host has an equal device', () => {
  const hostDevices = [{ name: 'PCI device 0000:03:00.0', replaceable: true }];
  expect(judge({ hostDevices })).toEqual(['warning vm-host-device']);
});

describe('a VM is unprotected if', () => {
  it.each<[string, Partial<VmSpec>, string]>([
    ['a disk is local', disk(file('/var/lib/a')), 'error vm-disk-local'],
    ['a disk is beside the shared folder', disk(file('/srv/vmsa/a')), 'error vm-disk-local'],
    [
      'the base image of a disk is local',
      disk(file('/nfs/a'), { below: ['/var/lib/libvirt/images/base.qcow2'] }),
      'error vm-base-image-local',
    ],
    ['a medium is local', disk(file('/iso/a'), { device: 'cdrom' }), 'error vm-medium-local'],
    ['its kernel is local', { files: [{ purpose: 'kernel', path: '/boot/k' }] }, 'error vm-file-local'],
    [
      'a device is passed through that only its host has',
      { hostDevices: [{ name: 'port /dev/ttyS0', replaceable: false }] },
      'error vm-host-device',
    ],
    ['it uses the TPM of the host', { tpm: 'passthrough' }, 'error vm-tpm-passthrough'],
    ['nobody has its bridge', { nics: [{ kind: 'bridge', bridge: 'br9' }] }, 'error vm-bridge-missing'],
    ['nobody has its network', { nics: [{ kind: 'network', network: 'x' }] }, 'error vm-network-missing'],
    ['nobody has its card', { nics: [{ kind: 'direct', interface: 'eth9' }] }, 'error vm-card-missing'],
    ['nobody has its machine type', { machine: 'pc-q35-9.9' }, 'error vm-machine-missing'],
    ['nobody has its architecture', { arch: 'aarch64', accelerated: true }, 'error vm-machine-missing'],
  ])('%s', (_case, spec, finding) => {
    expect(judge(spec)).toEqual([finding]);
    expect(
      judgePortability(
        { name: 'v', persistent: true, autostart: false, spec: { ...plainSpec, ...spec } },
        view,
      ).protected,
    ).toBe(false);
  });

  it('has no definition', () => {
    expect(judge({}, {}, { persistent: false })).toEqual(['error vm-transient']);
  });

  it('no peer has KVM', () => {
    expect(judge({ accelerated: true }, lacking({ acceleration: false }, 'n2', 'n3'))).toEqual([
      'error vm-acceleration-missing',
    ]);
  });
});

describe('a VM can start elsewhere, but', () => {
  it.each<[string, Partial<VmSpec>, Partial<PortabilityView>, string]>([
    [
      'not everywhere',
      { nics: [{ kind: 'bridge', bridge: 'vmbr0' }] },
      lacking({ bridges: [] }, 'n3'),
      'warning vm-bridge-missing',
    ],
    ['its disk is a device', disk({ kind: 'block', path: '/dev/vg/a' }), {}, 'warning vm-disk-unknown'],
    [
      'its pool could not be looked into',
      disk({ kind: 'volume', pool: 'p', volume: 'v' }),
      {},
      'warning vm-disk-unknown',
    ],
    [
      'it will see another CPU',
      { cpu: { mode: 'host-model' } },
      lacking({ cpuModel: 'EPYC' }, 'n2'),
      'warning vm-cpu-differs',
    ],
  ])('%s', (_case, spec, changes, finding) => {
    expect(judge(spec, changes)).toEqual([finding]);
  });

  it('libvirt starts it by itself', () => {
    expect(judge({}, {}, { autostart: true })).toEqual(['warning vm-autostart']);
  });

  it('is reported only as unreadable if it cannot be read', () => {
    const vm = { persistent: false, unreadable: 'Its XML is cut short.' };
    expect(judge({ machine: 'unknown' }, {}, vm)).toEqual(['error vm-unreadable']);
  });
});

describe('what peers publish', () => {
  it('counts as unknown if it cannot be parsed', () => {
    const published = new Map([
      ['n2', JSON.stringify(facts)],
      ['n3', '{'],
      ['n4', '{"format":2}'],
    ]);
    expect([...parseFacts(published).keys()]).toEqual(['n2']);
  });

  it('does not affect a VM if there is none', () => {
    expect(judge({ nics: [{ kind: 'bridge', bridge: 'br9' }] }, { peers: new Map() })).toEqual([]);
  });
});

it('a VM is unprotected if the locks on its disks never end', () => {
  const nfs = { source: 'srv:/x', folder: '/nfs', version: '3', options: 'vers=3' };
  const locks = (seenBy: string[]) => ({ locks: [{ folder: '/nfs/vms', nfs, seenBy, notSeenBy: [] }] });
  expect(judge(disk(file('/nfs/a')), locks(['n2']))).toEqual(['error vm-lock-never-ends']);
  expect(judge(disk(file('/nfs/a')), locks([]))).toEqual([]);
  expect(judge(disk(file('/nfs/a'), { device: 'cdrom' }), locks(['n2']))).toEqual([]);
});
