import { randomBytes } from 'node:crypto';
import { disksInWork, generationInWork, type Held, type HeldDisk } from '../../../replicas/records.ts';
import { rm } from '../../../util/files.ts';
import { withLogApplied } from './openReplica.ts';
import { isGuarded, stamped } from './proof.ts';
import { emptyLog } from './replicaFiles.ts';
import { type ReplicaStore } from './store.ts';

/*
 * Adapts the images of a replica to the disks that its VM has now. A pass calls `fitReplica` before it opens
 * the images, and a start calls `withOnlyItsState`.
 *
 * A replica may have two sets of images, which can share files: the state that can start (`disks`), and the
 * next state that passes are collecting (`next`). The images that passes write to are called "in work".
 * Leftovers are files that the record lists for deletion.
 */

/** The disks that the replica is to have, with the host that sends them and their generation. */
type Wanted = Pick<Held, 'disks' | 'from' | 'generation'>;

/** A wanted disk, and the existing image that it reuses. A disk without such an image needs a new one. */
interface DiskPlan {
  disk: HeldDisk;
  reused: HeldDisk | undefined;
}

/**
 * Gives a replica an image of the right size for each wanted disk. A replica that can start keeps that state,
 * with all its images, until a pass commits the next state. The replica keeps its `base` only if neither the
 * disks nor the generation have changed.
 *
 * Example: the disk of a ready replica has shrunk, and needs a new image. The record first lists that image
 * under `leftovers`, so that a crash would have it deleted. The image is then created. At last the record
 * lists it under `next`, and has no leftovers. All the while, `disks` names the old image, which can start.
 */
export async function fitReplica(store: ReplicaStore, found: Held, wanted: Wanted): Promise<Held> {
  const before = await withLogApplied(store, found);
  const plans: DiskPlan[] = [];
  for (const disk of wanted.disks) plans.push(await planDisk(store, before, disk));
  if (fitsAlready(before, plans, wanted.generation)) return before;

  const changing = await changeImages(store, before, plans);
  const disks = plans.map(({ disk }) => disk);
  // A replica that is ready keeps its state, and collects the wanted disks as its next state.
  const layout = before.isReady
    ? { disks: withGrownSizes(store, before, disks), next: { generation: wanted.generation, disks } }
    : { ...wanted, disks };
  return await store.write(
    await stamped(store, { ...changing, ...layout, leftovers: undefined, log: emptyLog }),
  );
}

/** Decides whether a wanted disk reuses an image of the replica, or gets a new image. */
async function planDisk(store: ReplicaStore, held: Held, disk: HeldDisk): Promise<DiskPlan> {
  const fileOf = (image: HeldDisk): string => store.fileOf(held, image);
  // The images in work come first, so that they are preferred.
  const images = held.next === undefined ? held.disks : [...held.next.disks, ...held.disks];
  const reused = images.find((image) => {
    // A size of 0 marks an image of a seed that is not complete. An image can grow, but it cannot shrink.
    const hasUsableSize = image.size > 0 && image.size <= disk.size;
    // The path of an image follows from its disk and its ID. So if this disk gives the same path with this
    // ID, the image is one of this disk.
    const isImageOfDisk = fileOf(image) === fileOf({ ...disk, id: image.id });
    return hasUsableSize && isImageOfDisk;
  });
  // A file that is gone has no stamp.
  if (reused !== undefined && (await store.stampOf(fileOf(reused))) !== undefined)
    return { disk: { ...disk, id: reused.id }, reused };
  // The usual file name may belong to the state that can start, as when a disk has shrunk. The new image then
  // gets an `id`, which gives it another name.
  const id = isGuarded(store, held, fileOf(disk)) ? randomBytes(4).toString('hex') : undefined;
  return { disk: { ...disk, id }, reused: undefined };
}

/** True if the images in work are of this generation, and are exactly the wanted disks with their sizes. */
function fitsAlready(held: Held, plans: readonly DiskPlan[], generation: string): boolean {
  const inWork = disksInWork(held);
  return (
    generationInWork(held) === generation &&
    inWork.length === plans.length &&
    plans.every(({ disk, reused }) => reused?.size === disk.size && inWork.includes(reused))
  );
}

/**
 * Deletes the log and the unneeded images, and creates and grows the planned images. It first stores a record
 * that stays valid if this work is cut off, and returns that record.
 */
async function changeImages(store: ReplicaStore, before: Held, plans: readonly DiskPlan[]): Promise<Held> {
  const reusedImages = plans.map(({ reused }) => reused).filter((image) => image !== undefined);
  const newImages = plans.filter(({ reused }) => reused === undefined).map(({ disk }) => disk);
  const changing = await store.write({
    ...withOnlyImages(store, before, reusedImages, newImages),
    // `mustApply` with an empty log has the images stamped anew after an interruption.
    log: { bytes: 0, mustApply: true },
  });
  if (disksInWork(before).length > 0) await rm(store.logOf(before), { force: true });
  for (const file of changing.leftovers ?? []) await store.remove(file);
  for (const { disk, reused } of plans) {
    const file = store.fileOf(before, disk);
    if (reused === undefined) await store.create(file, disk.size);
    else if (reused.size < disk.size) await store.grow(file, disk.size);
  }
  return changing;
}

/** Returns the disks of the state that can start, with the new size of each image that `nextDisks` shares. */
function withGrownSizes(store: ReplicaStore, held: Held, nextDisks: readonly HeldDisk[]): HeldDisk[] {
  return held.disks.map((disk) => {
    const shared = nextDisks.find((next) => store.fileOf(held, next) === store.fileOf(held, disk));
    return { ...disk, size: shared?.size ?? disk.size };
  });
}

/**
 * Returns the record without base and log, and with only the `reused` images and the state that can start.
 * All other images become leftovers. So do the images that are yet `toCreate`, so that no file is ever left
 * without a record.
 */
function withOnlyImages(
  store: ReplicaStore,
  held: Held,
  reused: HeldDisk[],
  toCreate: readonly HeldDisk[],
): Held {
  const filesOf = (disks: readonly HeldDisk[]): string[] => disks.map((disk) => store.fileOf(held, disk));
  const disks = held.isReady ? held.disks : reused;
  const hasNextState = held.isReady && reused.length > 0;
  const neededFiles = filesOf([...disks, ...reused]);
  const allFiles = filesOf([...held.disks, ...disksInWork(held), ...toCreate]);
  return {
    ...held,
    disks,
    next: hasNextState ? { generation: generationInWork(held), disks: reused } : undefined,
    leftovers: allFiles.filter((file) => !neededFiles.includes(file)),
    base: undefined,
    log: emptyLog,
  };
}

/**
 * Prepares a start: brings the images to the state that can start, and deletes what was collected for the
 * next state.
 */
export async function withOnlyItsState(store: ReplicaStore, found: Held): Promise<Held> {
  const held = await withLogApplied(store, found);
  if (held.next === undefined) return held;
  const cleared = await store.write(withOnlyImages(store, held, [], []));
  await rm(store.logOf(held), { force: true });
  // The log is empty now, so this call only deletes the leftovers.
  return await withLogApplied(store, cleared);
}
