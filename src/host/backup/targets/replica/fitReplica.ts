import { type Held, type LocalDiskFile } from '../../../replicas/records.ts';
import { rm } from '../../../util/files.ts';
import { withLogApplied } from './openReplica.ts';
import { emptyLog } from './replicaFiles.ts';
import { type ReplicaStore } from './store.ts';

/**
 * Gives a replica an image of the right size for each of these disks. It stays ready if disks have only grown, or got
 * other names. It keeps its `base` only if nothing has changed.
 */
export async function fitReplica(
  store: ReplicaStore,
  before: Held,
  wanted: Pick<Held, 'disks' | 'from' | 'generation'>,
): Promise<Held> {
  const fileOf = (disk: LocalDiskFile): string => store.fileOf(before, disk);
  const sizeFor = (disk: LocalDiskFile): number =>
    wanted.disks.find((each) => fileOf(each) === fileOf(disk))?.size ?? 0;
  const kept: Held['disks'] = [];
  for (const disk of before.disks)
    if (disk.size > 0 && disk.size <= sizeFor(disk) && (await store.has(fileOf(disk)))) kept.push(disk);
  const isSame =
    before.generation === wanted.generation &&
    kept.length === before.disks.length &&
    kept.length === wanted.disks.length;
  if (isSame && kept.every((disk) => disk.size === sizeFor(disk))) return before;

  const held: Held = isSame
    ? { ...(await withLogApplied(store, before)), base: undefined, log: emptyLog }
    : { ...before, isReady: false, base: undefined, log: emptyLog };
  const added = wanted.disks.filter((disk) => !kept.some((each) => fileOf(each) === fileOf(disk)));
  const dropped = [...before.disks.filter((disk) => !kept.includes(disk)), ...added];
  // The size 0 marks a file that may be half made, so that none is ever left without a record.
  await store.write({
    ...held,
    disks: [...kept, ...dropped.map((disk) => ({ ...disk, size: 0 }))],
  });
  if (before.disks.length > 0) await rm(store.logOf(before), { force: true });
  for (const disk of dropped) await store.remove(fileOf(disk));
  for (const disk of kept.filter((each) => each.size < sizeFor(each)))
    await store.grow(fileOf(disk), sizeFor(disk));
  for (const disk of added) await store.create(fileOf(disk), disk.size);
  // A ready replica keeps the paths that its definition has.
  return await store.write({
    ...held,
    ...wanted,
    disks: isSame ? kept.map((disk) => ({ ...disk, size: sizeFor(disk) })) : wanted.disks,
  });
}
