import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { EncryptionProbe } from './storageEncryption.ts';

const mapping = (uuid: string, ...lower: string[]): string =>
  [`dm/uuid=${uuid}`, 'dm/name=x', ...lower.map((name) => `slaves/${name}`)].join(' ');

/** Folders of sysfs, with their folders and files. */
const devices = Object.entries({
  ...{ sda: 'device slaves', sdb: 'device slaves', 'sda/sda1': 'partition' },
  ...{ luks: mapping('CRYPT-LUKS2-0a-x', 'sda1'), plain: mapping('CRYPT-PLAIN-x', 'sdb') },
  ...{ integrity: mapping('CRYPT-INTEGRITY-x', 'sdb'), foreign: mapping('', 'sdb') },
  ...{ lvOnLuks: mapping('LVM-1', 'luks'), lvHalf: mapping('LVM-2', 'luks', 'sdb') },
  luksOnLv: mapping('CRYPT-LUKS1-0b-x', 'lvHalf'),
  ...{ md0: 'slaves/luks slaves/plain', md1: 'slaves/luks slaves/sdb', 'md0/md0p1': 'partition' },
  ...{ loop0: 'loop/backing_file=/lvOnLuks/a', loop1: 'loop/backing_file=/nfs/a' },
  ...{ loop2: 'loop/backing_file=/loop2/a', bcache0: 'slaves/luks slaves/sdb', drbd0: 'slaves/luks' },
  ...{ 'session1/sdc': 'device slaves', 'rport-1:0-2/sdd': 'device slaves', nbd0: 'slaves' },
  ...{ mpath: mapping('mpath-36', 'sdc', 'sdd'), luksOnSan: mapping('CRYPT-LUKS2-0c-x', 'mpath') },
  ...{ zd0: 'slaves', zd16: 'slaves' },
});
/** Folder, type and source. Each device is mounted too, under its name. */
const mounts = [
  ...['/btrfsAll btrfs /dev/luks', '/btrfsHalf btrfs /dev/lvOnLuks'],
  ...[
    '/secret zfs open/secret',
    '/open zfs open',
    '/onLuks zfs onLuks/a',
    '/cached zfs cached',
    '/mute zfs mute',
  ],
  ...[
    '/nfs nfs4 nas:/backup',
    '/smb cifs //files/backup',
    '/merged fuse.mergerfs a:b',
    '/fuse fuse.gocryptfs /a',
  ],
];
const btrfs = [
  ['luks', 'plain'],
  ['lvOnLuks', 'sdb'],
];
const answers: Record<string, string> = {
  'zfs open/secret': 'aes-256-gcm\n',
  ...{ 'zfs open': 'off\n', 'zfs open/vol': 'off\n', 'zfs onLuks/a': 'off\n', 'zfs cached': 'off\n' },
  'zfs volume': 'open/secret\nopen/vol\n',
  'zpool open': '\topen ONLINE\n\t  /dev/sdb ONLINE\n',
  'zpool onLuks': '\tonLuks ONLINE\n\t  mirror-0 ONLINE\n\t    /dev/luks ONLINE\n\t    /dev/plain ONLINE\n',
  'zpool cached': '\tcached ONLINE\n\t  /dev/luks ONLINE\n\tcache\n\t  /dev/sdb ONLINE\n',
  'lsattr /sda1/locked': '-----------E--e------- /sda1/locked\n',
  'lsattr /sda1/Else': '--------------e------- /sda1/Else\n',
};

let root: string;
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'minime-sysfs-'));
  const at = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  const lines = mounts.map((mount) => mount.replace(/(\S+) (.*)/, '2 1 0:40 / $1 rw - $2 rw'));
  for (const [index, [path, entries]] of devices.entries()) {
    for (const [entry, content] of entries.split(' ').map((each) => each.split('=')))
      if (content === undefined) mkdirSync(at(`sys/devices/${path}/${entry}`));
      else writeFileSync(at(`sys/devices/${path}/${entry}`), `${content}\n`);
    const name = basename(path);
    for (const link of [`sys/class/block/${name}`, `sys/dev/block/8:${index}`])
      symlinkSync(at(`sys/devices/${path}`), at(link));
    writeFileSync(at(`dev/${name}`), '');
    lines.push(`2 1 8:${index} / /${name} rw - ext4 /dev/${name} rw`);
  }
  symlinkSync('../../zd0', at('dev/zvol/open/secret'));
  symlinkSync('../../zd16', at('dev/zvol/open/vol'));
  for (const [index, members] of btrfs.entries())
    for (const name of members) mkdirSync(at(`sys/fs/btrfs/${String(index).repeat(36)}/devices/${name}`));
  writeFileSync(at('proc/self/mountinfo'), lines.join('\n'));
});
afterAll(() => rmSync(root, { recursive: true }));

const must = async (argv: readonly string[]): Promise<string> =>
  answers[`${argv[0]} ${argv.at(-1)}`] ?? Promise.reject(new Error('It has failed.'));
const probe = (folder: string) => new EncryptionProbe({ must }, root).of(`/${folder}`);

it.each([
  [
    'encrypted',
    'luks plain lvOnLuks luksOnLv md0 md0p1 loop0 luksOnSan btrfsAll secret onLuks zd0 fuse sda1/locked',
  ],
  ['not-encrypted', 'sda1 sda1/Else integrity lvHalf md1 bcache0 btrfsHalf open cached zd16'],
  ['unknown', 'nfs smb loop1 loop2 sdc sdd mpath nbd0 drbd0 foreign merged mute unmounted'],
])('finds the storage %s: %s', async (wanted, folders) => {
  for (const folder of folders.split(' '))
    expect({ folder, ...(await probe(folder)) }).toMatchObject({ folder, state: wanted });
});

it.each([
  ['lvHalf', 'data reaches /dev/sdb in clear'],
  ['loop1', 'it is on the file server nas'],
  ['secret', 'ZFS encrypts open/secret'],
])('says why for %s', async (folder, why) => expect((await probe(folder)).why).toBe(why));
