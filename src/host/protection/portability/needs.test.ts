import { expect, it } from 'vitest';
import type { VmSpec } from '../../ports/hypervisor.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import type { PortabilityView } from './findings.ts';
import { needsOf } from './needs.ts';
import type { PeerFacts } from './peerFacts.ts';

const facts: PeerFacts = {
  ...{ format: 1, arch: 'x86_64', acceleration: true, machines: ['pc-q35-7.2'] },
  ...{ networks: [], bridges: ['vmbr0'], cards: [], folders: [] },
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
    ['n3', { ...facts, bridges: [] }],
  ]),
  own: facts,
};
const needs = (spec: Partial<VmSpec>) => needsOf({ spec: { ...plainSpec, ...spec } }, view).slice(1);

it('says which hosts have what they publish about themselves', () => {
  expect(needsOf({ spec: { ...plainSpec, nics: [{ kind: 'bridge', bridge: 'vmbr0' }] } }, view)).toEqual([
    { kind: 'network', what: 'bridge vmbr0', onHosts: { n2: true, n3: false } },
    { kind: 'processor', what: 'machine type x86_64 pc-q35-7.2', onHosts: { n2: true, n3: true } },
  ]);
});

it('names each storage once, and leaves out media that the VM can do without', () => {
  const disk = (path: string, optional = false): VmSpec['disks'][number] => ({
    ...{ target: path, device: 'disk', optional, source: { kind: 'file', path } },
  });
  const paths = ['/srv/vms/a', '/srv/vms/deep/b', '/nfs/x/c', '/var/lib/local'];
  expect(needs({ disks: [...paths.map((path) => disk(path)), disk('/iso/d', true)] })).toEqual(
    ['/srv/vms', '/nfs', '/var/lib/local'].map((what) => ({ kind: 'storage', what })),
  );
});

it('leaves to the trials what hosts do not publish, except devices that only this host has', () => {
  const hostDevices = [
    { name: 'PCI device 0000:03:00.0', replaceable: true },
    { name: 'port /dev/ttyS0', replaceable: false },
  ];
  const cpu = { mode: 'custom', model: 'EPYC' } as const;
  expect(needs({ cpu, nvramPath: '/x', tpm: 'emulated', secrets: ['ceph'], hostDevices })).toEqual([
    { kind: 'processor', what: 'features of CPU model EPYC' },
    { kind: 'firmware', what: 'UEFI' },
    { kind: 'firmware', what: 'emulated TPM' },
    { kind: 'secret', what: 'ceph' },
    { kind: 'device', what: 'PCI device 0000:03:00.0' },
    { kind: 'device', what: 'port /dev/ttyS0', onHosts: { n2: false, n3: false } },
  ]);
});
