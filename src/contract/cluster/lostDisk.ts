/** How libvirt and QEMU report that the file or device of a disk does not exist. */
const missingFile = /(?:Cannot access storage file|Could not open) '([^']+)'.*No such file or directory/;

/** An image of a CD has nothing that a backup could bring back. */
const isDiskMissing = (reason: string): boolean => {
  const path = missingFile.exec(reason)?.[1];
  return path !== undefined && !/\.iso$/i.test(path);
};

/**
 * True if a VM cannot start anywhere because its disk is gone: every start since it last ran has failed for
 * that reason. Only then does it help to restore it from a backup.
 */
export function hasLostDisk(
  attempts: readonly { outcome?: string | undefined; reason?: string | undefined }[],
): boolean {
  const lastRun = attempts.findLastIndex(({ outcome }) => outcome === 'running');
  const failed = attempts.slice(lastRun + 1).flatMap(({ reason }) => reason ?? []);
  return failed.length > 0 && failed.every(isDiskMissing);
}
