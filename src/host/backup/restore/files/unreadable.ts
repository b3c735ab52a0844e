import type { Unreadable } from '../../../../contract/backups/pointFiles.ts';
import type { ErrorInfo } from '../../../../contract/errors.ts';
import { printableLine } from '../../../../contract/printable.ts';

/* Why something of a guest cannot be shown or downloaded, and how the admin gets at it. Pure. */

export const restoreInstead = 'Restore the disk, or the VM as a new one, and take the files from there.';

const encrypted = (by: string): Unreadable => ({
  cause: `It is encrypted with ${by}.`,
  remedy: 'Restore the VM as a new one, or attach the restored disk to a VM, and unlock it there.',
});

const memberOf = (what: string): Unreadable => ({
  cause: `It is part of ${what}, whose file systems are listed by their own names.`,
  remedy: 'If one is missing, it may need a disk that this restore point does not have.',
});

/** By the names of blkid (libblkid/src/superblocks in util-linux). */
const byType: readonly (readonly [type: RegExp, why: (type: string) => Unreadable])[] = [
  [/^crypto_LUKS$/, () => encrypted('LUKS')],
  [/^BitLocker$/, () => encrypted('BitLocker')],
  [/^cs_fvault2$/, () => encrypted('FileVault')],
  [/^(?:swap|swsuspend)$/, () => ({ cause: 'It is swap space, which has no files.' })],
  [
    /^(?:jbd|xfs_external_log|DM_verity_hash)$/,
    () => ({ cause: 'It serves another file system, and has no files.' }),
  ],
  [/^LVM2_member$/, () => memberOf('a volume group of LVM')],
  [/^linux_raid_member$/, () => memberOf('a RAID array')],
  [
    /^zfs_member$/,
    () => ({ cause: 'It is part of a ZFS pool, which libguestfs cannot open.', remedy: restoreInstead }),
  ],
  [
    /_member$|^(?:ReFS|apfs|VMFS|bcache|ceph_bluestore|drbd.*|DM_.*|oracleasm|stratis|vdo|mpool|vxfs)$/,
    (type) => ({
      cause: `libguestfs cannot read ${type}. This is no sign of damage.`,
      remedy: restoreInstead,
    }),
  ],
  [
    /^unknown$/,
    () => ({
      cause:
        'No file system is recognised on it. It may be unused, hold boot code or raw data, or be encrypted.',
      remedy: 'If it should have files, restore the VM as a new one.',
    }),
  ],
];

/** Linux gives this size to the partition of an MBR that holds further ones. */
const extendedBytes = 1024;

/**
 * Undefined if it is worth a try. A type that then cannot be mounted says so itself. `unread`: why a read failed while
 * the file systems were looked for.
 */
export function whyClosed(
  type: string,
  size: number | undefined,
  unread?: ErrorInfo,
): Unreadable | undefined {
  if (type === 'unknown' && size === extendedBytes)
    return { cause: 'It only holds the partitions from number 5 on.' };
  if (type === 'unknown' && unread !== undefined)
    return {
      cause: `No file system is recognised on it, perhaps because a read failed. ${unread.message}`,
      remedy: unread.remedy ?? 'Open the restore point again, or verify it.',
    };
  return byType.find(([pattern]) => pattern.test(type))?.[1](type);
}

/** ntfs-3g shows a reparse point that it cannot read as a link to this text. Earlier releases name no tag. */
const reparseLink = /^unsupported reparse (?:point|tag 0x([\da-f]{8}))$/;
export const reparseLinkSizes = ['unsupported reparse point'.length, 'unsupported reparse tag 0x'.length + 8];

/** The tags are listed in [MS-FSCC], 2.1.2.1. */
const byTag: readonly (readonly [tag: RegExp, cause: string])[] = [
  [/^80000013$/, 'Windows Server has deduplicated it.'],
  [/^9000.01a$|^80000015$|^80000021$/, 'OneDrive or another cloud service manages it.'],
  [/^80000017$/, 'Windows has compressed it with CompactOS.'],
  [/^8000001e$/, 'Azure File Sync manages it.'],
  [/^8000001b$/, 'It is an alias of a Windows app.'],
];

/** Undefined for the target of an ordinary link. */
export function whyReparsed(target: string): Unreadable | undefined {
  const [isReparsed, tag = ''] = reparseLink.exec(target) ?? [];
  if (isReparsed === undefined) return undefined;
  const known = byTag.find(([pattern]) => pattern.test(tag))?.[1];
  return {
    cause: known ?? `It is a reparse point that only Windows can read${tag && ` (0x${tag})`}.`,
    remedy: 'Restore the disk, and attach it to a Windows VM that has the same feature.',
  };
}

/** What a snapshot of btrfs has in place of a subvolume is an empty folder with this inode. */
export const stubInode = 2;

export const subvolumeStub: Unreadable = {
  cause: 'It stands for another subvolume of btrfs.',
  remedy: 'Open that one in the list of file systems.',
};

export const notStated: Unreadable = {
  cause: 'libguestfs cannot read its entry in the folder.',
  remedy: restoreInstead,
};

const withoutStoredFiles = /^(?:swap|proc|sysfs|(?:dev)?tmpfs|devpts|ramfs|debugfs|hugetlbfs|iso9660|udf.*)$/;

/** The folders at which the guest mounts something else, by its /etc/fstab. */
export function mountPointsIn(fstab: string): Map<string, Unreadable> {
  const unescaped = (word: string): string =>
    word.replace(/\\([0-3][0-7]{2})/g, (_all, digits: string) =>
      String.fromCharCode(Number.parseInt(digits, 8)),
    );
  return new Map(
    fstab.split('\n').flatMap((line): [string, Unreadable][] => {
      const [source = '#', folder = '', type = '', options = ''] = line.trim().split(/\s+/).map(unescaped);
      if (source.startsWith('#') || !/^\/./.test(folder) || withoutStoredFiles.test(type)) return [];
      const what = /(?:^|,)subvol=([^,]+)/.exec(options)?.[1] ?? source;
      const isShare = /^(?:nfs|cifs|smb|ceph|glusterfs|virtiofs|9p|fuse\.)/.test(type);
      const why = {
        isMountPoint: true,
        cause: `The VM mounts ${printableLine(what.slice(0, 200))} here.`,
        remedy: isShare
          ? 'That is not on its disks. Look in the backup of the machine that shares it.'
          : 'Open that one in the list of file systems.',
      };
      return [[folder.replace(/\/$/, ''), why]];
    }),
  );
}
