/** Label of every quorum disk. */
export const diskLabel = 'minime-qd';

export interface Superblock {
  label: string;
  /** True if ext4 found an error, or if it was not unmounted cleanly and has no journal to replay. */
  needsCheck: boolean;
  mmp: MmpBlock | undefined;
}

/** Multi-mount protection: which host last used the file system. */
export interface MmpBlock {
  /**
   * `in-use`: the block has a sequence number, because a host mounted the file system and has not unmounted
   * it.
   */
  state: 'clean' | 'fsck' | 'in-use';
  /** Unix milliseconds in whole seconds, by the clock of the host that wrote it. */
  updatedAt: number;
  /** The kernel's name of that host. */
  hostname: string;
}

/** Sources: fs/ext4/ext4.h, EXT4_MMP_SEQ_CLEAN and EXT4_MMP_SEQ_FSCK. */
const cleanSequence = 0xff4d4d50;
const fsckSequence = 0xe24d4d50;

/** Parses `dumpe2fs -h DEVICE`. */
export function parseDumpe2fs(output: string): Superblock {
  const field = (name: string): string =>
    new RegExp(`^\\s*${name}:\\s+(.*?)\\s*$`, 'm').exec(output)?.[1] ?? '';
  const sequence = Number(field('mmp_sequence') || Number.NaN);
  const state = sequence === cleanSequence ? 'clean' : sequence === fsckSequence ? 'fsck' : 'in-use';
  return {
    label: field('Filesystem volume name'),
    needsCheck: field('Filesystem state') !== 'clean',
    mmp: Number.isNaN(sequence)
      ? undefined
      : { state, updatedAt: Number(field('mmp_update_time')) * 1000, hostname: field('mmp_node_name') },
  };
}

export interface HolderFacts {
  /** The node that last mounted the disk, or checked it since. Undefined if that is not certain. */
  holder: string | undefined;
  self: string;
  /** Unix milliseconds. */
  bootedAt: number;
  /**
   * True if the holder is not a member of the cluster now, and was fenced after its last write to this disk.
   */
  holderFenced: boolean;
  /** True if nothing on this host has mounted the disk or is checking it. */
  unusedHere: boolean;
}

/**
 * Decides how to handle multi-mount protection before mounting:
 *
 * | last holder | action |
 * |---|---|
 * | unmounted the disk | mount |
 * | was fenced after its last write | clear, then mount: it cannot be writing |
 * | was this host, before its last boot | clear, then mount: whatever was writing is gone |
 * | was this host, with a check that was interrupted | clear, then mount: the kernel would refuse the mark of the check forever |
 * | is any other host, or unknown | mount without clearing: the kernel watches the disk for some seconds, and refuses if it is in use |
 */
export function decideMmp(mmp: MmpBlock | undefined, facts: HolderFacts): 'mount' | 'clear' | 'watch' {
  if (mmp === undefined || mmp.state === 'clean') return 'mount';
  if (facts.holder === undefined) return 'watch';
  if (facts.holderFenced) return 'clear';
  if (facts.holder !== facts.self) return 'watch';
  const cutOff = mmp.state === 'fsck' && facts.unusedHere;
  return cutOff || mmp.updatedAt < facts.bootedAt ? 'clear' : 'watch';
}
