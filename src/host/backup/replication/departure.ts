import { type BackupWorkParams } from '../../../contract/backups/backupWork.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { shortestIntervalS } from '../../../contract/vm/replicas.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { mustBeTheVm } from '../../copies/gate.ts';
import { nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { localDisksOf, nothingIsShared } from '../../replicas/localDisks.ts';
import { goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { momentNow } from '../../replicas/loss.ts';
import { type Held, heldReplicas, type ReplicaSource, replicaSources } from '../../replicas/records.ts';
import { kvmCopyId, standingOf } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { hasFile, imagePathOf, moveFile, mustReachDiskOf } from '../targets/replica/replicaFiles.ts';
import { kvmSource, replicaXml, trackingId } from './kvmSource.ts';
import { adoptImages } from './oldCopies.ts';
import { diskIsGone } from './ownDisks.ts';
import { makePass } from './pass.ts';
import { PeerLinks } from './peerLinks.ts';
import { type Replicating } from './ports.ts';

/*
 * The old host's part of moving a running VM to its replica; `placing.ts` has the new host's part.
 * `sendUnderOverlays` runs before the migration, and `settleDeparture` after it, also if it has failed. In
 * between, the field `move` of the VM's record in `replicaSources` says how far the move has come. The caller
 * holds `disksLock`.
 */

/** The wait before the second try to flatten a disk. */
const flattenAgainMs = 5000;

/**
 * Puts overlays on the disks of a VM, and sends the peer all that lies below them, so that a migration need
 * copy only the overlays. Resolves with the ID of the last pass.
 */
export async function sendUnderOverlays(
  platform: Replicating,
  { vm: uuid, peer: to }: BackupWorkParams<'cover-disks'>,
  signal: AbortSignal,
): Promise<string> {
  const { host, images, replication } = platform;
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  const source = await replicaSources.read(host, uuid);
  // The VM's record must show no earlier move, and must name the disks that the VM has now.
  if (
    vm === undefined ||
    source === undefined ||
    source.move !== undefined ||
    !isSameJson(localDisksOf(vm.spec, nothingIsShared).disks, source.disks)
  )
    throw replicaInUse();
  const { disks } = source;
  // The files are checked here, because the sender looks for missing files only now and then.
  for (const { path } of disks)
    if (!(await hasFile(images, path))) throw new MinimeError(diskIsGone(await nodeNameOf(host), path));
  const links = new PeerLinks(host.clock, (name) => replication.reach(name));
  const runningVm = { vm, disks, run: (await replication.writeMarks([vm])).get(vm.name)?.run };
  const request = {
    signal,
    peer: links.to(to),
    intervalS: shortestIntervalS,
    beforeSending: async () => undefined,
  };
  try {
    // A pass before the overlays shows most failures early, while backups still have their tracking, which
    // `addOverlays` removes.
    const firstPass = await makePass(host, await kvmSource(platform, runningVm, to), request);
    if (firstPass.base.isBehind) throw replicaInUse();
    const move = {
      to,
      moment: await momentNow(host),
      xml: replicaXml((await host.hypervisor.content(uuid)).xml, vm, disks, images.vmFormat),
    };
    await replicaSources.write(host, { ...source, move });
    await replication.addOverlays(uuid, disks, trackingId(await nodeNameOf(host), to));
    const { pass, base } = await makePass(
      host,
      await kvmSource(platform, { ...runningVm, xmlBeforeOverlays: move.xml }, to),
      request,
    );
    if (base.isBehind) throw replicaInUse();
    await replicaSources.write(host, { ...source, move: { ...move, base } });
    return pass;
  } finally {
    links.close();
  }
}

/**
 * Completes or undoes a move, however far it has come, as the record of copies says. If the VM has stayed, it
 * has its plain disks again. If it has left, those disks become its replica.
 */
export async function settleDeparture(platform: Replicating, uuid: string): Promise<void> {
  const { host, replication } = platform;
  const source = await replicaSources.read(host, uuid);
  if (source?.move === undefined) return;
  const { move, disks } = source;
  const entry = await readEntry(host, source);
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (entry?.order?.next !== undefined) {
    // The order has not decided between the two copies. If the VM is off or gone here, it may have arrived on
    // the new host, and the first start decides. If it still runs here, `mustBeTheVm` decides an
    // interrupted order in favour of this copy.
    if (vm === undefined || isOff(vm.state)) return;
    await mustBeTheVm(host, source, { id: source.copyId, host: await nodeNameOf(host) }, 'moved');
  }
  // The move has a mark once the new host has placed its replica. The mark is the ID of the new generation.
  const { mark: generation } = move;
  // The VM has left only if the new host had placed its replica, and the record of copies says that another
  // copy has overwritten this one.
  const hasLeft =
    generation !== undefined &&
    standingOf(entry, source.copyId) === 'outdated' &&
    entry?.former.find(({ id }) => id === source.copyId)?.overwritten === true;
  // A file on storage that is not mounted must not be mistaken for one that is gone.
  for (const { path } of disks) await mustReachDiskOf(platform, path);
  await replication.commitOverlays(uuid, disks);
  // If this was held up, as by a dead disk, a restore may have defined another copy here by now.
  const present = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  const isLeftover = present !== undefined && kvmCopyId(present.spec.copyMark) === source.copyId;
  const areInUse = present !== undefined && (isLeftover ? !isOff(present.state) : usesAny(present, disks));
  if (!hasLeft || areInUse) {
    await replicaSources.write(host, { ...source, move: undefined });
    return;
  }
  if (isLeftover) await host.hypervisor.undefine(uuid);
  await goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    await turnDisksIntoReplica(platform, source, move, generation);
    await replicaSources.remove(host, uuid);
  });
}

const usesAny = ({ spec }: VmRecord, disks: ReplicaSource['disks']): boolean =>
  spec.disks.some(({ source }) => source?.kind === 'file' && disks.some(({ path }) => path === source.path));

/** Makes the disks that a VM has left behind its replica, whose passes will come from the VM's new host. */
async function turnDisksIntoReplica(
  platform: Replicating,
  source: ReplicaSource,
  { to: newHost, moment, base, definition }: NonNullable<ReplicaSource['move']>,
  generation: string,
): Promise<void> {
  const { host, images } = platform;
  const before = await heldReplicas.read(host, source.uuid);
  // An earlier try has made the replica, and was cut off just before its end.
  if (before?.generation === generation) return;
  if (!(await tryToFlatten(platform, source, before))) return;
  const held = await adoptImages(platform, source, source.disks, (disk, to) =>
    moveFile(images, disk.path, to),
  );
  await heldReplicas.write(host, {
    ...held,
    from: newHost,
    generation,
    moment,
    base,
    definition,
    // The definition is recorded only after the migration, and the replica cannot start without one.
    isReady: definition !== undefined,
  });
}

/**
 * Flattens the disks that are to become the replica, so that they have no base image, snapshot or bitmap.
 * Returns false if that fails, as when a linked clone lacks the room to take in its base image. The files
 * then stay, so the new host reports them and looks for another peer, instead of waiting for ever.
 */
async function tryToFlatten(
  { host, images, replication }: Replicating,
  { name, disks }: ReplicaSource,
  held: Held | undefined,
): Promise<boolean> {
  for (const disk of disks) {
    const { path } = disk;
    // An earlier try has moved this disk into the replica that it had begun, which has no generation yet.
    if (held?.generation === '' && (await hasFile(images, imagePathOf(held, disk)))) continue;
    const isThere = await hasFile(images, path);
    try {
      if (!isThere) throw new MinimeError({ kind: 'storage', message: `${path} is gone.` });
      // The QEMU that has just left may still hold the lock of the image.
      await replication.flatten(path).catch(async () => {
        await host.clock.sleep(flattenAgainMs);
        await replication.flatten(path);
      });
    } catch (error) {
      const { message, cause = '' } = toErrorInfo(error);
      await noteEvent(host, {
        kind: 'backups-changed',
        severity: 'warning',
        host: await nodeNameOf(host),
        text: `The disks that ${name} had before its move cannot become its replica. Delete them once it has another replica, or a backup.`,
        details: [`${message} ${cause}`.trim(), ...disks.map((each) => each.path)],
      });
      return false;
    }
  }
  return true;
}
