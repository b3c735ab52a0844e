import { constants } from 'node:fs';
import { copyFile, open, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import type { Runner } from '../../ports/runner.ts';
import { temporaryFor } from '../../util/atomicFile.ts';
import { withoutLinks } from '../../util/unfollowing.ts';
import { blockBytes, pieceBytes } from './blocks.ts';
import type { ImageFile, ImageFormat } from './image.ts';
import { RawImage } from './rawImage.ts';

const cloneNew = constants.COPYFILE_FICLONE_FORCE | constants.COPYFILE_EXCL;

/** True if files in this folder can share blocks (XFS, btrfs, and NFS 4.2 on top of one). */
export async function canClone(folder: string): Promise<boolean> {
  // Unique names, since several hosts may test the same folder.
  const [from, to] = [temporaryFor(join(folder, 'clone-test')), temporaryFor(join(folder, 'clone-test'))];
  try {
    await writeFile(from, Buffer.alloc(blockBytes, 1), { flag: 'wx' });
    await copyFile(from, to, cloneNew);
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (['ENOTSUP', 'EOPNOTSUPP', 'EXDEV', 'EINVAL', 'ENOTTY', 'ENOSYS'].includes(code ?? '')) return false;
    throw error;
  } finally {
    await rm(from, { force: true });
    await rm(to, { force: true });
  }
}

/**
 * Makes XFS copy only 4 KiB around a write into a clone instead of 128 KiB, for all files created in this
 * folder. Other file systems have no such setting. Without xfs_io (package xfsprogs) points take more space
 * but work.
 */
export async function setCowExtentSize(runner: Runner, folder: string): Promise<void> {
  try {
    await runner.run(['xfs_io', '-c', `cowextsize ${pieceBytes}`, folder]);
  } catch (error) {
    if (!(error instanceof MinimeError) || error.kind !== 'unsupported') throw error;
  }
}

/** Copies a file, sharing its blocks if the file system can, and sets the size of the copy. */
export async function copyResized(from: string, to: string, size: number): Promise<void> {
  await copyFile(from, to, constants.COPYFILE_FICLONE | constants.COPYFILE_EXCL);
  await resize(to, size);
}

/**
 * Creates `folder/NAME.raw` or `folder/NAME.qcow2` with the content of `before`, or empty. Uses almost no
 * space: it is a clone if the file system supports that, else an overlay.
 */
export async function makeImage(
  runner: Runner,
  place: { folder: string; name: string; size: number; clones: boolean },
  before: ImageFile | undefined,
): Promise<ImageFile> {
  const { folder, name, size, clones } = place;
  if (clones && before?.format !== 'qcow2') {
    const path = join(folder, `${name}.raw`);
    if (before === undefined) await (await RawImage.create(path, size)).close();
    else {
      await copyFile(before.path, path, cloneNew);
      await resize(path, size);
    }
    return { path, format: 'raw' };
  }
  const path = join(folder, `${name}.qcow2`);
  // For admins who restore with qemu-img alone. Minime itself takes the backing file from the manifest.
  const backing =
    before === undefined
      ? []
      : backingOptions(join('..', basename(dirname(before.path)), basename(before.path)), before.format);
  // With subclusters a write of 4 KiB takes 4 KiB of space, otherwise 64 KiB.
  await createQcow2(runner, path, size, ['-o', 'extended_l2=on', ...backing]);
  return { path, format: 'qcow2', backing: before };
}

/** Options of `qemu-img create` for an image on top of another. -u: do not open the other one. */
export const backingOptions = (path: string, format: ImageFormat): string[] => [
  '-u',
  ...['-b', path],
  ...['-F', format],
];

export async function createQcow2(
  runner: Runner,
  path: string,
  size: number,
  options: readonly string[] = [],
): Promise<void> {
  const argv = ['qemu-img', 'create', '-q', '-f', 'qcow2', ...options, path, String(size)];
  await runner.must(argv, { timeoutMs: 60_000 });
}

/** Changes the size of the disk in an image. */
export async function resizeImage(runner: Runner, { path, format }: ImageFile, size: number): Promise<void> {
  await runner.must(['qemu-img', 'resize', '-q', '--shrink', '-f', format, path, String(size)]);
}

async function resize(path: string, size: number): Promise<void> {
  const file = await open(path, withoutLinks('r+'));
  try {
    await file.truncate(size);
  } finally {
    await file.close();
  }
}
