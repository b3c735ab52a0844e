/** By their numbers in statfs(2). This kernel knows all locks on them. */
export const localFileSystems = {
  ext4: 0xef53,
  xfs: 0x58465342,
  btrfs: 0x9123683e,
  zfs: 0x2fc12fc1,
  tmpfs: 0x01021994,
  overlay: 0x794c7630,
};

/** Those that change the ctime of a file with each write, by any host. FAT has none, and SMB and FUSE promise nothing. */
export const timedFileSystems = { ...localFileSystems, nfs: 0x6969 };
