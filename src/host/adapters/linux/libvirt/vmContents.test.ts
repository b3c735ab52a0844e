import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Runner } from '../../../ports/runner.ts';
import { parseDomain } from './definitions/domainXml.ts';
import { KnownDefinitions } from './definitions/knownDefinitions.ts';
import type { DeviceSources } from './devices/passedDevices.ts';
import { Snapshots } from './snapshots/snapshots.ts';
import { nvramFiles } from './state-files/nvramFiles.ts';
import { Virsh } from './virsh.ts';
import { VmContents } from './vmContents.ts';

const uuid = '3c0de5a1-7b42-4f19-9d06-51ab2ce87f30';
const xml = `<domain type='kvm'><name>db</name><uuid>${uuid}</uuid><devices>
  <disk type='block' device='disk'><source dev='/dev/vg/db'/><target dev='vda' bus='virtio'/></disk></devices></domain>`;

const runner: Runner = {
  run: async () => ({ code: 1, stdout: '', stderr: '' }),
  must: () => Promise.reject(new Error('unexpected')),
  follow: () => ({ ended: new Promise(() => undefined), stop: () => undefined }),
};

it('saves a VM again once its disks can be identified, and keeps what is known of them', async () => {
  let identity: string | undefined;
  const devices: DeviceSources = {
    devices: async () => [],
    typeAt: async () => undefined,
    blockIdentity: async () => identity,
    hasAddress: () => false,
    mounts: () => [],
    isServer: () => false,
  };
  const virsh = new Virsh(runner);
  const folder = await mkdtemp(join(tmpdir(), 'minime-contents-'));
  const folders = { libvirt: folder, kept: folder };
  const snapshots = new Snapshots(runner, virsh, folders);
  const contents = new VmContents({
    ...{ virsh, snapshots, nvram: nvramFiles, known: new KnownDefinitions(), devices },
  });
  const hash = async () =>
    (await contents.summary(uuid, { name: 'db', xml, spec: parseDomain(xml) })).definitionHash;
  const early = await hash();
  expect(await hash()).toBe(early);
  identity = 'LVM-1';
  const known = await hash();
  expect(known).not.toBe(early);
  identity = undefined;
  expect(await hash()).toBe(known);
  identity = 'LVM-2';
  expect(await hash()).not.toBe(known);
  await rm(folder, { recursive: true });
});

it('saves a VM again once it has a snapshot', async () => {
  const virsh = new Virsh(runner);
  const folder = await mkdtemp(join(tmpdir(), 'minime-contents-'));
  const snapshots = new Snapshots(runner, virsh, { libvirt: folder, kept: join(folder, 'kept') });
  const contents = new VmContents({ virsh, snapshots, nvram: nvramFiles, known: new KnownDefinitions() });
  const definition = { name: 'db', xml, spec: { ...parseDomain(xml), disks: [] } };
  const hashes = async () => {
    const owners = await contents.snapshotOwners();
    const [quick, thorough] = [
      await contents.summary(uuid, definition, owners),
      await contents.summary(uuid, definition),
    ];
    expect(quick).toEqual(thorough);
    return quick.definitionHash;
  };
  const before = await hashes();
  await mkdir(join(folder, 'snapshot', 'db'), { recursive: true });
  await writeFile(join(folder, 'snapshot', 'db', 'a.xml'), '<domainsnapshot/>');
  expect(await hashes()).not.toBe(before);
  await rm(folder, { recursive: true });
});
