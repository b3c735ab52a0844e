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

async function listed(failing = '', hasDiskError = false): Promise<string[]> {
  const run = async (command: readonly string[]): Promise<string> => {
    if (command[0] === failing) throw failed('Input/output error');
    return answers[command.join(' ')] ?? '';
  };
  const { volumes } = await findVolumes({ run, hasDiskError }, ['vda', 'vdb']);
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
