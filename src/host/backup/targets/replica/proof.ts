import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { noteEvent } from '../../../cluster/history/note.ts';
import { notifyInBackground } from '../../../cluster/notify/send.ts';
import { placedOn } from '../../../replicas/placedError.ts';
import { type Held, type HeldDisk, type ImageStamp } from '../../../replicas/records.ts';
import { emptyLog } from './replicaFiles.ts';
import { type ReplicaStore } from './store.ts';

/*
 * Proves that the images of a replica are what its record describes. The record may lie on another disk than
 * the images, so it proves nothing by itself. Each pass therefore leaves a stamp on the images that it has
 * written: their size and time of modification. The stamp travels with the data through snapshots, mounts and
 * faithful copies of the file, and any other write destroys it.
 *
 * `mustBeProved` checks the stamps before a start, and `provedForPass` before a pass. `stamped` sets them.
 */

export const isSameStamp = (one: ImageStamp | undefined, other: ImageStamp | undefined): boolean =>
  one !== undefined && one.at === other?.at && one.size === other.size;

/**
 * True if `found` can result from a write that was cut off: the same file, with a time that is no earlier.
 */
const isContinued = (recorded: ImageStamp | undefined, found: ImageStamp): boolean =>
  recorded !== undefined && found.at >= recorded.at && found.inode === recorded.inode;

/** True if writes to this image go through the log, because it is a part of the state that can start. */
export const isGuarded = (store: ReplicaStore, held: Held, file: string): boolean =>
  held.isReady && held.disks.some((disk) => store.fileOf(held, disk) === file);

/**
 * Says in a sentence which image is not what the record describes, or returns undefined if all images match.
 * Rejects if the storage of an image is missing or broken.
 */
async function firstDifference(
  store: ReplicaStore,
  held: Held,
  disks: readonly HeldDisk[],
): Promise<string | undefined> {
  // A size of 0 marks an image of a seed that is not complete.
  for (const disk of disks.filter(({ size }) => size > 0)) {
    const file = store.fileOf(held, disk);
    const recorded = held.stamps?.[file];
    const found = await store.stampOf(file);
    if (found === undefined) return `${file} is gone.`;
    // A record of release 0.4.1 has no stamps, so it is enough that the image exists.
    if (held.stamps === undefined || isSameStamp(recorded, found)) continue;
    // A later time is acceptable only if the record says that Minime itself was writing to this image, by
    // applying the log (`mustApply`) or by bypassing it (`isWritten`). No pass bypasses the log for a guarded
    // image, so `isWritten` excuses only the others.
    const wasBeingWritten = held.log.mustApply || (held.isWritten === true && !isGuarded(store, held, file));
    const isOwnWrite = wasBeingWritten && isContinued(recorded, found);
    if (!isOwnWrite) return `${file} was replaced, set back or written to since the last update.`;
  }
  return undefined;
}

/** Says why the images of a replica cannot be trusted, or returns undefined if they can. Changes nothing. */
export const doubtAbout = (store: ReplicaStore, held: Held): Promise<string | undefined> =>
  firstDifference(store, held, held.disks).catch((error: unknown) => {
    const { kind, message } = toErrorInfo(error);
    if (kind !== 'storage') throw error;
    return message;
  });

/**
 * Brings the doubt in the record up to date. A doubt ends if the right images return. The caller holds the
 * replica's lock.
 */
export async function withDoubtRecorded(store: ReplicaStore, held: Held): Promise<Held> {
  const doubt = await doubtAbout(store, held);
  return doubt === held.doubt ? held : await store.write({ ...held, doubt });
}

/**
 * Rejects unless the images are what the record describes. Each start calls this, under the replica's lock.
 */
export async function mustBeProved(store: ReplicaStore, found: Held): Promise<Held> {
  const held = await withDoubtRecorded(store, found);
  if (held.doubt === undefined) return held;
  throw new MinimeError({
    kind: 'conflict',
    message: `The replica of ${held.name} on ${await store.name()} cannot start.`,
    cause: held.doubt,
    remedy:
      'If a disk is missing there, mount it. Otherwise bring the host of the VM back, or restore a backup.',
  });
}

/**
 * Checks the images against the record, at the beginning of each pass. Images that differ are compared anew.
 * `fault` is set if their storage is missing or broken: the replica is then left as it is, since the storage
 * may return.
 */
export async function provedForPass(
  store: ReplicaStore,
  held: Held,
): Promise<{ held: Held; fault?: ErrorInfo }> {
  let differenceInState: string | undefined;
  let differenceInNext: string | undefined;
  try {
    differenceInState = await firstDifference(store, held, held.disks);
    differenceInNext = await firstDifference(store, held, held.next?.disks ?? []);
  } catch (error) {
    const fault = toErrorInfo(await placedOn(store.host, error));
    if (fault.kind !== 'storage') throw error;
    return { held: await withDoubtRecorded(store, held), fault };
  }
  if (differenceInState !== undefined || differenceInNext !== undefined) {
    // The images are accepted as they are, with new stamps, but their content counts as unknown: without a
    // base, all blocks are compared, and until then the replica is not ready. It stays ready if only its next
    // state differs.
    const isReady = held.isReady && differenceInState === undefined;
    const written = await storeWithStamps(store, { ...held, isReady, base: undefined, log: emptyLog });
    if (held.isReady && differenceInState !== undefined)
      await reportDifference(store, held, differenceInState);
    return { held: written };
  }
  if (held.stamps === undefined) {
    // A record of release 0.4.1 has no stamps. Its replica stays in use while all blocks are compared once:
    // `cursor: 0` begins a comparison at the first block, and `comparedAt: 0` says that none was ever made.
    const base = held.base === undefined ? undefined : { ...held.base, cursor: 0, comparedAt: 0 };
    return { held: await storeWithStamps(store, { ...held, base }) };
  }
  // The images match. A doubt in the record, as from a disk that was missing, is out of date then.
  return { held: held.doubt === undefined ? held : await storeWithStamps(store, held) };
}

/** Stores the record without a doubt, and with the stamps of the images as they are now. */
async function storeWithStamps(store: ReplicaStore, held: Held): Promise<Held> {
  // `stamped` skips a record without `stamps`, so a record of release 0.4.1 gets an empty table first.
  return await store.write(await stamped(store, { ...held, doubt: undefined, stamps: held.stamps ?? {} }));
}

async function reportDifference(store: ReplicaStore, { name }: Held, difference: string): Promise<void> {
  const host = await store.name();
  const title = `The replica of ${name} on ${host} is not what Minime has written there.`;
  const lines = [
    difference,
    `It is compared with the VM now, and cannot start until that has ended. Check the storage of ${host}.`,
  ];
  notifyInBackground(store.host, { kind: 'vm-copies', title, lines });
  await noteEvent(store.host, {
    kind: 'backups-changed',
    severity: 'warning',
    host,
    text: title,
    details: lines,
  });
}

/**
 * Stamps the images that were written, and returns the record to store. The images must be closed.
 *
 * A pass gives `opened`, the stamps that it found when it opened the images. Only those files then get a new
 * stamp, and not a file that has since taken the place of an image.
 */
export async function stamped(
  store: ReplicaStore,
  held: Held,
  opened?: ReadonlyMap<string, ImageStamp | undefined>,
): Promise<Held> {
  // A record of release 0.4.1 gets its first stamps only in `provedForPass`.
  if (held.stamps === undefined) return held;
  const stamps: Record<string, ImageStamp> = {};
  const disks = [...held.disks, ...(held.next?.disks ?? [])];
  for (const file of new Set(disks.map((disk) => store.fileOf(held, disk)))) {
    const stamp = await stampImage(store, file, held.stamps[file], opened);
    if (stamp !== undefined) stamps[file] = stamp;
  }
  // `isWritten` lets images be newer than their stamps. It is cleared, because the writing has ended.
  return { ...held, stamps, isWritten: undefined, mountPoints: await store.mountPointsOf?.(disks) };
}

/**
 * Stamps one image if it was written, and returns the stamp to record. Undefined means that the record gets
 * no stamp for this file, as when the image is gone or another file has taken its place.
 */
async function stampImage(
  store: ReplicaStore,
  file: string,
  recorded: ImageStamp | undefined,
  opened: ReadonlyMap<string, ImageStamp | undefined> | undefined,
): Promise<ImageStamp | undefined> {
  const found = await store.stampOf(file);
  if (opened !== undefined) {
    // The pass has not written to an image that it has not opened.
    if (!opened.has(file)) return recorded;
    const isSameFile = opened.get(file)?.inode === found?.inode;
    if (!isSameFile) return undefined;
  }
  if (found === undefined) return undefined;
  if (isSameStamp(recorded, found)) return found;
  // On Linux, this sets the file's time of modification and syncs it, so that the stamp outlasts a power cut.
  // On ESXi, it changes nothing and returns `found`.
  return await store.stamp(file, found);
}
