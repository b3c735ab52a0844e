import {
  type DiskNote,
  definitionMark,
  isOldDefinition,
  isOldRecord,
  readDiskNote,
  runningMark,
  writeDiskNote,
} from '../../../cluster/quorum-disk/diskNote.ts';
import { gone } from '../../../cluster/quorum-disk/homeDisk.ts';
import { diskOf } from '../../../cluster/quorum-disk/ownDisk.ts';
import { type RunRecord, trustedRunRecord, writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { DiskKey } from '../../../cluster/quorum-disk/signedFile.ts';
import { DefinitionStore, type Stored } from '../../../cluster/quorum-disk/store.ts';
import { hasFlag } from '../../../cluster/run-files/flags.ts';
import type { Host } from '../../../host.ts';
import { commitTo } from '../../../store/homeState.ts';

/*
 * A signature does not show that a file on a quorum disk is the latest: someone may put old data back. So the
 * CIB has a note about each disk, which this file writes. A note has short hashes (marks) of the definitions
 * and of the VMs that should run. It also has a stamp, a time that is written to the run record too. A disk
 * whose run record has an older stamp than the note was reverted.
 */

/** Minimum interval between notes: each change of the CIB makes Pacemaker check the whole cluster again. */
const minIntervalMs = 10 * 60_000;

/**
 * Updates the note about this host's quorum disk at the end of a sync. A changed note is stored at most every
 * ten minutes. Resolves with true if the disk was reverted. The sync has then just repaired the disk, and the
 * note is stored at once.
 *
 * `present` has the UUIDs of the hypervisor's VMs. `listed` has the definitions on the disk, if the caller
 * knows them. The caller must hold the sync lock, and have written the definitions.
 */
export async function noteDisk(
  host: Host,
  disk: DiskKey,
  { present, listed }: { present: ReadonlySet<string>; listed: readonly Stored[] | undefined },
): Promise<boolean> {
  // Before the rejoin, the record describes the last boot, and the rejoin needs the old note to check it.
  // During a shutdown, the record is frozen.
  if (!(await hasFlag(host, 'rejoined')) || (await hasFlag(host, 'shutting-down'))) return false;
  const record = await trustedRunRecord(disk);
  if (record === undefined) return false;
  const note = await readDiskNote(host.engine, disk.home);
  const wasReverted = isOldRecord(record, note);
  const hasValidNote = note !== undefined && !wasReverted;
  const noteAgeMs = host.clock.now() - (note?.stamp ?? 0);
  // The age is negative if the clock was set back.
  const isNoteRecent = noteAgeMs >= 0 && noteAgeMs < minIntervalMs;
  if (hasValidNote && isNoteRecent) return false;
  // The new note vouches for the definitions of present VMs, which the sync has just brought up to date. It
  // vouches for any other definition only if the last note does not reveal that definition as old.
  const stored = listed ?? (await new DefinitionStore(disk).list());
  const covered = stored.filter((each) => present.has(each.uuid) || isValidAndNotOld(each, note));
  const definitions = marksOf(covered);
  if (hasValidNote && hasSameMarks(note, definitions, runningMark(record))) return false;
  await renewNote(host, disk, { record, note, definitions });
  return wasReverted;
}

/**
 * Records an admin's decision that the disk of another host, mounted here, is correct as it is. False if it
 * has no valid run record.
 */
export async function acceptDisk(host: Host, disk: DiskKey): Promise<boolean> {
  return await host.exclusively('sync', async () => {
    const record = await trustedRunRecord(disk);
    if (record === undefined) return false;
    const note = await readDiskNote(host.engine, disk.home);
    const definitions = marksOf(await new DefinitionStore(disk).list());
    await renewNote(host, disk, { record, note, definitions });
    return true;
  });
}

/** Updates the note after a failover has handed over VMs. Does nothing if the disk of `home` is not here. */
export async function updateNoteAfterFailover(host: Host, home: string): Promise<void> {
  await host.exclusively('sync', async () => {
    const disk = await diskOf(host, home);
    if (disk === undefined) return;
    const record = await trustedRunRecord(disk);
    const note = await readDiskNote(host.engine, disk.home);
    if (record === undefined || isOldRecord(record, note)) return;
    const covered = (await new DefinitionStore(disk).list()).filter((each) => isValidAndNotOld(each, note));
    await renewNote(host, disk, { record, note, definitions: marksOf(covered) });
  });
}

/**
 * Writes a new stamp to the run record, and then a note with that stamp to the cluster. The caller must hold
 * the sync lock: an admin may be deciding which VMs in the record should run.
 */
async function renewNote(
  host: Host,
  disk: DiskKey,
  { record, note, definitions }: { record: RunRecord; note: DiskNote | undefined; definitions: string[] },
): Promise<void> {
  // The home host may have come back and taken its disk meanwhile. The new stamp would then be written
  // elsewhere, and the disk would look older than the note.
  if ((await diskOf(host, disk.home)) === undefined) throw gone(disk.home);
  // The stamp must grow even if the clock was set back.
  const stamp = Math.max(Math.floor(host.clock.now()), (record.stamp ?? 0) + 1, (note?.stamp ?? 0) + 1);
  // The disk gets the stamp first. If only the note had it, the disk would look reverted.
  await commitTo(host, disk, (open) => writeRunRecord(open, { ...record, stamp }));
  await writeDiskNote(host.engine, disk.home, { stamp, definitions, running: runningMark(record) });
}

const isValidAndNotOld = (stored: Stored, note: DiskNote | undefined): boolean =>
  stored.state === 'good' && !isOldDefinition(stored.definition, note);

/** Returns the sorted marks of the valid definitions. */
const marksOf = (stored: readonly Stored[]): string[] =>
  stored
    .filter((each) => each.state === 'good')
    .map(({ uuid, definition }) => definitionMark({ ...definition, uuid }))
    .sort();

const hasSameMarks = (note: DiskNote, definitions: readonly string[], running: string): boolean =>
  note.running === running && note.definitions.join() === definitions.join();
