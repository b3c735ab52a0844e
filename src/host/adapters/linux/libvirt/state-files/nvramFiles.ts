import type { Stats } from 'node:fs';
import { lstat, open, stat } from 'node:fs/promises';
import { limits } from '../../../../../contract/limits.ts';
import { readMeasured } from '../../../../util/readBounded.ts';
import { withoutLinks } from '../../../../util/unfollowing.ts';
import { writeNvram } from './stateFiles.ts';

/**
 * Access to the files with the UEFI variables of VMs. They may be on shared storage, where a call may never
 * return.
 */
export interface NvramFiles {
  /** Changes whenever the file changes. Empty if there is no file. */
  stamp: (path: string) => Promise<string>;
  read: (path: string) => Promise<Buffer | undefined>;
  write: (path: string, nvram: Buffer | undefined) => Promise<void>;
}

export const nvramFiles: NvramFiles = {
  stamp: stampOfFile,
  read: readIfThere,
  write: (path, nvram) => writeNvram(path, nvram),
};

/** Empty if the path is missing or not a regular file. */
export async function stampOfFile(path: string): Promise<string> {
  try {
    const found = await stat(path);
    return found.isFile() ? stampFrom(found) : '';
  } catch (error) {
    if (isMissing(error)) return '';
    throw error;
  }
}

/**
 * The users that QEMU and swtpm run as own the folders of these files, and what we read here is sent to other
 * hosts. So we follow a symbolic link only if root created it: one created by such a user could point to a
 * file that only root may read, and counts as missing.
 */
export async function readIfThere(path: string): Promise<Buffer | undefined> {
  try {
    const link = await lstat(path);
    const byRoot = link.isSymbolicLink() && link.uid === 0;
    const file = await open(path, byRoot ? 'r' : withoutLinks('r'));
    try {
      const found = await file.stat();
      return found.isFile() && found.size <= maximumBytes ? await readMeasured(file, found.size) : undefined;
    } finally {
      await file.close();
    }
  } catch (error) {
    // A VM that has never run has no NVRAM file yet: libvirt creates it from the template.
    if (isMissing(error) || (error as NodeJS.ErrnoException).code === 'ELOOP') return undefined;
    throw error;
  }
}

const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT';

/** An NVRAM file has at most 64 MiB (aarch64). Anything larger is not NVRAM. */
export const maximumBytes = limits.vmStateFile.value;

export const stampFrom = ({ size, mtimeMs, ino }: Stats): string => `${size}.${mtimeMs}.${ino}`;
