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
 * CIB has a note about each disk. It has a stamp, which is a time that the run record gets too, and short
 * hashes (marks) of the definitions and of the VMs that should run.
 */

/** Minimum interval between notes: each change of the CIB makes Pacemaker check the whole cluster again. */
const leastMs = 10 * 60_000;

/**
 * Stores a note in the cluster about what is on this host's quorum disk, if that has changed, at most every
 * ten minutes. If the disk is older than the last note, it was reverted and this sync has just brought it up
 * to date. Then the note is stored at once, and the result is true.
 *
 * `present` has the UUIDs of the hypervisor's VMs. `listed` has the definitions on the disk, if the caller
 * knows them. The caller must hold the sync lock, and have written the definitions.
 */
export async function noteDisk(
  host: Host,
  disk: DiskKey,
  { present, listed }: { present: ReadonlySet<string>; listed: readonly Stored[] | undefined },
): Promise<boolean> {
  // Before the rejoin, the record describes the last boot, and the rejoin must find out whether it is valid.
  if (!(await hasFlag(host, 'rejoined')) || (await hasFlag(host, 'shutting-down'))) return false;
  const record = await trustedRunRecord(disk);
  if (record === undefined) return false;
  const note = await readDiskNote(host.engine, disk.home);
  const wasReverted = isOldRecord(record, note);
  const isValid = note !== undefined && !wasReverted;
  const noteAgeMs = host.clock.now() - (note?.stamp ?? 0);
  // The age is negative if the clock was set back.
  if (isValid && noteAgeMs >= 0 && noteAgeMs < leastMs) return false;
  // The note covers the definitions of present VMs, which the sync has just brought up to date. It covers any
  // other definition only if that is not an old one that was put back.
  const covered = (listed ?? (await new DefinitionStore(disk).list())).filter(
    (one) => present.has(one.uuid) || (one.state === 'good' && !isOldDefinition(one.definition, note)),
  );
  const definitions = marksOf(covered);
  if (isValid && isSame(note, definitions, runningMark(record))) return false;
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
    const covered = (await new DefinitionStore(disk).list()).filter(
      (one) => one.state === 'good' && !isOldDefinition(one.definition, note),
    );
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
  const stamp = Math.max(Math.floor(host.clock.now()), (record.stamp ?? 0) + 1, (note?.stamp ?? 0) + 1);
  // Write to the disk first: the note must not run ahead of it.
  await commitTo(host, disk, (open) => writeRunRecord(open, { ...record, stamp }));
  await writeDiskNote(host.engine, disk.home, { stamp, definitions, running: runningMark(record) });
}

const marksOf = (stored: readonly Stored[]): string[] =>
  stored
    .flatMap((one) => (one.state === 'good' ? [definitionMark({ ...one.definition, uuid: one.uuid })] : []))
    .sort();

const isSame = (note: DiskNote, definitions: readonly string[], running: string): boolean =>
  note.running === running && note.definitions.join() === definitions.join();
