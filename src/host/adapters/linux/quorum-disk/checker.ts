import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Runner } from '../../../ports/runner.ts';
import { wasTimedOut } from '../runner/timeoutCodes.ts';
import * as diskErrors from './diskErrors.ts';
import type { MmpBlock } from './superblock.ts';

/** Checking a quorum disk takes less than a second, unless its storage hangs. */
const checkTimeoutS = 45;

/**
 * Checks a file system. `e2fsck` marks the multi-mount protection (MMP) block while it works, and no host can
 * mount the disk as long as the mark is there. If e2fsck is killed, the mark stays. e2fsck writes the host
 * name together with the mark. So we run it under this host's name in the cluster: from that name the next
 * host that mounts the disk can prove that the check is over.
 */
export async function checkFileSystem(
  runner: Runner,
  device: string,
  { home, self, source }: { home: string; self: string; source: string },
): Promise<void> {
  // e2fsck removes its mark on SIGTERM, but cannot on SIGKILL.
  const patience = ['timeout', '--kill-after=5', String(checkTimeoutS)];
  // If the name cannot be set, we still run the check, which matters more.
  const named = ['unshare', '--uts', 'sh', '-c', 'hostname "$1"; exec e2fsck -p "$2"', 'sh'];
  const result = await runner.run([...patience, ...named, self, device], {
    timeoutMs: (checkTimeoutS + 10) * 1000,
  });
  if (wasTimedOut(result.code)) throw diskErrors.checkCutOff(home, checkTimeoutS);
  // 0: no errors, 1: errors corrected. Source: e2fsck(8).
  if (result.code > 1) throw diskErrors.damaged(home, source, result.stdout || result.stderr);
}

/** The node whose check is running or was interrupted. Undefined if there is none. */
export const checkerOf = (mmp: MmpBlock | undefined): string | undefined =>
  mmp?.state === 'fsck' ? mmp.hostname : undefined;

/**
 * True if nothing on this host has mounted the device or is checking it: both open it exclusively. A missing
 * device counts as unused.
 */
export async function isUnusedHere(device: string): Promise<boolean> {
  try {
    const file = await open(device, constants.O_RDONLY | constants.O_EXCL);
    await file.close();
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EBUSY';
  }
}
