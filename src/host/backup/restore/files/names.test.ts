import { describe, expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { bytesOf, textOf } from './byteNames.ts';
import { cutLists, kindOf, pathOf } from './entries.ts';
import { failed, notMounted, readStats, wordList } from './guestfishWords.ts';
import { readMountables } from './volumeNames.ts';

describe('names in guests', () => {
  it.each([
    ['UTF-8', Buffer.from('Größe 🙂')],
    ['Latin-1', Buffer.from('Gr\xf6\xdfe', 'latin1')],
    ['half a character', Buffer.from([0x61, 0xe2, 0x82])],
    ['the bytes of a surrogate', Buffer.from([0xed, 0xb2, 0x80])],
  ])('find their way back: %s', (_what, bytes) => {
    const text = textOf(bytes);
    expect(bytesOf(text)).toEqual(bytes);
    expect(bytesOf(JSON.parse(JSON.stringify(text)))).toEqual(bytes);
  });

  it('are quoted so that guestfish can parse the list', () => {
    expect(wordList(['a b', "it's", 'end\\', '\\'])).toBe(String.raw`'a b' 'it\'s' 'end'\ ''\ `.trim());
  });

  it('are passed in lists of limited length', () => {
    const names = Array.from({ length: 100 }, (_, index) => `name-${index}`);
    const lists = cutLists(names, 200);
    expect(lists.flat()).toEqual(names);
    expect(Math.max(...lists.map((list) => wordList(list).length))).toBeLessThanOrEqual(200);
    expect(cutLists([], 200)).toEqual([]);
  });
});

describe('the output of libguestfs', () => {
  it('about files', () => {
    const text =
      '[0] = {\n  st_mode: 16877\n  st_size: 4096\n}\n[1] = {\n  st_ino: -1\n  st_mode: 41471\n}\n';
    const stats = readStats(text);
    expect(stats).toEqual([
      { st_mode: 16877, st_size: 4096 },
      { st_ino: -1, st_mode: 41471 },
    ]);
    expect(stats.map(({ st_mode: mode = 0 }) => kindOf(mode))).toEqual(['folder', 'link']);
    expect(pathOf({ folders: ['etc', 'ssh'] }, 'sshd_config')).toBe('/etc/ssh/sshd_config');
  });

  it('about file systems is translated to the device names of the VM', () => {
    const text =
      '/dev/sda1: ext4\n/dev/sda2: swap\n/dev/sdb: ntfs\n/dev/vg0/root: xfs\nbtrfsvol:/dev/sda3/home: btrfs\n/dev/sda4: unknown\n';
    expect(readMountables(text, ['vda', 'sda']).map(({ name, type }) => `${name} ${type}`)).toEqual([
      '/dev/vda1 ext4',
      '/dev/vda2 swap',
      '/dev/sda ntfs',
      '/dev/vg0/root xfs',
      '/dev/vda3/home btrfs',
      '/dev/vda4 unknown',
    ]);
  });

  it('about subvolumes may have the letter of another disk', () => {
    const text = '/dev/sda6: btrfs\nbtrfsvol:/dev/sdb6/@/home: btrfs\n';
    expect(readMountables(text, ['vda', 'vdb'])[1]).toMatchObject({
      device: 'btrfsvol:/dev/sda6/@/home',
      name: '/dev/vda6/@/home',
    });
  });
});

it('a failed guestfish command reports why a disk could not be read, if known', () => {
  const said = 'mount: /dev/sda1: Input/output error';
  expect(failed(said).info).toMatchObject({ kind: 'tool-failed', cause: said });
  const lost = new MinimeError({ kind: 'unreachable', message: 'The connection to nas is lost.' });
  expect(failed(said, lost).info).toEqual({ ...lost.info, details: said });
  const missing = Object.assign(new Error(), { code: 'ENOENT', path: 'vda.raw' });
  expect(failed(said, missing).info.message).toContain('vda.raw is missing');
});

it.each([
  ['ntfs', 'mount: unsupported filesystem type', 'unsupported', 'Restore the disk'],
  ['btrfs', "mount: /sysroot: unknown filesystem type 'btrfs'.", 'unsupported', 'Restore the disk'],
  ['ext4', 'mount: /sysroot: wrong fs type, bad option, bad superblock', 'storage', 'damaged'],
])('a file system that the host cannot read is not called damaged: %s', (type, said, kind, remedy) => {
  const { info } = notMounted({ device: '/dev/sda2', name: '/dev/vda2', type }, failed(said));
  expect(info).toMatchObject({ kind, remedy: expect.stringContaining(remedy) });
});
