import { posix } from 'node:path';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { dayMs } from '../../../util/units.ts';
import { kvmCopyId, type NamedVm, standingOf } from '../../copies/entry.ts';
import { locateCopies } from '../../copies/locate.ts';
import { readEntry } from '../../copies/majority.ts';
import { removeOutdated } from '../../copies/removeOutdated.ts';
import { noteEvent } from '../../history/note.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { localDisksOf } from '../../replicas/localDisks.ts';
import { goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { momentNow } from '../../replicas/loss.ts';
import {
  type Held,
  heldReplicas,
  type LocalDiskFile,
  type OldDisks,
  oldDisks,
  replicaSources,
} from '../../replicas/records.ts';
import { isReplicated } from '../../replicas/settings.ts';
import { stamped } from '../targets/replica/proof.ts';
import {
  deleteReplica,
  hasFile,
  hasRoomForSeed,
  imageAt,
  imagePathOf,
  makeFolderFor,
  moveFile,
  newReplica,
  removeFile,
} from '../targets/replica/replicaFiles.ts';
import { localStore } from '../targets/replica/store.ts';
import { type Replicating } from './ports.ts';

/* What a failover leaves on the host that failed. Only those disks have the writes that it lost. */

const keptMs = 7 * dayMs;
/** The clocks of two hosts. */
const skewMs = 5000;

/** Undefines the old copy, and frees its paths. Until the new one is safe, and if the old one has run on, an admin may want it. The caller holds `disksLock`. */
export async function retireCopy({ host, images, replication }: Replicating, uuid: string): Promise<void> {
  const source = await replicaSources.read(host, uuid);
  if (source === undefined || source.move !== undefined) return;
  const entry = await readEntry(host, source);
  if (entry === undefined || standingOf(entry, source.copyId) !== 'outdated') return;
  const former = entry.former.find(({ id }) => id === source.copyId);
  const vms = await host.hypervisor.vms();
  const vm = vms.find((each) => each.uuid === uuid && kvmCopyId(each.spec.copyMark) === source.copyId);
  const used = vms
    .filter((each) => each !== vm)
    .flatMap(({ spec }) => [
      ...localDisksOf(spec, () => false).disks.map(({ path }) => path),
      ...spec.disks.flatMap(({ below = [] }) => below),
    ]);
  if (former?.replicated !== true || source.disks.some(({ path }) => used.includes(path)))
    return await replicaSources.remove(host, uuid);
  if (vm !== undefined) {
    const times = await Promise.all(
      source.disks.map(({ path }) => replication.writtenAt(path).catch(() => 0)),
    );
    if (!isOff(vm.state) || entry.order?.next !== undefined || Math.max(...times) > former.until + skewMs)
      return;
    if (
      !(await locateCopies(host, uuid, { hurried: true })).copies.some(
        ({ id }) => id === entry.current?.copy.id,
      )
    )
      return;
    if (!(await removeOutdated(host, source, source.copyId))) return;
  }
  // In the same folder, so that a relative name of its base image still holds.
  const stamp = new Date(former.until).toISOString().slice(0, 19).replace(/[-:]/g, '');
  const disks = source.disks.map((disk) => ({ ...disk, file: `${disk.path}.before-failover-${stamp}` }));
  await goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    const earlier = ((await oldDisks.read(host, uuid))?.sets ?? [])
      .filter((set) => !isSameJson(set.disks, disks))
      .map((set) => ({ ...set, isSeed: false }));
    await oldDisks.write(host, {
      format: 1,
      uuid,
      name: source.name,
      sets: [...earlier, { disks, until: host.clock.now() + keptMs, isSeed: true }],
    });
    for (const { path, file } of disks) if (await hasFile(images, path)) await moveFile(images, path, file);
    await replicaSources.remove(host, uuid);
  });
  await noteEvent(host, {
    kind: 'backups-changed',
    severity: 'info',
    host: await nodeNameOf(host),
    text: `The disks that ${source.name} had before its failover are kept for a week.`,
    details: disks.map(({ file }) => file),
  });
}

/** Makes a replica that is not ready from images on this host. Can be repeated if `bring` can. The caller holds `replicaLock`. */
export async function adoptImages<Disk extends LocalDiskFile>(
  platform: Replicating,
  vm: NamedVm,
  disks: readonly Disk[],
  bring: (disk: Disk, to: string) => Promise<void>,
): Promise<Held> {
  const { host, images } = platform;
  const before = await heldReplicas.read(host, vm.uuid);
  const isBegun = before?.generation === '';
  if (before !== undefined && !isBegun) await deleteReplica(platform, before);
  const held = await heldReplicas.write(host, {
    ...(isBegun ? before : newReplica(vm, await momentNow(host))),
    disks: disks.map(({ target, path }) => ({ target, path, size: 0 })),
  });
  const sized: Held['disks'] = [];
  for (const disk of disks) {
    const file = imagePathOf(held, disk);
    await makeFolderFor(images, file);
    await bring(disk, file);
    const image = await images.open(imageAt(images, file), 'r');
    sized.push({ target: disk.target, path: disk.path, size: image.size });
    await image.close();
  }
  return await heldReplicas.write(host, await stamped(localStore(platform), { ...held, disks: sized }));
}

/** Seeds a replica from old disks, and deletes those whose time is over. The caller holds `replicaLock`. */
export async function tendOldDisks(platform: Replicating, uuid: string, signal: AbortSignal): Promise<void> {
  const { host, images, replication } = platform;
  const old = await oldDisks.read(host, uuid);
  if (old === undefined) return;
  const isLeaving = (await replicaSources.read(host, uuid)) !== undefined;
  const sets: OldDisks['sets'] = [];
  for (const set of old.sets) {
    const isOver =
      host.clock.now() > set.until &&
      !(await Promise.all(set.disks.map(({ file }) => isInUse(host, file)))).includes(true);
    if (set.isSeed && (await isReplicated(host, uuid))) {
      if (isLeaving || !(isOver || (await hasRoomForSeed(platform, set)))) return;
      // An admin may have deleted one, to make room.
      const areThere = await Promise.all(set.disks.map(({ file }) => hasFile(images, file)));
      await adoptImages(
        platform,
        old,
        set.disks.filter((_, index) => areThere[index]),
        async ({ file }, to) => {
          await removeFile(images, to);
          await (isOver
            ? replication.strip(file).then(() => moveFile(images, file, to))
            : replication.copyImage(file, to, signal));
        },
      ).catch((error: unknown) => {
        signal.throwIfAborted();
        host.log.warn({ error, vm: old.name }, 'cannot seed a replica from the old disks; all of it is sent');
      });
    }
    if (!isOver) sets.push({ ...set, isSeed: false });
    else for (const { file } of set.disks) await removeFile(images, file);
  }
  await (sets.length === 0 ? oldDisks.remove(host, uuid) : oldDisks.write(host, { ...old, sets }));
}

/** An admin may have attached it to get the lost writes. */
const isInUse = async ({ hypervisor }: Host, file: string): Promise<boolean> =>
  (await hypervisor.vms()).some(({ spec }) =>
    JSON.stringify(spec.disks).includes(JSON.stringify(posix.basename(file)).slice(1, -1)),
  );
