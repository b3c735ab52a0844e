import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import { type FileHandle, lstat, open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import type { ContentFile, VmContent } from '../../../ports/hypervisor.ts';
import { readMeasured } from '../../../util/readBounded.ts';
import { withoutLinks } from '../../../util/unfollowing.ts';
import { libvirtPaths } from '../paths.ts';
import { eachFile } from '../state-files/heldFolder.ts';
import type { NvramFiles } from '../state-files/nvramFiles.ts';

/** The lock and log of swtpm are not part of the TPM state. */
const notState = /(^|\/)(\.lock|.*\.log)$/;
/** An NVRAM file has at most 64 MiB (aarch64). Anything larger is not NVRAM. */
const maximumBytes = limits.vmStateFile.value;
const maximumTpmFiles = 100;

export async function readContent(
  uuid: string,
  xml: string,
  nvramPath: string | undefined,
  files: NvramFiles,
  tpmFolder: string = libvirtPaths.tpm,
): Promise<VmContent> {
  const nvram = nvramPath === undefined ? undefined : await files.read(nvramPath);
  const tpm: ContentFile[] = [];
  await eachTpmFile(join(tpmFolder, uuid), async (path, file, size) => {
    tpm.push({ path, bytes: await readMeasured(file, size) });
  });
  return { xml, tpm, ...(nvram === undefined ? {} : { nvram }) };
}

/** Shows whether the state files have changed, without reading them. */
export async function stampOf(
  uuid: string,
  nvramPath: string | undefined,
  files: NvramFiles,
  tpmFolder: string = libvirtPaths.tpm,
): Promise<string> {
  const stamps = [nvramPath === undefined ? '' : await files.stamp(nvramPath)];
  await eachTpmFile(join(tpmFolder, uuid), async (path, file) => {
    stamps.push(`${path}:${stampFrom(await file.stat())}`);
  });
  return stamps.join('\n');
}

export function hashContent(content: VmContent): string {
  const hash = createHash('sha256');
  // Each part is preceded by its length, so that different contents never produce the same bytes.
  const add = (bytes: Buffer): void => {
    hash.update(`${bytes.length}:`).update(bytes);
  };
  add(Buffer.from(content.xml));
  add(content.nvram ?? Buffer.alloc(0));
  for (const file of [...content.tpm].sort((a, b) => (a.path < b.path ? -1 : 1))) {
    add(Buffer.from(file.path));
    add(file.bytes);
  }
  for (const { kind, xml } of content.snapshots ?? []) {
    add(Buffer.from(kind));
    add(Buffer.from(xml));
  }
  for (const { kind, at, type, server = '' } of content.devices ?? [])
    add(Buffer.from(`${kind} ${at} ${type} ${server}`));
  return hash.digest('hex');
}

/**
 * Visits the files of a TPM: `tpm2/NAME`. Rejects if there is far more than swtpm ever writes, since what we
 * read here goes to the quorum disk.
 */
async function eachTpmFile(
  folder: string,
  visit: (path: string, file: FileHandle, size: number) => Promise<void>,
): Promise<void> {
  let [files, bytes] = [0, 0];
  // Root may have put a link in place of this folder: only root can write to the one above it.
  await eachFile(`${folder}/.`, async (path, file) => {
    if (notState.test(path)) return;
    const { size } = await file.stat();
    bytes += size;
    if (++files > maximumTpmFiles || bytes > maximumBytes) throw notTpmState(folder);
    await visit(path, file, size);
  });
}

const notTpmState = (folder: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${folder} holds more than the state of a TPM.`,
    remedy: 'Find out what put it there, and remove it.',
  });

const stampFrom = ({ size, mtimeMs, ino }: Stats): string => `${size}.${mtimeMs}.${ino}`;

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
