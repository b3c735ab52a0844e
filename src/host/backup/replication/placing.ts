import { type BackupWorkParams } from '../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { pathOf } from '../../adapters/linux/libvirt/definitions/disk.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { mustBeTheVm, resumeOnKvm } from '../../copies/gate.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { openDefinition } from '../../replicas/definition.ts';
import { overlayOf } from '../../replicas/localDisks.ts';
import { replicaInUse } from '../../replicas/locks.ts';
import { mustBeWritable } from '../../replicas/mountPoints.ts';
import { type Held, heldReplicas, replicaSources } from '../../replicas/records.ts';
import { headsOf, kvmCopyId, type NamedVm, standingOf } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { withOnlyItsState } from '../targets/replica/fitReplica.ts';
import { mustBeProved } from '../targets/replica/proof.ts';
import {
  hasFile,
  hasFileOnItsDisk,
  imagePathOf,
  logPathOf,
  moveFile,
  mustBeFreePath,
  removeFile,
} from '../targets/replica/replicaFiles.ts';
import { localStore } from '../targets/replica/store.ts';
import { type Replicating } from './ports.ts';

/*
 * Turns a replica on this host into the VM's disks, for a failover or a move. An order first has
 * `placeReplica` move the images, and then makes them the VM in the record of copies. `settleReplica`
 * finishes the work if the order has succeeded, and undoes it otherwise. The caller holds `replicaLock`.
 */

/**
 * Rejects if `placeReplica` would refuse this replica for a start. It does not look at the paths that the
 * images would get, because the VM's present disks may still be there.
 */
export async function checkReplica(platform: Replicating, uuid: string): Promise<void> {
  const { host } = platform;
  const found = await heldReplicas.read(host, uuid);
  if (found?.isReady !== true || found.taken !== undefined) throw replicaInUse();
  const held = await mustBeProved(localStore(platform), found);
  for (const { path } of held.disks) await mustBeWritable(host, path);
  await mustHaveMedia(platform, (await openDefinition(host, uuid, held.definition)).content.xml);
}

/**
 * Gives the images of a replica the paths of the VM's disks. In a move, each image also gets an empty
 * overlay. The replica's record is marked as `taken` before any file moves, so that `settleReplica` can
 * complete or undo this from any point. `translatedXml` is the definition of a VM that comes from ESXi.
 */
export async function placeReplica(
  platform: Replicating,
  { vm: uuid, mark, isMove, resumes }: BackupWorkParams<'place-replica'>,
  translatedXml?: string,
): Promise<void> {
  const { host, images, replication } = platform;
  const found = await heldReplicas.read(host, uuid);
  if (found?.isReady !== true || found.taken !== undefined) throw replicaInUse();
  for (const { path } of found.disks) await mustBeWritable(host, path);
  const store = localStore(platform);
  // The images must be as the last pass has left them. The log is applied, and a next state is dropped.
  const held = await withOnlyItsState(store, await mustBeProved(store, found));
  const xml = translatedXml ?? (await openDefinition(host, uuid, held.definition)).content.xml;
  for (const { path } of held.disks) await mustBeFreePath(platform, path);
  if (!isMove) await mustHaveMedia(platform, xml);
  await heldReplicas.write(host, { ...held, taken: { mark, isMove, resumes, isPlaced: false } });
  for (const disk of held.disks) {
    await moveFile(images, imagePathOf(held, disk), disk.path);
    // This lets the VM's QEMU, which is not root, use the file.
    await images.forVms?.handOver(xml, disk.path);
    if (isMove) await replication.addImageOverlay(disk.path);
  }
  // The host that the VM leaves asks whether the images are in place (`replica.placed`).
  if (isMove) await heldReplicas.write(host, { ...held, taken: { mark, isMove, resumes, isPlaced: true } });
}

/**
 * Rejects unless this host has the media and other files that the definition needs. Taking the replica gives
 * up the VM's last writes, which would be in vain if the VM then could not start.
 */
async function mustHaveMedia({ host, images, replication }: Replicating, xml: string): Promise<void> {
  const self = await nodeNameOf(host);
  const lacking = (what: string): MinimeError =>
    new MinimeError({
      kind: 'conflict',
      message: `${self} lacks ${what}, without which the VM cannot start.`,
      cause: 'Put it there; an empty file does for a CD that the guest does not need.',
    });
  const { disks, files } = parseDomain(xml);
  const paths = files.map(({ path }) => path);
  for (const { device, optional, source } of disks) {
    // The replica brings the disks, and the VM can start without an optional medium.
    if (device === 'disk' || optional || source === undefined) continue;
    const found = await replication.findVolume(source);
    if (found.kind === 'volume') throw lacking(`${found.volume} in pool ${found.pool}`);
    // A medium on the network has no path to check.
    const path = pathOf(found);
    if (path !== undefined) paths.push(path);
  }
  for (const path of paths.filter(Boolean)) if (!(await hasFile(images, path))) throw lacking(path);
}

/**
 * Completes or undoes `placeReplica`, however far it and its order have come. Afterwards either the VM has
 * the images, or they are a replica again.
 */
export async function settleReplica(platform: Replicating, uuid: string): Promise<void> {
  const { host } = platform;
  const held = await heldReplicas.read(host, uuid);
  if (held?.taken === undefined) return;
  const { taken } = held;
  const vm = (await host.hypervisor.vms()).find(
    (each) => each.uuid === uuid && (each.spec.copyMark === taken.mark || each.incoming === true),
  );
  // An `incoming` VM is still arriving by migration, so it is too early to settle.
  if (vm?.incoming === true) throw replicaInUse();
  if (await hasBecomeTheVm(host, held, taken.mark, vm)) await completePlacing(platform, held, taken, vm);
  else await undoPlacing(platform, held, taken, vm);
}

type Taken = NonNullable<Held['taken']>;

/** Leaves the images to the VM, and removes the replica's record. `vm` is the new copy, if it is defined. */
async function completePlacing(
  { host, images, replication }: Replicating,
  held: Held,
  { mark, isMove, resumes }: Taken,
  vm: VmRecord | undefined,
): Promise<void> {
  const { uuid, name, disks } = held;
  if (resumes === true && vm?.state === 'paused') await resumeOnKvm(host, uuid);
  if (isMove) await replication.commitOverlays(uuid, disks);
  // A VM from KVM stays replicated, now from this host. After a move, its old host is its peer.
  if (held.vmware === undefined)
    await replicaSources.write(host, {
      format: 1,
      uuid,
      name,
      copyId: kvmCopyId(mark),
      mountPoints: held.mountPoints,
      disks: disks.map(({ target, path }) => ({ target, path })),
      peer: isMove ? held.from : undefined,
    });
  await removeFile(images, logPathOf(held));
  await heldReplicas.remove(host, uuid);
}

/** Makes the images a replica again. `vm` is the copy that has not become the VM, if it is defined. */
async function undoPlacing(
  { host, images }: Replicating,
  held: Held,
  { isMove }: Taken,
  vm: VmRecord | undefined,
): Promise<void> {
  await undoDefinition(host, vm);
  for (const disk of held.disks) {
    if (isMove) await removeFile(images, overlayOf(disk.path));
    const pathInReplica = imagePathOf(held, disk);
    if (await hasFile(images, pathInReplica)) continue;
    if (await hasFileOnItsDisk({ host, images }, disk.path)) await moveFile(images, disk.path, pathInReplica);
  }
  // If the copy was defined, something may have written to the images, unless overlays took the writes.
  const mayBeWritten = vm !== undefined && !isMove;
  // The next check normally notices a write by the stamps of the images (see `proof.ts`). It cannot if the
  // record has no stamps, or if `mustApply` makes it take any write for Minime's own.
  const wouldMissWrite = held.stamps === undefined || held.log.mustApply;
  const mustBeCompared = mayBeWritten && wouldMissWrite;
  const released = { ...held, taken: undefined };
  await heldReplicas.write(
    host,
    mustBeCompared ? { ...released, isReady: false, base: undefined } : released,
  );
}

/**
 * True if the record of copies names the copy with this `mark` as the VM, now or earlier. If its order was
 * interrupted before the decision, and the copy is `defined` on this host, this first decides the order in
 * favour of that copy.
 */
export async function hasBecomeTheVm(
  host: Host,
  vm: NamedVm,
  mark: string,
  defined: VmRecord | undefined,
): Promise<boolean> {
  const copy = { id: kvmCopyId(mark), host: await nodeNameOf(host) };
  let entry = await readEntry(host, vm);
  // A copy is `pending` while its order has not decided.
  if (defined !== undefined && standingOf(entry, copy.id) === 'pending')
    entry = await mustBeTheVm(host, vm, copy, 'started');
  if (entry === undefined) return false;
  const presentCopies = headsOf(entry).map((head) => head.copy);
  return [...presentCopies, ...entry.former].some(({ id }) => id === copy.id);
}

/** Removes the definition of a copy that has not become the VM. */
export async function undoDefinition({ hypervisor }: Host, vm: VmRecord | undefined): Promise<void> {
  if (vm === undefined) return;
  // Minime has not let this copy run. If it runs, an admin has started it, and must decide what becomes of
  // it.
  if (vm.state === 'running') throw replicaInUse();
  await hypervisor.destroy(vm.uuid);
  await hypervisor.undefine(vm.uuid);
}

/**
 * Returns the peer that has the replica of a VM of this host. A VM that has just arrived by a move runs
 * before `settleReplica` records its peer, so its old host is returned then. Any other peer would have to be
 * sent all of its disks.
 */
export async function recordedPeer(host: Host, uuid: string): Promise<string | undefined> {
  const held = await heldReplicas.read(host, uuid);
  return held?.taken?.isMove === true ? held.from : (await replicaSources.read(host, uuid))?.peer;
}
