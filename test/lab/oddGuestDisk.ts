import { wordList } from '../../src/host/backup/restore/files/guestfishWords.ts';
import { must } from './command.ts';

/** The tags are real, their data is made up. */
const reparsePoint = (path: string, tag: string): string =>
  `setfattr -n system.ntfs_reparse_data -v 0x${tag}04000000deadbeef ${path}`;

/** The appliance's kernel finds this disk and its own in any order, and libguestfs corrects no names inside a script. */
const findDisk = 'disk=$(readlink -e /dev/disk/by-path/*-scsi-0:0:0:0)';

/** All that blkid looks for. */
const bitLocker = String.raw`
  printf '\353\130\220-FVE-FS-' | dd of="$disk"2
  printf '\0\0\1' | dd of="$disk"2 bs=1 seek=176
  printf -- '-FVE-FS-\0\0\2' | dd of="$disk"2 bs=1 seek=65536
  printf '\0\0\0ReFS\0' | dd of="$disk"5`;

const windows = `
  mkdir -p Projects User/OneDrive
  echo new >Projects/new.docx
  truncate -s 300000 Projects/old.docx
  ln Projects/old.docx Projects/twin.docx
  ${reparsePoint('Projects/old.docx', '13000080')}
  echo offer >User/OneDrive/offer.docx
  ${reparsePoint('User/OneDrive', '1a700090')}`;

/** As openSUSE has it, the default subvolume is a snapshot. */
const btrfs = `
  btrfs subvolume create @
  btrfs subvolume create @/home
  echo letter >@/home/letter
  mkdir @/empty
  btrfs subvolume snapshot @ snapshot
  btrfs subvolume set-default snapshot`;

const linux = `
  mkdir -p etc srv var/log many
  echo '/dev/vdb1 /srv xfs defaults 0 2' >etc/fstab
  truncate -s 41G var/log/lastlog
  echo end >>var/log/lastlog
  seq -f 'many/a rather long name of a scanned document, as offices have them, number %04g.pdf' 3000 | tr '\\n' '\\0' | xargs -0 touch`;

/**
 * Writes a raw disk with what libguestfs reads only in part. Its partitions: NTFS with reparse points, BitLocker,
 * LUKS, swap, ReFS, btrfs, a member of LVM with ext4 on it, and an empty one.
 */
export async function makeOddGuestDisk(path: string): Promise<void> {
  const sizesMib = [8, 1, 4, 1, 1, 32, 24, 1];
  await must(['truncate', '--size', '80M', path]);
  const table = ['label: gpt', ...sizesMib.map((size) => `,${size}M`)].join('\n');
  await must(['sh', '-c', 'echo "$2" | sfdisk --quiet "$1"', 'sh', path, table]);
  const shell = (script: string): string[] => [
    'debug',
    'sh',
    wordList([`set -e; ${findDisk}; cd /sysroot; ${script}`]),
  ];
  const filled = (device: string, script: string): string[][] => [
    ['mount', device, '/'],
    shell(script),
    ['umount-all'],
  ];
  const commands = [
    // Nested KVM may be there and still not run a real kernel.
    ['set-backend-setting', 'force_tcg', '1'],
    ['run'],
    ['mkfs', 'ntfs', '/dev/sda1'],
    ...filled('/dev/sda1', windows),
    shell(bitLocker),
    shell('echo key | cryptsetup -q luksFormat --type luks1 --pbkdf-force-iterations 1000 "$disk"3'),
    ['mkswap', '/dev/sda4'],
    shell('mkfs.btrfs --mixed "$disk"6'),
    ...filled('/dev/sda6', btrfs),
    ['pvcreate', '/dev/sda7'],
    ['vgcreate', 'vg', '/dev/sda7'],
    ['lvcreate', 'root', 'vg', '20'],
    ['mkfs', 'ext4', '/dev/vg/root'],
    ...filled('/dev/vg/root', linux),
  ];
  const words = commands.flatMap((command) => [...command, ':']).slice(0, -1);
  await must([
    'env',
    'LIBGUESTFS_BACKEND=direct',
    'guestfish',
    '--format=raw',
    '--add',
    path,
    '--',
    ...words,
  ]);
}
