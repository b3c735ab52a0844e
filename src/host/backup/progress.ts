/** Progress of a backup or a restore. */
export interface Progress {
  /** Target of the disk being copied: vda, … */
  disk: string;
  /** 0 to 1, over all disks. */
  share: number;
  /** Bytes read so far. */
  read: number;
}
