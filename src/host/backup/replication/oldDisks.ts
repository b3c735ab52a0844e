import { posix } from 'node:path';
import type { BackupWorkParams } from '../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { locateCopies } from '../../copies/locate.ts';
import type { Host } from '../../host.ts';
import { replicaInUse } from '../../replicas/locks.ts';
import {
  heldReplicas,
  type OldDisks,
  type OldSet,
  oldDisks,
  replicaSources,
} from '../../replicas/records.ts';
import { isReplicated } from '../../replicas/settings.ts';
import { kvmCopyId } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { pollReplicas } from '../../store/voters.ts';
import {
  deleteReplica,
  hasFile,
  hasFileOnItsDisk,
  hasRoomForSeed,
  moveFile,
  mustBeFreePath,
  removeFile,
} from '../targets/replica/replicaFiles.ts';
import { adoptImages } from './oldCopies.ts';
import { hasBecomeTheVm, undoDefinition } from './placing.ts';
import type { Replicating } from './ports.ts';

/*
 * Disks that were set aside end in one of three ways: they seed a replica, so that passes need to send only
 * the differences; they become the VM again; or they are deleted. The caller holds `replicaLock`.
 *
 * Each failover leaves one set of old disks. A disk of a set lies at `file`, and had `path` in the VM.
 */

const writeSets = (host: Host, old: OldDisks, sets: OldSet[]): Promise<unknown> =>
  sets.length === 0 ? oldDisks.remove(host, old.uuid) : oldDisks.write(host, { ...old, sets });

/** Seeds a replica from old disks, and deletes those whose time is over. */
export async function tendOldDisks(platform: Replicating, uuid: string, signal: AbortSignal): Promise<void> {
  const { host, images, replication } = platform;
  await settleOldDisks(platform, uuid);
  const old = await oldDisks.read(host, uuid);
  if (old === undefined) return;
  // While this host still records the VM as one of its own, its disks may be only partly set aside.
  const isLeaving = (await replicaSources.read(host, uuid)) !== undefined;
  const hasReplica = (await heldReplicas.read(host, uuid))?.isReady === true;
  const sets: OldSet[] = [];
  for (const set of old.sets) {
    const isDue = host.clock.now() > set.until;
    const keptBecause = isDue ? await whyKept(host, uuid, set) : undefined;
    const isOver = isDue && keptBecause === undefined;
    // An admin may have deleted one of the files, to make room.
    const areThere = await Promise.all(set.disks.map(({ file }) => hasFileOnItsDisk(platform, file)));
    // A set without any file is dropped. Disks are recorded before they are renamed, and a failed disk may
    // have been replaced in between.
    if (!isLeaving && !areThere.includes(true)) continue;
    // `isSeed` is true while a replica is yet to be made from this set.
    if (set.isSeed && !hasReplica && (await isReplicated(host, uuid))) {
      // The seed has to wait. Returning leaves the record as it is, so that the next call tries again.
      if (isLeaving || !(isOver || (await hasRoomForSeed(platform, set)))) return;
      await adoptImages(
        platform,
        old,
        set.disks.filter((_, index) => areThere[index]),
        async ({ file }, to) => {
          await removeFile(images, to);
          // Disks whose time is over are moved into the replica. Disks that must stay are copied.
          await (isOver
            ? replication.flatten(file).then(() => moveFile(images, file, to))
            : replication.copyImage(file, to, signal));
        },
      ).catch((error: unknown) => {
        signal.throwIfAborted();
        host.log.warn({ error, vm: old.name }, 'cannot seed a replica from the old disks; all of it is sent');
      });
    }
    if (!isOver) sets.push({ ...set, isSeed: false, keptBecause });
    else for (const { file } of set.disks) await removeFile(images, file);
  }
  await writeSets(host, old, sets);
}

/**
 * Says why disks stay beyond their date, in words that follow "because". The date 0 means that an admin has
 * requested their deletion.
 */
async function whyKept(host: Host, uuid: string, set: OldSet): Promise<string | undefined> {
  if (await areInUse(host, set)) return 'a VM has them attached';
  if (set.until === 0) return undefined;
  if (set.state?.hasSnapshots === true) return 'only they have the snapshots of the VM';
  return (await hasNewerState(host, uuid)) ? undefined : 'no newer state of the VM is known to be safe';
}

/**
 * True if the VM is safe without the old disks. A replicated VM needs working disks and a replica that could
 * start. For any other VM, some host must have its current copy.
 */
async function hasNewerState(host: Host, uuid: string): Promise<boolean> {
  if (await isReplicated(host, uuid))
    return [...(await pollReplicas(host)).answers.values()]
      .flatMap(({ sent }) => sent)
      .some((each) => each.uuid === uuid && each.lossS !== undefined && each.diskFault === undefined);
  const { id } = (await knownCopies(host)).get(uuid)?.current?.copy ?? {};
  return (await locateCopies(host, uuid)).copies.some((copy) => copy.id === id);
}

/** True if a VM on this host has one of these files attached, as an admin may do to get the lost writes. */
async function areInUse({ hypervisor }: Host, { disks }: OldSet): Promise<boolean> {
  // The name of each file is searched for in the JSON of all disks, so that any path or base image matches.
  const attached = JSON.stringify((await hypervisor.vms()).map(({ spec }) => spec.disks));
  return disks.some(({ file }) => attached.includes(JSON.stringify(posix.basename(file)).slice(1, -1)));
}

/**
 * Gives old disks their paths back, for an order that makes them the copy with this `mark`. The set records
 * the mark first, as `takenAs`, so that `settleOldDisks` can complete or undo this.
 */
export async function placeOldDisks(
  platform: Replicating,
  { vm: uuid, id, mark }: BackupWorkParams<'place-old-disks'>,
): Promise<void> {
  const { host, images } = platform;
  const old = await oldDisks.read(host, uuid);
  const set = old?.sets.find(({ state }) => state?.id === id);
  if (old === undefined || set === undefined) throw replicaInUse();
  if (await areInUse(host, set))
    throw new MinimeError({
      kind: 'conflict',
      message: `A VM has the old disks of ${old.name} attached.`,
      remedy: 'Detach them first.',
    });
  for (const { path, file } of set.disks) {
    if (!(await hasFileOnItsDisk(platform, file)))
      throw new MinimeError({
        kind: 'not-found',
        message: `The old disk ${file} is gone.`,
        remedy: 'Choose another state.',
      });
    await mustBeFreePath(platform, path);
  }
  await writeSets(
    host,
    old,
    old.sets.map((each) => (each === set ? { ...set, takenAs: mark } : each)),
  );
  for (const { path, file } of set.disks) await moveFile(images, file, path);
}

/**
 * Completes or undoes `placeOldDisks`, however far it and its order have come. Afterwards either the VM has
 * these disks, or they are set aside again.
 */
export async function settleOldDisks(platform: Replicating, uuid: string): Promise<void> {
  const { host, images } = platform;
  const old = await oldDisks.read(host, uuid);
  const set = old?.sets.find(({ takenAs }) => takenAs !== undefined);
  if (old === undefined || set?.takenAs === undefined) return;
  const vm = (await host.hypervisor.vms()).find(
    (each) => each.uuid === uuid && each.spec.copyMark === set.takenAs,
  );
  if (await hasBecomeTheVm(host, old, set.takenAs, vm)) {
    const { name, mountPoints } = old;
    const disks = set.disks.map(({ target, path }) => ({ target, path }));
    await replicaSources.write(host, {
      format: 1,
      uuid,
      name,
      copyId: kvmCopyId(set.takenAs),
      disks,
      mountPoints,
    });
    const held = await heldReplicas.read(host, uuid);
    if (held?.isReady === false) await deleteReplica(platform, held);
    await writeSets(
      host,
      old,
      old.sets.flatMap((each) => (each === set ? [] : { ...each, isSeed: false })),
    );
    return;
  }
  // The copy has not become the VM, so its disks are set aside again.
  await undoDefinition(host, vm);
  for (const { path, file } of set.disks)
    if (!(await hasFile(images, file)) && (await hasFileOnItsDisk(platform, path)))
      await moveFile(images, path, file);
  await writeSets(
    host,
    old,
    old.sets.map((each) => ({ ...each, takenAs: undefined })),
  );
}
