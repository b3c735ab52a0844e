import { posix } from 'node:path';
import type { BackupWorkParams } from '../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { locateCopies } from '../../copies/locate.ts';
import type { Host } from '../../host.ts';
import { replicaInUse } from '../../replicas/locks.ts';
import { mustBeWritable } from '../../replicas/mountPoints.ts';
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

/** Replaces the sets in a VM's record of old disks, and removes the record if no set is left. */
const writeSets = (host: Host, old: OldDisks, sets: OldSet[]): Promise<unknown> =>
  sets.length === 0 ? oldDisks.remove(host, old.uuid) : oldDisks.write(host, { ...old, sets });

/** Seeds a replica from a VM's old disks, and deletes the sets that have expired. The upkeep calls this. */
export async function tendOldDisks(platform: Replicating, uuid: string, signal: AbortSignal): Promise<void> {
  const { host, images } = platform;
  await settleOldDisks(platform, uuid);
  const old = await oldDisks.read(host, uuid);
  if (old === undefined) return;
  // While this host still records the VM as one of its own, its disks may be only partly set aside.
  const isLeaving = (await replicaSources.read(host, uuid)) !== undefined;
  const hasReplica = (await heldReplicas.read(host, uuid))?.isReady === true;
  const keptSets: OldSet[] = [];
  for (const set of old.sets) {
    const verdict = await judgeSet(platform, uuid, set, { isLeaving, hasReplica });
    switch (verdict.kind) {
      case 'seed-must-wait':
        // The record stays as it is, so that the next call tries again.
        return;
      case 'keep':
        if (verdict.seedFrom !== undefined)
          await seedReplica(platform, old, verdict.seedFrom, 'copy', signal);
        keptSets.push({ ...set, isSeed: false, keptBecause: verdict.keptBecause });
        break;
      case 'delete':
        if (verdict.seedFrom !== undefined)
          await seedReplica(platform, old, verdict.seedFrom, 'move', signal);
        for (const { file } of set.disks) await removeFile(images, file);
        break;
      case 'files-are-gone':
        // Nothing is left to delete, and the set leaves the record.
        break;
    }
  }
  await writeSets(host, old, keptSets);
}

/**
 * What becomes of one set. If `seedFrom` is set, those disks seed a replica first. `keptBecause` is set if
 * the set stays although it has expired.
 */
type SetVerdict =
  | { kind: 'files-are-gone' }
  | { kind: 'seed-must-wait' }
  | { kind: 'keep'; seedFrom: OldSet['disks'] | undefined; keptBecause: string | undefined }
  | { kind: 'delete'; seedFrom: OldSet['disks'] | undefined };

/** Decides what becomes of one set of old disks. The caller carries that out. */
async function judgeSet(
  platform: Replicating,
  uuid: string,
  set: OldSet,
  { isLeaving, hasReplica }: { isLeaving: boolean; hasReplica: boolean },
): Promise<SetVerdict> {
  const { host } = platform;
  const hasExpired = host.clock.now() > set.until;
  const keptBecause = hasExpired ? await whyKept(host, uuid, set) : undefined;
  const mayBeDeleted = hasExpired && keptBecause === undefined;

  // A file may be missing: an admin may have deleted it to make room, or a failed disk was replaced after the
  // set was recorded and before its files were renamed.
  const areThere = await Promise.all(set.disks.map(({ file }) => hasFileOnItsDisk(platform, file)));
  const presentDisks = set.disks.filter((_, index) => areThere[index]);
  if (presentDisks.length === 0 && !isLeaving) return { kind: 'files-are-gone' };

  // `isSeed` is true while a replica is yet to be made from this set.
  const needsSeed = set.isSeed && !hasReplica && (await isReplicated(host, uuid));
  if (needsSeed) {
    if (isLeaving) return { kind: 'seed-must-wait' };
    // Disks that must stay are copied into the seed, which takes room. Other disks are moved there.
    const lacksRoom = !mayBeDeleted && !(await hasRoomForSeed(platform, set));
    if (lacksRoom) return { kind: 'seed-must-wait' };
  }
  const seedFrom = needsSeed ? presentDisks : undefined;
  return mayBeDeleted ? { kind: 'delete', seedFrom } : { kind: 'keep', seedFrom, keptBecause };
}

/**
 * Makes a seed from old disks. They are copied if they must stay, and moved otherwise. A failure is only
 * logged, because passes can also fill an empty replica. Rejects if `signal` is aborted.
 */
async function seedReplica(
  platform: Replicating,
  old: OldDisks,
  disks: OldSet['disks'],
  method: 'move' | 'copy',
  signal: AbortSignal,
): Promise<void> {
  const { host, images, replication } = platform;
  await adoptImages(platform, old, disks, async ({ file }, to) => {
    await removeFile(images, to);
    if (method === 'copy') return await replication.copyImage(file, to, signal);
    await replication.flatten(file);
    await moveFile(images, file, to);
  }).catch((error: unknown) => {
    signal.throwIfAborted();
    host.log.warn({ error, vm: old.name }, 'cannot seed a replica from the old disks; all of it is sent');
  });
}

/**
 * Says why expired disks must stay, in words that follow "because". Returns undefined if they may be deleted.
 */
async function whyKept(host: Host, uuid: string, set: OldSet): Promise<string | undefined> {
  if (await areInUse(host, set)) return 'a VM has them attached';
  const hasAdminRequestedDeletion = set.until === 0;
  if (hasAdminRequestedDeletion) return undefined;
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
  const currentId = (await knownCopies(host)).get(uuid)?.current?.copy.id;
  return (await locateCopies(host, uuid)).copies.some((copy) => copy.id === currentId);
}

/** True if a VM on this host has one of these files attached, as an admin may do to get the lost writes. */
async function areInUse({ hypervisor }: Host, { disks }: OldSet): Promise<boolean> {
  // The name of each file is searched for in the JSON of all disks, so that any path or base image matches.
  const attached = JSON.stringify((await hypervisor.vms()).map(({ spec }) => spec.disks));
  return disks.some(({ file }) => attached.includes(JSON.stringify(posix.basename(file)).slice(1, -1)));
}

/**
 * Returns the set of old disks with this `id`, and rejects if it could not be placed. It does not look at the
 * paths that the disks would get, because the VM's present disks may still be there.
 */
export async function checkOldDisks(
  platform: Replicating,
  uuid: string,
  id: string,
): Promise<{ old: OldDisks; set: OldSet }> {
  const { host } = platform;
  const old = await oldDisks.read(host, uuid);
  const set = old?.sets.find(({ state }) => state?.id === id);
  if (old === undefined || set === undefined) throw replicaInUse();
  if (await areInUse(host, set))
    throw new MinimeError({
      kind: 'conflict',
      message: `A VM has the old disks of ${old.name} attached.`,
      remedy: 'Detach them first.',
    });
  for (const { file } of set.disks) {
    if (!(await hasFileOnItsDisk(platform, file)))
      throw new MinimeError({
        kind: 'not-found',
        message: `The old disk ${file} is gone.`,
        remedy: 'Choose another state.',
      });
    await mustBeWritable(host, file);
  }
  return { old, set };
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
  const { old, set } = await checkOldDisks(platform, uuid, id);
  for (const { path } of set.disks) await mustBeFreePath(platform, path);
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
    // The disks are the VM's own again, so this host replicates them.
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
    // A host accepts no passes for a VM of its own. So a replica that is not ready, such as a seed,
    // cannot be completed while the VM is here. A replica that is ready is a state of the VM, and stays.
    const held = await heldReplicas.read(host, uuid);
    if (held?.isReady === false) await deleteReplica(platform, held);
    // The taken set leaves the record. The other sets stay, but no replica here needs them as its seed.
    await writeSets(
      host,
      old,
      old.sets.filter((each) => each !== set).map((each) => ({ ...each, isSeed: false })),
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
