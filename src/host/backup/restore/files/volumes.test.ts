import { expect, it } from 'vitest';
import { failed } from './guestfishWords.ts';
import { findVolumes } from './volumes.ts';

const answers: Record<string, string> = {
  'list-filesystems': '/dev/sda1: vfat\n/dev/sda2: ntfs\n/dev/sda4: ReFS\n',
  'list-devices': '/dev/sda\n/dev/sdb\n',
  'list-partitions': '/dev/sda1\n/dev/sda2\n/dev/sda3\n/dev/sda4\n',
  'vfs-type /dev/sda1': 'vfat\n',
  'vfs-type /dev/sda3': 'BitLocker\n',
  'vfs-type /dev/sdb': 'zfs_member\n',
};

async function listed(
  failing = '',
  hasDiskError = false,
  firstDiskError?: unknown,
  said = answers,
): Promise<string[]> {
  const run = async (command: readonly string[]): Promise<string> => {
    if (command[0] === failing) throw failed('Input/output error');
    return said[command.join(' ')] ?? '';
  };
  const { volumes } = await findVolumes({ run, hasDiskError, firstDiskError }, ['vda', 'vdb']);
  return volumes.map(({ name, type, unreadable }) => `${name} ${unreadable?.cause ?? type}`);
}

it('lists what list-filesystems leaves out, with the reason', async () => {
  expect(await listed()).toEqual([
    '/dev/vda1 vfat',
    '/dev/vda2 ntfs',
    '/dev/vda3 It is encrypted with BitLocker.',
    '/dev/vda4 libguestfs cannot read ReFS. This is no sign of damage.',
    '/dev/vdb It is part of a ZFS pool, which libguestfs cannot open.',
  ]);
});

it('lists the partitions if a damaged file system makes list-filesystems fail, but not if the repository does', async () => {
  expect(await listed('list-filesystems')).toContain('/dev/vda1 vfat');
  await expect(listed('vfs-type', true)).rejects.toThrow('could not read');
});

it('does not take a disk that could not be read for an empty one', async () => {
  const withoutTable = { 'list-devices': '/dev/sda\n' };
  expect(await listed('', false, undefined, withoutTable)).toEqual([
    expect.stringContaining('may be unused'),
  ]);
  await expect(listed('', false, new Error('the line is down'), withoutTable)).rejects.toThrow(
    'The restore point cannot be read: the line is down.',
  );
});

it('opens the other file systems if the start of one could not be read, and says so of that one', async () => {
  const volumes = await listed('', false, new Error('block 7 is damaged'), {
    ...answers,
    'vfs-type /dev/sda3': '',
  });
  expect(volumes.slice(0, 3)).toEqual([
    '/dev/vda1 vfat',
    '/dev/vda2 ntfs',
    expect.stringMatching(/^\/dev\/vda3 .*cannot be read: block 7 is damaged/),
  ]);
});
