import { randomBytes } from 'node:crypto';
import { disksInWork, generationInWork, type Held, type HeldDisk } from '../../../replicas/records.ts';
import { rm } from '../../../util/files.ts';
import { withLogApplied } from './openReplica.ts';
import { isGuarded, stamped } from './proof.ts';
import { emptyLog } from './replicaFiles.ts';
import { type ReplicaStore } from './store.ts';

/**
 * Gives a replica an image of the right size for each of these disks. A replica that can start keeps that
 * state, with all its images, until a pass commits the next state. The replica keeps its `base` only if
 * neither the disks nor the generation have changed.
 */
export async function fitReplica(
  store: ReplicaStore,
  found: Held,
  wanted: Pick<Held, 'disks' | 'from' | 'generation'>,
): Promise<Held> {
  const before = await withLogApplied(store, found);
  const fileOf = (disk: HeldDisk): string => store.fileOf(before, disk);
  // The images that passes write to ("in work") come first. They are those of the next state, if there is
  // one.
  const images = [...disksInWork(before), ...(before.next === undefined ? [] : before.disks)];
  // Each wanted disk is paired with the existing image that it reuses, if any.
  const fitting: { disk: HeldDisk; image: HeldDisk | undefined }[] = [];
  for (const disk of wanted.disks) {
    // An image is reused if it has the right file name and is not too large. One that is too small is grown.
    // A size of 0 marks an image of a seed that is not complete.
    const image = images.find(
      (each) => each.size > 0 && each.size <= disk.size && fileOf(each) === fileOf({ ...disk, id: each.id }),
    );
    if (image !== undefined && (await store.stampOf(fileOf(image))) !== undefined)
      fitting.push({ disk: { ...disk, id: image.id }, image });
    else {
      // If the file name belongs to the state that can start, as when a disk has shrunk, the new image gets
      // an `id`, which gives it another name.
      const id = isGuarded(store, before, fileOf(disk)) ? randomBytes(4).toString('hex') : undefined;
      fitting.push({ disk: { ...disk, id }, image: undefined });
    }
  }
  const inWork = disksInWork(before);
  const isFit =
    generationInWork(before) === wanted.generation &&
    inWork.length === fitting.length &&
    fitting.every(({ disk, image }) => image?.size === disk.size && inWork.includes(image));
  if (isFit) return before;

  const disks = fitting.map(({ disk }) => disk);
  const added = fitting.flatMap(({ disk, image }) => (image === undefined ? disk : []));
  const kept = fitting.flatMap(({ image }) => image ?? []);
  // Leftovers are files that the record lists for deletion. The new images count as such until they are made,
  // so that no file is ever left without a record.
  // `mustApply` with an empty log has the images stamped anew if this is cut off.
  const cleared = await store.write({
    ...withOnlyImages(store, before, kept, added),
    log: { bytes: 0, mustApply: true },
  });
  if (inWork.length > 0) await rm(store.logOf(before), { force: true });
  for (const file of cleared.leftovers ?? []) await store.remove(file);
  for (const { disk, image } of fitting)
    if (image === undefined) await store.create(fileOf(disk), disk.size);
    else if (image.size < disk.size) await store.grow(fileOf(disk), disk.size);
  const grown = before.disks.map((disk) => ({
    ...disk,
    size: disks.find((each) => fileOf(each) === fileOf(disk))?.size ?? disk.size,
  }));
  // A replica that is ready keeps its state, and collects the wanted disks as its next state.
  const layout = before.isReady
    ? { disks: grown, next: { generation: wanted.generation, disks } }
    : { ...wanted, disks };
  return await store.write(
    await stamped(store, { ...cleared, ...layout, leftovers: undefined, log: emptyLog }),
  );
}

/** Makes leftovers of all images that neither are `kept` nor belong to the state that can start. */
function withOnlyImages(store: ReplicaStore, held: Held, kept: HeldDisk[], added: readonly HeldDisk[]): Held {
  const filesOf = (disks: readonly HeldDisk[]): string[] => disks.map((disk) => store.fileOf(held, disk));
  const disks = held.isReady ? held.disks : kept;
  const needed = filesOf([...disks, ...kept]);
  return {
    ...held,
    disks,
    next: held.isReady && kept.length > 0 ? { generation: generationInWork(held), disks: kept } : undefined,
    leftovers: filesOf([...held.disks, ...disksInWork(held), ...added]).filter(
      (file) => !needed.includes(file),
    ),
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
  return await withLogApplied(store, cleared);
}
