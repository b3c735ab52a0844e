import { randomBytes } from 'node:crypto';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { dayMs } from '../../../util/units.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { locateCopies } from '../../copies/locate.ts';
import { removeOutdated } from '../../copies/removeOutdated.ts';
import { saveDefinition } from '../../copies/saveDefinition.ts';
import { nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { signedDefinition } from '../../replicas/definition.ts';
import { localDisksOf, nothingIsShared } from '../../replicas/localDisks.ts';
import { goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { momentNow } from '../../replicas/loss.ts';
import { mountPointsOf, mustBeMounted } from '../../replicas/mountPoints.ts';
import {
  type Held,
  heldReplicas,
  type LocalDiskFile,
  type OldState,
  oldDisks,
  replicaSources,
} from '../../replicas/records.ts';
import { kvmCopyId, type NamedVm, standingOf } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { isMissing } from '../../util/filesIfThere.ts';
import { stamped } from '../targets/replica/proof.ts';
import {
  deleteReplica,
  hasFileOnItsDisk,
  imageAt,
  imagePathOf,
  makeFolderFor,
  moveFile,
  newReplica,
} from '../targets/replica/replicaFiles.ts';
import { localStore } from '../targets/replica/store.ts';
import { type Replicating } from './ports.ts';

/*
 * Turns the disks of a copy into old disks, by recording and renaming them. `retireCopy` does that with the
 * copy that a failover leaves on the failed host, because only its disks have the writes that the failover
 * has lost. `setOwnDisksAside` does it when another state is to start on the same host. `oldDisks.ts` looks
 * after the disks from then on.
 */

/** Old disks are kept at least this long, unless an admin deletes them. */
const keptMs = 7 * dayMs;
/** How far the clocks of two hosts may differ. */
const skewMs = 5000;

/**
 * Undefines the outdated copy on this host, and frees the paths of its disks by setting them aside. The copy
 * stays as it is until the new copy is found on a host, and also if it has run on since the failover: an
 * admin may then want it. The caller holds `disksLock`.
 */
export async function retireCopy(platform: Replicating, uuid: string): Promise<void> {
  const { host } = platform;
  // `source` is this host's record of the copy that it has replicated. A move settles its own disks.
  const source = await replicaSources.read(host, uuid);
  if (source === undefined || source.move !== undefined) return;
  const entry = await readEntry(host, source);
  if (entry === undefined || standingOf(entry, source.copyId) !== 'outdated') return;
  // `former.until` is when this copy stopped being the VM.
  const former = entry.former.find(({ id }) => id === source.copyId);
  const vms = await host.hypervisor.vms();
  const vm = vms.find((each) => each.uuid === uuid && kvmCopyId(each.spec.copyMark) === source.copyId);
  const usedByOthers = filesOf(vms.filter((each) => each !== vm));
  // If no replica or old disks have replaced this copy, or another VM uses its files, the files are left
  // alone, and only their record is dropped.
  if (former?.replicated !== true || source.disks.some(({ path }) => usedByOthers.includes(path)))
    return await replicaSources.remove(host, uuid);
  // `retiring` is set if an earlier call has saved what these disks need to start, and was then interrupted.
  let state = source.retiring;
  if (vm !== undefined) {
    if (!(await mayRetireNow(platform, vm, source.disks, entry, former))) return;
    state = await stateOf(platform, vm, source.disks);
    await replicaSources.write(host, { ...source, retiring: state });
    if (!(await removeOutdated(host, source, source.copyId))) return;
  }
  const files = await goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    const moved = await setAside(platform, source, { state, outdatedAt: former.until, isSeed: true });
    await replicaSources.remove(host, uuid);
    return moved;
  });
  const bases = vm?.spec.disks.flatMap(({ below = [] }) => below) ?? [];
  if (files.length > 0)
    await noteEvent(host, {
      kind: 'backups-changed',
      severity: 'info',
      host: await nodeNameOf(host),
      text: `The disks that ${source.name} had before its failover are kept for a week.`,
      details: [...files, ...bases.map((path) => `They build on ${path}, which stays until you delete it.`)],
    });
}

/** True if the outdated copy `vm` may lose its definition now. `former` is that copy's part of `entry`. */
async function mayRetireNow(
  platform: Replicating,
  vm: VmRecord,
  disks: readonly LocalDiskFile[],
  entry: CopyEntry,
  former: CopyEntry['former'][number],
): Promise<boolean> {
  const times = await Promise.all(disks.map(({ path }) => lastWriteTo(platform, path)));
  const hasWrittenSinceFailover = Math.max(...times) > former.until + skewMs;
  const isOrderUndecided = entry.order?.next !== undefined;
  if (!isOff(vm.state) || isOrderUndecided || hasWrittenSinceFailover) return false;
  const { copies } = await locateCopies(platform.host, vm.uuid, { hurried: true });
  const isNewCopyFound = copies.some(({ id }) => id === entry.current?.copy.id);
  return isNewCopyFound;
}

/** Returns the paths of the disks of these VMs, and of the base images below the disks. */
const filesOf = (vms: readonly VmRecord[]): string[] =>
  vms.flatMap(({ spec }) => [
    ...localDisksOf(spec, nothingIsShared).disks.map(({ path }) => path),
    ...spec.disks.flatMap(({ below = [] }) => below),
  ]);

/**
 * Returns when a disk was last written, or 0 if it is gone for good. Rejects if its storage fails or is not
 * mounted, because the disk may then return with writes from after the failover.
 */
async function lastWriteTo({ host, replication }: Replicating, path: string): Promise<number> {
  try {
    return await replication.writtenAt(path);
  } catch (error) {
    if (!isMissing(error)) throw error;
    await mustBeMounted(host, path);
    return 0;
  }
}

/**
 * Sets the VM's present disks aside as old disks, before another state on this host takes their paths. The
 * caller holds `replicaLock`.
 */
export async function setOwnDisksAside(platform: Replicating, uuid: string): Promise<void> {
  const { host } = platform;
  const vm = (await host.hypervisor.vms(uuid)).find((each) => each.uuid === uuid);
  if (vm === undefined) return;
  const { disks } = localDisksOf(vm.spec, nothingIsShared);
  await saveDefinition(host, vm);
  const state = await stateOf(platform, vm, disks);
  await setAside(platform, { ...vm, disks }, { state, outdatedAt: host.clock.now(), isSeed: false });
}

/** Returns what is needed to start these disks again once they are old disks. */
async function stateOf(
  { host, replication }: Replicating,
  vm: VmRecord,
  disks: readonly LocalDiskFile[],
): Promise<OldState> {
  const content = await host.hypervisor.content(vm.uuid);
  const recordedTimes = (await replicaSources.read(host, vm.uuid))?.writtenAt;
  const times = await Promise.all(
    // If a disk's time cannot be read, the time that a recent pass has recorded stands in.
    disks.map(({ path }) => replication.writtenAt(path).catch(() => recordedTimes?.[path] ?? 0)),
  );
  return {
    id: randomBytes(4).toString('hex'),
    definition: await signedDefinition(host, vm, content),
    at: Math.max(0, ...times),
    hasSnapshots: content.snapshots?.some(({ kind }) => kind === 'snapshot') === true,
  };
}

/**
 * Records the disks as old disks, and then renames them. If this is interrupted at any point, it can be
 * repeated. Returns the new names, or none if all of the disks are gone.
 */
async function setAside(
  platform: Replicating,
  { uuid, name, disks: own }: NamedVm & { disks: readonly LocalDiskFile[] },
  { outdatedAt, ...set }: { state: OldState | undefined; outdatedAt: number; isSeed: boolean },
): Promise<string[]> {
  const { host, images } = platform;
  // The files stay in the same folder, so that a relative name of a base image still holds.
  const timeInName = new Date(outdatedAt).toISOString().slice(0, 19).replace(/[-:]/g, '');
  const disks = own.map((disk) => ({ ...disk, file: `${disk.path}.before-failover-${timeInName}` }));
  const toMove = [];
  for (const disk of disks) if (await hasFileOnItsDisk(platform, disk.path)) toMove.push(disk);
  if (toMove.length === 0) return [];
  // Each failover leaves one set of old disks. The earlier sets may no longer seed a replica.
  const earlier = ((await oldDisks.read(host, uuid))?.sets ?? [])
    .filter((each) => !isSameJson(each.disks, disks))
    .map((each) => ({ ...each, isSeed: false }));
  const sets = [...earlier, { ...set, disks, until: host.clock.now() + keptMs }];
  const mountPoints = await mountPointsOf(
    host,
    sets.flatMap((each) => each.disks),
  );
  await oldDisks.write(host, { format: 1, uuid, name, sets, mountPoints });
  for (const { path, file } of toMove) await moveFile(images, path, file);
  return disks.map(({ file }) => file);
}

/**
 * Makes a replica, which is not ready yet, from images on this host: old disks, or the disks that a move has
 * left. `bringImage` copies or moves one image to its place. An interrupted call can be repeated if
 * `bringImage` can. The caller holds `replicaLock`.
 */
export async function adoptImages<Disk extends LocalDiskFile>(
  platform: Replicating,
  vm: NamedVm,
  disks: readonly Disk[],
  bringImage: (disk: Disk, to: string) => Promise<void>,
): Promise<Held> {
  const { host, images } = platform;
  const before = await heldReplicas.read(host, vm.uuid);
  // A replica without a generation comes from an earlier call, and is continued. Any other is deleted.
  const isBegun = before?.generation === '';
  if (before !== undefined && !isBegun) await deleteReplica(platform, before);
  const held = await heldReplicas.write(host, {
    ...(isBegun ? before : newReplica(vm, await momentNow(host))),
    // The sizes stay 0 until all images are in place, so that nothing checks or uses them before.
    disks: disks.map(({ target, path }) => ({ target, path, size: 0 })),
  });
  const sized: Held['disks'] = [];
  for (const disk of disks) {
    const file = imagePathOf(held, disk);
    await makeFolderFor(images, file);
    await bringImage(disk, file);
    const image = await images.open(imageAt(images, file), 'r');
    sized.push({ target: disk.target, path: disk.path, size: image.size });
    await image.close();
  }
  return await heldReplicas.write(host, await stamped(localStore(platform), { ...held, disks: sized }));
}
