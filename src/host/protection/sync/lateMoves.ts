import { join } from 'node:path';
import { z } from 'zod';
import type { NewerError } from '../../../contract/stored/stored.ts';
import { changeMoved, type MovedVm, movedVmSchema, withMoved } from '../../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import type { DiskKey } from '../../cluster/quorum-disk/signedFile.ts';
import type { Host } from '../../host.ts';
import { commitTo } from '../../store/homeState.ts';
import { rm } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { newerFile, writeStored } from '../../util/storedFile.ts';

/*
 * A late move is an entry for the list of moved VMs that could not be written to this host's quorum disk. It
 * waits in a file on the system disk until the quorum disk works again. A migration changes the list with
 * `changeOwnMoved`, and each sync enters the waiting moves with `noteLateMoves`.
 */

type Change = (moved: readonly MovedVm[]) => readonly MovedVm[];

const lateSchema = z.array(movedVmSchema);
const pathOf = (host: Host): string => join(host.paths.state, 'late-moves.json');

export const readLate = async (host: Host): Promise<MovedVm[]> =>
  (await readJsonIfExists(pathOf(host), lateSchema)) ?? [];

/** Replaces the late moves. Rejects if a newer release wrote their file. */
async function writeLate(host: Host, moved: readonly MovedVm[]): Promise<void> {
  const newer = await newerLateMoves(host);
  if (newer !== undefined) throw newer;
  if (moved.length === 0) await rm(pathOf(host), { force: true });
  else await writeStored(pathOf(host), lateSchema, [...moved]);
}

/**
 * Changes the list of VMs that were moved from this host. If the quorum disk is not mounted here, the change
 * is stored as a late move instead. If the disk is mounted but the commit fails, the change is stored as a
 * late move too, and the call rejects.
 */
export async function changeOwnMoved(host: Host, change: Change): Promise<void> {
  await host.exclusively('sync', async () => {
    const disk = await ownDisk(host);
    const keepAsLate = async (): Promise<void> => {
      await writeLate(host, change(await readLate(host)));
    };
    if (disk === undefined) {
      await keepAsLate();
      return;
    }
    try {
      await noteLateMoves(host, disk);
      await commitTo(host, disk, (open) => changeMoved(open, change));
    } catch (error) {
      await keepAsLate();
      throw error;
    }
  });
}

/** Enters the late moves in the list on the quorum disk. The caller must hold the sync lock. */
export async function noteLateMoves(host: Host, disk: DiskKey): Promise<void> {
  const late = await readLate(host);
  if (late.length === 0) return;
  await commitTo(host, disk, (open) =>
    changeMoved(open, (moved) => late.reduce(withMoveUnlessOutdated, moved)),
  );
  await writeLate(host, []);
}

/**
 * Adds `vm` unless the list has a newer entry for it. A host that held the disk meanwhile may have noted
 * where the VM went next.
 */
const withMoveUnlessOutdated = (moved: readonly MovedVm[], vm: MovedVm): readonly MovedVm[] =>
  moved.some(({ uuid, at }) => uuid === vm.uuid && at > vm.at) ? moved : withMoved(moved, vm);

/** Returns an error if a newer release wrote the file of late moves, which must then not be replaced. */
export const newerLateMoves = (host: Host): Promise<NewerError | undefined> =>
  newerFile(pathOf(host), lateSchema);
