import { describe, expect, it } from 'vitest';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { commonFolders } from './commonFolders.ts';
import { type HostStorage, readDefinitions } from './hostStorage.ts';

const nas = { folder: '/srv/nas', fsType: 'nfs4', source: 'nas:/export' };

function host(hostId: string, more: Partial<HostStorage> = {}, inode = '7 1700000000 5.1'): HostStorage {
  const remote = new ScriptedHost(hostId);
  remote.answer = (argv) => (argv.includes('stat') ? { stdout: `${inode}\n` } : undefined);
  const mounts = [{ folder: '/', fsType: 'ext4', source: '/dev/sda1' }, nas];
  return { hostId, remote, mounts, disks: [], pools: [], ...more };
}
const disks = (folder: string, ...vms: string[]) => vms.map((vm) => ({ vm, folder }));
const paths = async (...hosts: HostStorage[]) => (await commonFolders(hosts)).map(({ path }) => path);

describe('folders that hosts have in common', () => {
  it('lists the folders that VMs use first, with VM counts, then other network folders', async () => {
    const other = { folder: '/home', fsType: 'nfs4', source: 'nas:/home' };
    const mounts = [nas, other];
    const found = await commonFolders([
      host('a', { mounts, disks: disks('/srv/nas/vms', 'web', 'mail', 'web') }),
      host('b', { mounts, disks: disks('/srv/nas/vms', 'db') }),
      host('c', { mounts }),
    ]);
    expect(found).toEqual([
      { path: '/srv/nas/vms', source: 'nas:/export', vms: { a: 2, b: 1, c: 0 }, pools: [] },
      { path: '/home', source: 'nas:/home', vms: { a: 0, b: 0, c: 0 }, pools: [] },
    ]);
  });

  it('may be on an unknown file system if its inode is the same on all hosts', async () => {
    const used = { disks: disks('/data/vms', 'web'), mounts: [] };
    expect(await paths(host('a', used), host('b', { mounts: [] }))).toEqual(['/data/vms']);
    // Machines installed from one image: everything is equal except the time of the last change.
    expect(await paths(host('a', used), host('b', { mounts: [] }, '7 1700000000 9.1'))).toEqual([]);
    expect(await paths(host('a', used, '7 0 5.1'), host('b', { mounts: [] }, '7 0 5.1'))).toEqual([]);
  });

  it('excludes folders from different servers or on dead storage', async () => {
    const elsewhere = { mounts: [{ ...nas, source: 'old:/export' }] };
    expect(await paths(host('a'), host('b', elsewhere))).toEqual([]);
    const dead = host('b', { mounts: [] });
    (dead.remote as ScriptedHost).answer = () => Promise.reject(new Error('no answer'));
    expect(await paths(host('a', { mounts: [], disks: disks('/data', 'web') }), dead)).toEqual([]);
  });
});

describe('libvirt’s definitions', () => {
  const disk = (source: string, device = 'disk') =>
    `<disk type='file' device='${device}'><source ${source}/><target dev='vda'/></disk>`;
  const domain = (name: string, ...all: string[]) =>
    `<!-- AUTO-GENERATED --><domain type='kvm'><name>${name}</name><devices>${all.join('')}</devices></domain>`;

  it("show where disks are, without removable media and without each VM's own folder", () => {
    const xml = [
      `<pool type='dir'><name>fast</name><target><path>/srv/fast</path></target></pool>`,
      `<pool type='logical'><name>lvm</name><target><path>/dev/vg</path></target></pool>`,
      domain('web', disk(`file='/srv/vms/web/a&amp;b.qcow2'`), disk(`file='/srv/iso/x.iso'`, 'cdrom')),
      domain('db', disk(`pool='fast' volume='db'`), disk(`pool='lvm' volume='db'`), disk(`dev='/dev/sdb'`)),
      domain('diskless'),
    ].join('\n');
    expect(readDefinitions(xml)).toEqual({
      disks: [
        { vm: 'web', folder: '/srv/vms' },
        { vm: 'db', folder: '/srv/fast' },
      ],
      pools: [{ name: 'fast', folder: '/srv/fast' }],
      devices: ['/dev/vg/db', '/dev/sdb'],
    });
    expect(readDefinitions('')).toEqual({ disks: [], pools: [], devices: [] });
  });
});
