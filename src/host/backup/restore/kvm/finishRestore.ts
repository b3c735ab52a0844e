import { join } from 'node:path';
import type { BackupWorkResult, WorkProgress } from '../../../../contract/backups/backupWork.ts';
import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import { disksFromPoints, pointOfFile } from '../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { resumeOnKvm } from '../../../copies/gate.ts';
import { clusterHosts, type Host } from '../../../host.ts';
import type { VmRecord } from '../../../ports/hypervisor.ts';
import { openRepository, type Storage } from '../../targets/openRepository.ts';
import { signingKeys } from '../../targets/repository/key.ts';
import type { PointPlace } from '../../targets/repository/points/manifest.ts';
import { pointsOf } from '../../targets/repository/points/points.ts';
import type { Repository } from '../../targets/repository/repository.ts';
import { verify } from '../../targets/repository/verify.ts';
import { isForeignDisk } from './served/diskName.ts';
import { whyUnsecured } from './unsecured.ts';

/** The guest reads from the same storage. */
const { limit } = backupDefaults;
/** QEMU connects to its host again in the background, so the first attempt may come too early. */
const resumeTries = 5;
const resumeMs = 2000;
const savedMs = 30_000;

interface Options {
  signal: AbortSignal;
  onProgress: (progress: WorkProgress) => void;
  /** True for a VM that no quorum disk ever gets, such as that of the self-test. */
  isThrowaway?: boolean;
}

/**
 * Copies the disks of a VM that was started directly from restore points. Then verifies those points that are
 * in folders, from which it may have read damaged data. Resolves with the
 * problems found, and notes them in the definition of the VM. Can be repeated if cut short at any moment. `vm`:
 * its UUID or name.
 */
export async function finishRestore(
  storage: Storage,
  { repository: place, vm: wanted }: { repository: string; vm: string },
  { signal, onProgress, isThrowaway = false }: Options,
): Promise<BackupWorkResult<'finish-restore'>> {
  const { host } = storage;
  const record = (await host.hypervisor.vms()).find(({ uuid, name }) => uuid === wanted || name === wanted);
  if (record === undefined)
    throw new MinimeError({ kind: 'not-found', message: `There is no VM ${wanted} on this host.` });
  const { uuid: vm } = record;
  const used = await pointsUsedBy(storage, record, place);
  const part = 1 / (used.length + 1);
  await resumeAfterError(host, vm, signal);
  try {
    const onShare = (share: number): void => onProgress({ share: share * part, read: 0 });
    await host.hypervisor.pull(vm, { signal, limit, onProgress: onShare });
  } catch (error) {
    // What ended the copy may have paused the VM as well. The next attempt may be minutes away.
    await resumeAfterError(host, vm, signal).catch(() => undefined);
    throw error;
  }
  if (used.length > 0 && !isThrowaway) await mustBeSaved(host, record);
  const problems: string[] = [];
  for (const [index, { place: from, at, isForeign }] of used.entries()) {
    const repository = await openRepository(storage, from);
    // Of all other points, a VM gets no damaged data: see `serveVm.ts`.
    if (repository.address === undefined && !isForeign) {
      const points = await pointsOf(repository, at.uuid, await signingKeys(host));
      const verdicts = await verify(host.clock, points, (name) => name === at.name, {
        signal,
        onProgress: ({ share, read }) => onProgress({ share: (index + 1 + share) * part, read }),
      });
      problems.push(...verdicts.flatMap((verdict) => verdict.problems));
    }
    // Before the use of the point ends: if this is cut short, the next call verifies it again.
    const [damage] = problems;
    if (damage !== undefined) await host.hypervisor.noteDamage(vm, damage);
    // During the verification, the VM may have been rolled back to the same point.
    if (!(await readsFrom(host, vm, at))) await repository.endUse(at, vm);
  }
  return { points: used.length, problems };
}

/** The definition on the quorum disk names the restore point until it is saved again, and a failover starts from that. */
async function mustBeSaved(host: Host, { uuid, name }: VmRecord): Promise<void> {
  const cause = await whyUnsecured(host, uuid, savedMs);
  if (cause !== undefined)
    throw new MinimeError({
      kind: 'busy',
      message: `The disks of ${name} are copied, but a failover would still need its restore point.`,
      cause,
      remedy: 'The restore point is kept until the new definition is saved. That is tried again by itself.',
    });
}

async function readsFrom({ hypervisor }: Host, vm: string, at: PointPlace): Promise<boolean> {
  const record = (await hypervisor.vms()).find(({ uuid }) => uuid === vm);
  const points = disksFromPoints(record?.spec.disks ?? []).map(({ from }) => from);
  return points.some((from) => from.vm === at.uuid && from.point === at.name);
}

interface UsedPoint {
  /** Place of its repository. */
  place: string;
  at: PointPlace;
  /** True if the VM is known to get it as a point of another cluster. */
  isForeign: boolean;
}

/** The points that a VM reads from now, and those it read from when an earlier call was cut short. */
async function pointsUsedBy(
  storage: Storage,
  { uuid, name, spec }: VmRecord,
  place: string,
): Promise<UsedPoint[]> {
  const used = new Map<string, UsedPoint>();
  // The same repository may have been named in two ways.
  const add = ({ id }: Repository, point: UsedPoint): void =>
    void used.set(`${id}/${point.at.uuid}/${point.at.name}`, point);
  const cluster = await clusterHosts(storage.host);
  const repository = await openRepository(storage, place);
  for (const { user, point } of await repository.uses()) {
    const from = pointOfFile(join(point, 'any'));
    if (user.uuid === uuid && from !== undefined)
      add(repository, { place, at: { uuid: from.vm, name: from.point }, isForeign: false });
  }
  const others = spec.disks.flatMap(({ below = [] }) => below).filter((image) => !isForeignDisk(image));
  for (const { from } of disksFromPoints(spec.disks)) {
    const at = { uuid: from.vm, name: from.point };
    const other = await openRepository(storage, from.repository);
    await other.noteUse(at, { uuid, name, cluster });
    add(other, {
      place: from.repository,
      at,
      isForeign: !others.some((image) => pointOfFile(image)?.point === at.name),
    });
  }
  return [...used.values()];
}

/**
 * Resumes a VM that was paused because it could not read a disk: its host may have stopped serving it for a
 * moment.
 */
async function resumeAfterError(host: Host, vm: string, signal: AbortSignal): Promise<void> {
  const { hypervisor, clock } = host;
  for (let tries = 0; tries < resumeTries; tries++) {
    const record = (await hypervisor.vms()).find(({ uuid }) => uuid === vm);
    if (record?.pause?.reason !== 'io-error') return;
    await resumeOnKvm(host, vm);
    await clock.sleep(resumeMs, signal);
  }
}
