import { dirname } from 'node:path';
import { type Held, heldReplicas, type LocalDiskFile } from '../../../replicas/records.ts';
import { diskSteps } from '../../../util/atomicFile.ts';
import { withLogApplied } from './openReplica.ts';
import {
  emptyLog,
  hasFile,
  imageAt,
  imagePathOf,
  logPathOf,
  makeFolderFor,
  type ReplicaStorage,
  removeFile,
} from './replicaFiles.ts';

/**
 * Gives a replica an image of the right size for each of these disks. It stays ready if disks have only grown, or got
 * other names. It keeps its `base` only if nothing has changed.
 */
export async function fitReplica(
  storage: ReplicaStorage,
  before: Held,
  wanted: Pick<Held, 'disks' | 'from' | 'generation'>,
): Promise<Held> {
  const { host, images } = storage;
  const fileOf = (disk: LocalDiskFile): string => imagePathOf(before, disk);
  const sizeFor = (disk: LocalDiskFile): number =>
    wanted.disks.find((each) => fileOf(each) === fileOf(disk))?.size ?? 0;
  const kept: Held['disks'] = [];
  for (const disk of before.disks)
    if (disk.size > 0 && disk.size <= sizeFor(disk) && (await hasFile(images, fileOf(disk)))) kept.push(disk);
  const isSame =
    before.generation === wanted.generation &&
    kept.length === before.disks.length &&
    kept.length === wanted.disks.length;
  if (isSame && kept.every((disk) => disk.size === sizeFor(disk))) return before;

  const held: Held = isSame
    ? { ...(await withLogApplied(storage, before)), base: undefined, log: emptyLog }
    : { ...before, isReady: false, base: undefined, log: emptyLog };
  const added = wanted.disks.filter((disk) => !kept.some((each) => fileOf(each) === fileOf(disk)));
  const dropped = [...before.disks.filter((disk) => !kept.includes(disk)), ...added];
  // The size 0 marks a file that may be half made, so that none is ever left without a record.
  await heldReplicas.write(host, {
    ...held,
    disks: [...kept, ...dropped.map((disk) => ({ ...disk, size: 0 }))],
  });
  if (before.disks.length > 0) await removeFile(images, logPathOf(before));
  for (const disk of dropped) await removeFile(images, fileOf(disk));
  for (const disk of kept.filter((each) => each.size < sizeFor(each)))
    await images.grow(imageAt(images, fileOf(disk)), sizeFor(disk));
  for (const disk of added) {
    await makeFolderFor(images, fileOf(disk));
    await images.create(imageAt(images, fileOf(disk)), disk.size);
    await diskSteps.flushFolder(dirname(images.at(fileOf(disk))));
  }
  // A ready replica keeps the paths that its definition has.
  return await heldReplicas.write(host, {
    ...held,
    ...wanted,
    disks: isSame ? kept.map((disk) => ({ ...disk, size: sizeFor(disk) })) : wanted.disks,
  });
}
