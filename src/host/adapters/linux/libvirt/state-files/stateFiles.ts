import { lchown, mkdir, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import type { AtomicSteps } from '../../../../../files/replaceFile.ts';
import type { ContentFile } from '../../../../ports/hypervisor.ts';
import { diskSteps, writeAtomically } from '../../../../util/atomicFile.ts';
import { libvirtPaths } from '../paths.ts';
import { inFolder, removeAll } from './heldFolder.ts';
import { isSharedFolder } from './sharedFolder.ts';

export interface Owner {
  uid: number;
  gid: number;
}

/** The user and group that QEMU runs as. Our own if libvirt has never started. */
export async function qemuOwner(folder: string = libvirtPaths.state): Promise<Owner> {
  const own = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  const { uid, gid } = await stat(folder).catch(() => own);
  return { uid, gid };
}

/** True if the file is in libvirt's own folder, which is on this host alone unless `isSharedFolder`. */
export const isLocalNvram = (path: string, folder: string = libvirtPaths.nvram): boolean =>
  !relative(folder, path).startsWith('..');

/**
 * The users that QEMU and swtpm run as own these folders, so nothing here follows symbolic links, which they
 * could have created.
 *
 * Writes the NVRAM of a VM that is not running, with the same owner as files that libvirt creates there.
 * Leaves a file on shared storage alone, because it is newer than any copy. Without a copy, deletes only what
 * libvirt itself keeps, and it begins with the template.
 */
export async function writeNvram(
  path: string,
  nvram: Buffer | undefined,
  folder: string = libvirtPaths.nvram,
  isShared: typeof isSharedFolder = isSharedFolder,
): Promise<void> {
  const local = !(await isShared(dirname(path)));
  const isLibvirts = isLocalNvram(path, folder);
  if (!local && (await isThere(path))) return;
  if (nvram === undefined) {
    if (local && isLibvirts) await rm(path, { force: true });
    return;
  }
  // libvirt gives its own folder to the user that QEMU runs as. In any other, that user must find the file.
  if (local) await mkdir(dirname(path), { recursive: true, mode: isLibvirts ? 0o700 : 0o711 });
  await inFolder(dirname(path), async (held, { uid, gid }) => {
    const place = `${held}/${basename(path)}`;
    const steps: AtomicSteps = {
      ...diskSteps,
      rename: async (from, to) => {
        await lchown(from, uid, gid);
        await rename(from, to);
      },
    };
    await writeAtomically(place, nvram, { temporary: `${place}.minime`, steps });
  });
}

/**
 * Replaces the state of a VM's emulated TPM, but not on shared storage, where it is newer than any copy. The
 * folder is either complete or missing: if libvirt found an empty one, it would create a new TPM without the
 * guest's secrets.
 */
export async function writeTpm(
  uuid: string,
  files: readonly ContentFile[],
  owner: Owner,
  folder: string = libvirtPaths.tpm,
  isShared: typeof isSharedFolder = isSharedFolder,
): Promise<void> {
  const place = join(folder, uuid);
  if ((await isShared(folder)) && (await isThere(place))) return;
  const fresh = join(folder, `${uuid}.minime`);
  await removeAll(fresh);
  if (files.length === 0) {
    await removeAll(place);
    return;
  }
  await mkdir(folder, { recursive: true, mode: 0o711 });
  await mkdir(fresh, { mode: 0o711 });
  for (const { path, bytes } of files) {
    const target = join(fresh, path);
    await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    await diskSteps.writeAndFlush(target, bytes);
  }
  await giveAway(fresh, owner);
  await removeAll(place);
  await rename(fresh, place);
  await diskSteps.flushFolder(folder);
}

/**
 * Gives everything in a folder to `owner`. Each folder comes last, after what is in it: whoever has a folder
 * can put links into it, which would redirect what we still do there.
 */
async function giveAway(folder: string, owner: Owner): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) await giveAway(path, owner);
    await lchown(path, owner.uid, owner.gid);
  }
}

export async function removeTpm(uuid: string, folder: string = libvirtPaths.tpm): Promise<void> {
  await removeAll(join(folder, uuid));
}

async function isThere(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}
