/** One file, as its machine has just opened it. */
export interface FileState {
  /** The type of its file system, as in statfs(2). */
  fileSystem: number;
  /** Its path, inode, size and mtime. */
  identity: string;
  /** Its ctime in nanoseconds. Unlike the mtime, no program can set it. */
  changedNs: string;
}

/** All files from which a disk takes its data. */
export interface DiskFiles {
  /** Of the machine that has looked at them. */
  bootId: string;
  files: FileState[];
}
