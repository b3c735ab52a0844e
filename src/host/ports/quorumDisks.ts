/** A quorum disk that is mounted on this host. */
export interface MountedDisk {
  home: string;
  folder: string;
  source: string;
  readOnly: boolean;
}

export interface QuorumDisks {
  /** The mount point, whether mounted or not. */
  folderOf(home: string): string;
  /** Asks only the kernel, never a disk. */
  mounted(): Promise<MountedDisk[]>;
  /** Bytes. Rejects with `timeout` if the disk does not answer. */
  usage(home: string): Promise<{ size: number; used: number }>;
  /**
   * Mounts the quorum disk of `home` on this host. Does nothing if it is already mounted. Rejects with
   * `conflict` if another host uses it or it belongs to another host, with `storage` or `timeout`.
   */
  mount(home: string): Promise<void>;
  unmount(home: string): Promise<void>;
  /** False if this host cannot read or write the disk now. It must not be mounted here. Changes nothing on it. */
  canUse(home: string): Promise<boolean>;
  /** Rejects unless the disk is mounted, is the right one, and is writable. */
  check(home: string): Promise<void>;
  /**
   * Resolves once a majority of the hosts has all that was written. Only copied quorum disks have this method,
   * and only `src/host/store` calls it.
   */
  publish?(home: string): Promise<void>;
}

/** How a folder in memory becomes a quorum disk that Pacemaker sees. */
export interface FolderMounts extends Pick<QuorumDisks, 'folderOf' | 'mounted' | 'usage'> {
  attach(home: string, folder: string): Promise<void>;
  detach(home: string): Promise<void>;
}
