import { randomBytes, randomUUID } from 'node:crypto';
import { dirname, posix } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { localFiles } from '../../../../files/localFiles.ts';
import { MiB } from '../../../../util/units.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { mustBeMounted } from '../../../replicas/mountPoints.ts';
import {
  disksInWork,
  type Held,
  type HeldDisk,
  heldReplicas,
  type LocalDiskFile,
  type Moment,
  type OldSet,
} from '../../../replicas/records.ts';
import { type NamedVm } from '../../../store/register/entry.ts';
import { diskSteps } from '../../../util/atomicFile.ts';
import { mkdir, rename, rm, stat } from '../../../util/files.ts';
import { isMissing } from '../../../util/filesIfThere.ts';
import { type ImageFile } from '../../images/image.ts';
import { type Images } from '../../images/images.ts';

/*
 * The files of the replicas on a Linux host: where they lie, how they are moved and deleted, and their room.
 * `localStore` and the code in `backup/replication` use these functions. Paths are those that a VM's
 * definition has. `images.at` turns such a path into the one to open, which differs on a simulated host.
 */

export interface ReplicaStorage {
  host: Host;
  images: Images;
}

/**
 * Returns the path of a replica's file, in a hidden folder beside the path of the disk. So a rename is enough
 * to make an image the disk, and libvirt's pools, which do not look into folders, do not list it.
 */
export const besideDisk = (path: string, name: string): string =>
  posix.join(posix.dirname(path), '.minime-replicas', name);

/** Returns the path of an image. The name has the image's own `id` if there is one, or else the replica's. */
export const imagePathOf = (
  { uuid, id }: Pick<Held, 'uuid' | 'id'>,
  disk: LocalDiskFile & Pick<HeldDisk, 'id'>,
): string => besideDisk(disk.path, `${uuid}-${disk.id ?? id}-${disk.target}`);

/** The log lies beside the first disk. A record without disks has no log, so its path names no file. */
export const logPathOf = (held: Held): string =>
  besideDisk(disksInWork(held)[0]?.path ?? '', `${held.uuid}-${held.id}.log`);

export const imageAt = (images: Images, path: string): ImageFile => ({
  path: images.at(path),
  format: images.vmFormat,
});

export const emptyLog: Held['log'] = { bytes: 0, mustApply: false };

/**
 * Returns the record of a replica without images. `from` and `generation` are empty until a pass sets them.
 */
export const newReplica = ({ uuid, name }: NamedVm, moment: Moment): Held => ({
  format: 1,
  uuid,
  name,
  id: randomBytes(4).toString('hex'),
  from: '',
  generation: '',
  isReady: false,
  disks: [],
  stamps: {},
  pass: randomUUID(),
  moment,
  log: emptyLog,
});

export const hasFile = (images: Images, path: string): Promise<boolean> =>
  stat(images.at(path)).then(
    () => true,
    (error: unknown) => (isMissing(error) ? false : Promise.reject(error)),
  );

/** True if the file exists. If its disk is not mounted, this rejects instead of calling the file gone. */
export async function hasFileOnItsDisk({ host, images }: ReplicaStorage, path: string): Promise<boolean> {
  if (await hasFile(images, path)) return true;
  await mustBeMounted(host, path);
  return false;
}

/** Rejects if the disk that should have this file fails or is not mounted. The file itself may be gone. */
export async function mustReachDiskOf(storage: ReplicaStorage, path: string): Promise<void> {
  await hasFileOnItsDisk(storage, path);
}

export const removeFile = (images: Images, path: string): Promise<void> =>
  rm(images.at(path), { force: true });

export async function makeFolderFor(images: Images, path: string): Promise<void> {
  if (await hasFile(images, posix.dirname(path))) return;
  await mkdir(dirname(images.at(path)), { recursive: true, mode: 0o700 });
  await diskSteps.flushFolder(dirname(dirname(images.at(path))));
}

/** Renames a file so that the change survives a power cut. Can be repeated, and never replaces a file. */
export async function moveFile(images: Images, from: string, to: string): Promise<void> {
  if (await hasFile(images, to)) {
    if (await hasFile(images, from)) throw pathTaken(to, 'This host');
    // An earlier call has moved the file already.
    return;
  }
  await makeFolderFor(images, to);
  await rename(images.at(from), images.at(to));
  for (const path of [to, from]) await diskSteps.flushFolder(dirname(images.at(path)));
}

/** Matches a path in a folder of the system, and any path with a hidden part. */
const systemFolders =
  /^\/(etc|usr|boot|dev|proc|sys|run|tmp|s?bin|lib\w*|var\/(spool|run|lib\/(minime|pacemaker|corosync|dpkg|rpm)))\/|\/\./;

/** Rejects unless a replica could get this path when it starts. */
export async function mustBeFreePath({ host, images }: ReplicaStorage, path: string): Promise<void> {
  const self = await nodeNameOf(host);
  const isPlainAbsolutePath = /^\/[^\0\n]*[^/\0\n]$/.test(path) && posix.normalize(path) === path;
  if (!isPlainAbsolutePath || systemFolders.test(path))
    throw new MinimeError({
      kind: 'not-permitted',
      message: `${self} keeps no replica at ${path}.`,
      remedy: 'Move the disk out of hidden folders and those of the system.',
    });
  if (!(await hasFileOnItsDisk({ host, images }, posix.dirname(path))))
    throw new MinimeError({
      kind: 'not-found',
      message: `${self} has no folder ${posix.dirname(path)}.`,
      remedy: 'Create or mount it there: the disks are in it after a failover.',
    });
  if (await hasFile(images, path)) throw pathTaken(path, self);
}

const pathTaken = (path: string, host: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${host} has another file at ${path}.`,
    remedy: 'Move it away, or rename the disk: a replica gets the same path as its disk.',
  });

/** Replicas leave this much free, because the host's own VMs must be able to keep writing. */
const reserveBytes = 1024 * MiB;

/** Returns the bytes that replicas may still take beside these disks. The fullest file system decides. */
export async function roomBeside({ machine }: Host, disks: readonly { path: string }[]): Promise<number> {
  const folders = [...new Set(disks.map(({ path }) => posix.dirname(path)))];
  const freeBytes = await Promise.all(folders.map(async (folder) => (await machine.space(folder)).free));
  return Math.min(...freeBytes) - reserveBytes;
}

export const noRoomForReplica = (peer: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${peer} has no room for its replica.`,
    cause: 'A reserve must stay free for the VMs there.',
    remedy: 'Make room there, or choose another host.',
  });

export const noRoomForBoth = (peer: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${peer} has no room for the next state of its replica beside the last one.`,
    cause: 'The last state that can start is kept until the next one is whole, and a reserve must stay free.',
    remedy:
      'Make room there, or choose another host. To give the last state up, delete the replica and add it again.',
  });

/** Deletes a replica. Its record first says "not ready", so that a half-deleted replica never starts. */
export async function deleteReplica({ host, images }: ReplicaStorage, held: Held): Promise<void> {
  await heldReplicas.write(host, { ...held, isReady: false, base: undefined, log: emptyLog });
  const files = [...held.disks, ...disksInWork(held)].map((disk) => imagePathOf(held, disk));
  for (const path of [logPathOf(held), ...files, ...(held.leftovers ?? [])]) await removeFile(images, path);
  await heldReplicas.remove(host, held.uuid);
}

/** `stat` counts the room of a file in units of this size. */
const statBlockBytes = 512;

/** Returns the bytes that these files take on their disks. Files that are missing count as empty. */
export async function bytesOnDisk(images: Images, paths: readonly string[]): Promise<number> {
  const sizes = await Promise.all(
    paths.map((path) =>
      localFiles.stat(images.at(path)).then(
        ({ blocks }) => statBlockBytes * blocks,
        () => 0,
      ),
    ),
  );
  return sizes.reduce((sum, bytes) => sum + bytes, 0);
}

/** True if there is room to copy this set of old disks, as the seed of a replica. */
export async function hasRoomForSeed({ host, images }: ReplicaStorage, { disks }: OldSet): Promise<boolean> {
  const freeBytes = await roomBeside(host, disks);
  const files = disks.map(({ file }) => file);
  return freeBytes > (await bytesOnDisk(images, files));
}
