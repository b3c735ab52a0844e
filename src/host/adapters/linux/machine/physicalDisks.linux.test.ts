import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { PhysicalDisks } from './physicalDisks.ts';

/** Folders of sysfs, with their entries. */
const devices = Object.entries({
  ...Object.fromEntries(['sda', 'sdb', 'sdc', 'sdd'].map((disk) => [disk, 'device slaves'])),
  ...Object.fromEntries(['sda/sda1', 'sda/sda2', 'sdb/sdb1'].map((part) => [part, 'partition'])),
  md0: 'slaves/sda2 slaves/sdb1',
  'dm-0': 'slaves/md0',
  'dm-1': 'slaves/dm-0',
  loop0: 'loop slaves',
  loop1: 'loop slaves',
  nbd0: 'slaves',
  'host3/session1/sde': 'device slaves',
  'host4/session12/sdf': 'device slaves',
  'dm-2': 'slaves/sde slaves/sdf',
});
/** Folder, type, source, and the device whose number the mount has. */
const mounts = [
  '/ ext4 /dev/root sda/sda1',
  '/lvm xfs /dev/mapper/vg-lv dm-1',
  '/loop ext4 /dev/loop0 loop0',
  '/over ext4 /dev/loop1 loop1',
  '/nbd ext4 /dev/nbd0 nbd0',
  '/btrfs btrfs /dev/sdc',
  '/tank zfs tank/backup',
  '/silent zfs silent/backup',
  '/nfs nfs4 nas:/backup',
  '/smb cifs //files.example/backup',
  '/six nfs [fd00::9]:/backup',
  '/ssh fuse.sshfs admin@box:/srv',
  '/ceph ceph 10.0.0.7:6789,10.0.0.8:6789:/',
  '/gluster fuse.glusterfs brick1:/volume',
  '/lustre lustre 10.0.0.1@tcp:/fs',
  '/memory tmpfs tmpfs',
  '/san xfs /dev/mapper/mpatha dm-2',
  '/merged fuse.mergerfs a:b',
];
const status = `  pool: tank
 state: ONLINE
config:

\tNAME           STATE     READ WRITE CKSUM
\ttank           ONLINE       0     0     0
\t  mirror-0     ONLINE       0     0     0
\t    /dev/sdb1  ONLINE       0     0     0
\t    /dev/sdc   ONLINE       0     0     0
\tspecial\t
\t  /dev/sdd     ONLINE       0     0     0
\tlogs\t
\t  /dev/sda1    ONLINE       0     0     0
\tcache
\t  /dev/sda2    ONLINE       0     0     0

errors: No known data errors
`;

let root: string;
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'minime-sysfs-'));
  const at = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  for (const [index, [path, entries]] of devices.entries()) {
    for (const entry of entries.split(' ')) mkdirSync(at(`sys/devices/${path}/${entry}`));
    for (const link of [`sys/class/block/${basename(path)}`, `sys/dev/block/8:${index}`])
      symlinkSync(at(`sys/devices/${path}`), at(link));
    writeFileSync(at(`dev/${basename(path)}`), '');
  }
  symlinkSync('../dm-1', at('dev/vg/lv'));
  writeFileSync(at('sys/devices/loop0/loop/backing_file'), '/lvm/image\n');
  writeFileSync(at('sys/devices/loop1/loop/backing_file'), '/over/image\n');
  for (const name of ['sdc', 'sdd']) mkdirSync(at(`sys/fs/btrfs/${'0'.repeat(36)}/devices/${name}`));
  for (const session of [1, 12])
    writeFileSync(
      at(`sys/class/iscsi_connection/connection${session}:0/persistent_address`),
      `10.1.${session}.9\n`,
    );
  const lines = mounts.map((mount) => {
    const [folder, type, source, device] = mount.split(' ');
    const number = device === undefined ? '0:40' : `8:${devices.findIndex(([path]) => path === device)}`;
    return `2 1 ${number} / ${folder} rw - ${type} ${source} rw`;
  });
  writeFileSync(at('proc/self/mountinfo'), lines.join('\n'));
});
afterAll(() => rmSync(root, { recursive: true }));

it.each([
  ['/srv', 'sda', ''],
  ['/lvm/a', 'sda sdb', ''],
  ['/dev/vg/lv', 'sda sdb', ''],
  ['/loop/a', 'sda sdb', ''],
  ['/btrfs/a', 'sdc sdd', ''],
  ['/tank/a', 'sdb sdc sdd', ''],
  ['/nfs/a', '', ''],
  ['/dev/zvol/tank/vms/db', 'sdb sdc sdd', ''],
  ['/silent/a', '', 'the ZFS pool silent'],
  ['/nbd/a', '', '/dev/nbd0'],
  ['/merged/a', '', '/merged (fuse.mergerfs)'],
  ['/over/a', '', '/over/image'],
  ['/dev/gone', '', '/dev/gone'],
])('%s is on the disks "%s", and "%s" is unknown', async (path, disks, unknown) => {
  const must = (argv: readonly string[]) =>
    argv.includes('tank') ? Promise.resolve(status) : Promise.reject(new Error('no answer'));
  const found = await new PhysicalDisks({ must }, root).below(path);
  expect(found.layers.filter((name) => /^sd.$/.test(name)).join(' ')).toBe(disks);
  expect(found.unknown.join()).toBe(unknown);
});

it.each([
  ['/nfs/a', 'nas'],
  ['/smb/a', 'files.example'],
  ['/six/a', 'fd00::9'],
  ['/ssh/a', 'box'],
  ['/ceph/a', '10.0.0.7'],
  ['/gluster/a', 'brick1'],
  ['/san/a', '10.1.1.9 10.1.12.9'],
  ['/dev/sde', '10.1.1.9'],
  ['/lustre/a', '10.0.0.1'],
  ['/memory/a', ''],
  ['/lvm/a', ''],
])('the data of %s comes from "%s"', async (path, servers) => {
  const must = () => Promise.reject(new Error('no answer'));
  expect((await new PhysicalDisks({ must }, root).below(path)).servers.join(' ')).toBe(servers);
});
