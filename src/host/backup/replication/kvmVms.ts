import { disksFromPoints } from '../../../contract/backups/pointPlace.ts';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { type ReplicaSettings, type ReplicaWish, shortestIntervalS } from '../../../contract/vm/replicas.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { minuteMs } from '../../../util/units.ts';
import { configOf } from '../../host.ts';
import { type VmRecord } from '../../ports/hypervisor.ts';
import { localDisksOf, overlayOf } from '../../replicas/localDisks.ts';
import { disksInUse } from '../../replicas/locks.ts';
import { mountPointsOf } from '../../replicas/mountPoints.ts';
import { type LocalDiskFile, type ReplicaSource, replicaSources } from '../../replicas/records.ts';
import { wishedPeers } from '../../replicas/status.ts';
import { kvmCopyId, standingOf } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { isCurrent } from '../../store/voters.ts';
import { isSharedPath } from '../../util/sharedPaths.ts';
import { DamagedImage } from '../sources/libvirt/imageDamage.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { hasFile } from '../targets/replica/replicaFiles.ts';
import { choosePeer, plannedHosts, viewOfPeers } from './choosePeer.ts';
import { kvmSource, offStamp } from './kvmSource.ts';
import { diskIsGone, type OwnDisks, olderDisk } from './ownDisks.ts';
import type { PassSource } from './pass.ts';
import { type Replicating } from './ports.ts';
import { UnstartedStates } from './unstartedStates.ts';
import { assignedIn, type ReplicatedVms, type Sighted, VmSender } from './vmSender.ts';

const askPeersEveryMs = 10 * minuteMs;

/** The replicated VMs of this host. */
export class KvmVms implements ReplicatedVms {
  readonly #platform: Replicating;
  readonly #ownDisks: OwnDisks;
  readonly #unstarted: UnstartedStates;
  /**
   * The damage that a pass has found in an image, by the UUID of its VM. An entry holds until the files of
   * that VM are written again.
   */
  readonly #damaged = new Map<string, { writes: string; fault: ErrorInfo }>();
  /** When `#judgePeers` last asked the other hosts, by `clock.elapsed`. */
  #askedAt: number;
  /** The assignment of VMs to peers that `#judgePeers` has judged last, as text. */
  #judged = '';

  constructor(platform: Replicating, ownDisks: OwnDisks) {
    this.#ownDisks = ownDisks;
    this.#platform = platform;
    this.#unstarted = new UnstartedStates(platform);
    this.#askedAt = platform.host.clock.elapsed();
  }

  reach(peer: string): Promise<ReplicaPeer> {
    return this.#platform.replication.reach(peer);
  }

  async sight({ vms: wishes }: ReplicaSettings, senders: ReadonlyMap<string, VmSender>): Promise<Sighted[]> {
    if (Object.keys(wishes).length === 0) return [];
    const platform = this.#platform;
    const { host, images, replication } = platform;
    const [copies, { nodeName, sharedFolders = [], dispatch }, mounts] = await Promise.all([
      knownCopies(host),
      configOf(host),
      host.machine.mounts(),
    ]);
    const own = (await host.hypervisor.vms()).filter(
      (vm) =>
        vm.uuid in wishes &&
        vm.persistent &&
        standingOf(copies.get(vm.uuid), kvmCopyId(vm.spec.copyMark)) === 'current',
    );
    if (own.length === 0) return [];
    // Judging the peers takes a survey of all hosts, and is of no use without a third host to choose.
    if (Object.keys(dispatch?.hosts ?? {}).length > 2)
      this.#judgePeers(senders).catch((error: unknown) =>
        host.log.info({ error }, 'cannot judge the hosts that keep replicas'),
      );
    // A peer that is no longer a host of this cluster is unfit too. `dispatch` lists the hosts.
    for (const sender of senders.values())
      sender.isPeerUnfit ||= dispatch?.hosts[sender.status.peer ?? nodeName] === undefined;
    const marks = await replication.writeMarks(own);
    const wished = await wishedPeers(host);
    // A host that is current knows whether its VMs have failed over.
    const isHostCurrent = await isCurrent(host);
    const sight = async (vm: VmRecord, wish: ReplicaWish): Promise<Sighted> => {
      const { disks, obstacle } = localDisksOf(vm.spec, (path) =>
        isSharedPath(path, { mounts, sharedFolders }),
      );
      // `run` changes with each start of the VM, and `writes` with each write. A VM that is off has no `run`,
      // and its files stand in for `writes`. If they cannot be read, `writes` is empty, and `lostDisk`
      // reports why.
      const { run, writes = await offStamp(images, disks).catch(() => '') } = marks.get(vm.name) ?? {};
      const generation = copies.get(vm.uuid)?.current?.id;
      if (this.#damaged.get(vm.uuid)?.writes !== writes) this.#damaged.delete(vm.uuid);
      const diskFault =
        writes === ''
          ? await lostDisk(platform, disks, nodeName)
          : (this.#damaged.get(vm.uuid)?.fault ?? (await olderDisk(platform, vm)));
      // A `storage` fault stops the passes: what failing storage returns may be no state of the guest. A
      // `not-found` fault from `OwnDisks` does not, since a deleted file is still whole while QEMU has it
      // open.
      const failed = this.#ownDisks.faultOf(disks);
      return {
        disks,
        diskFault,
        vm,
        wish,
        run,
        generation,
        obstacle:
          obstacle ??
          whyNotNow(vm, run) ??
          diskFault ??
          (failed?.kind === 'storage' ? failed : undefined) ??
          (await this.#unstarted.obstacleOf(vm, copies.get(vm.uuid))),
        mark: [generation, vm.definitionHash, run, writes].join(),
        wanted: [wished.get(vm.uuid), wish.peer].find(
          (name) => name !== undefined && name !== nodeName && dispatch?.hosts[name] !== undefined,
        ),
        restMs: 0,
        // This is set only for a VM that is off, and may run from its replica without this host knowing.
        uncheckedS: isHostCurrent || run !== undefined ? undefined : await unwrittenS(platform, disks),
        choosePeer: (links, among) => choosePeer(platform, links, { vm, disks }, among),
        source: async (to) =>
          this.#notingDamage(await kvmSource(platform, { vm, disks, run }, to), vm.uuid, writes),
        record: (peer) => record(platform, vm, disks, peer),
        endTracking: (checkpoint) => replication.endTracking(vm, checkpoint),
      };
    };
    return await Promise.all(own.map((vm) => sight(vm, wishes[vm.uuid] as ReplicaWish)));
  }

  /** Returns the same source, except that a damaged image that its snapshot finds is noted in `#damaged`. */
  #notingDamage(source: PassSource, uuid: string, writes: string): PassSource {
    const freeze: PassSource['freeze'] = (base) =>
      source.freeze(base).catch((error: unknown) => {
        if (error instanceof DamagedImage) this.#damaged.set(uuid, { writes, fault: error.info });
        throw error;
      });
    return { ...source, freeze };
  }

  /** Sets `isPeerUnfit` for each VM that its peer could not run. No round waits for this. */
  async #judgePeers(senders: ReadonlyMap<string, VmSender>): Promise<void> {
    const { host } = this.#platform;
    const assigned = assignedIn(senders);
    const isNew = [...assigned].join() !== this.#judged;
    if (host.clock.elapsed() - this.#askedAt < (isNew ? minuteMs : askPeersEveryMs)) return;
    this.#askedAt = host.clock.elapsed();
    this.#judged = [...assigned].join();
    const view = await viewOfPeers(host);
    const planned = plannedHosts(view, assigned);
    for (const [uuid, sender] of senders) {
      const peer = view.surveys.find((each) => each.host === sender.status.peer);
      sender.isPeerUnfit =
        peer !== undefined &&
        (planned.get(uuid) === null ||
          peer.trials?.find((trial) => trial.uuid === uuid)?.failure !== undefined);
    }
  }
}

/**
 * Returns a fault for the first disk that is missing or cannot be reached. The fault keeps the replica from
 * being deleted: `mustHaveOwnDisks` knows it as `diskFault`, or by its kind and host.
 */
async function lostDisk(
  { images }: Replicating,
  disks: readonly LocalDiskFile[],
  self: string,
): Promise<ErrorInfo | undefined> {
  for (const { path } of disks) {
    const found = await hasFile(images, path).catch(toErrorInfo);
    if (found !== true)
      return { ...diskIsGone(self, path), cause: found === false ? undefined : found.message };
  }
  return undefined;
}

/**
 * Returns the seconds since the disks were last written. One round is added, so that the figure holds until
 * the next round.
 */
async function unwrittenS(
  { host, replication }: Replicating,
  disks: readonly LocalDiskFile[],
): Promise<number> {
  // A disk whose time cannot be read can only make the figure larger.
  const times = await Promise.all(disks.map(({ path }) => replication.writtenAt(path).catch(() => 0)));
  return Math.ceil(Math.abs(host.clock.now() - Math.max(0, ...times)) / 1000) + shortestIntervalS;
}

/** Returns why the VM's present state allows no pass. */
function whyNotNow(
  { spec, state, pause: paused, unreadable }: VmRecord,
  run: string | undefined,
): ErrorInfo | undefined {
  if (unreadable !== undefined) return { kind: 'storage', message: unreadable };
  if (disksFromPoints(spec.disks).length > 0)
    return { kind: 'busy', message: 'It still runs from its restore point.' };
  // Only a VM that runs has a `run`. If that contradicts `state`, the VM has changed between the two
  // readings.
  const isChanging = paused?.reason === 'busy' || isOff(state) !== (run === undefined);
  return isChanging ? { kind: 'busy', message: 'It is being started, stopped or saved.' } : undefined;
}

/**
 * Records the VM's copy, disks and peer in `replicaSources`. This happens before any replica exists, so that
 * this host knows its old copy after a failover. Rejects during a move.
 */
async function record(
  { host, replication }: Replicating,
  { uuid, name, spec, state }: VmRecord,
  disks: LocalDiskFile[],
  peer: string | undefined,
): Promise<void> {
  const before = await replicaSources.read(host, uuid);
  if (before?.move !== undefined || disks.some(({ path }) => path.endsWith(overlayOf(''))))
    throw disksInUse(name);
  // These times later reveal a disk that has been set back to an older state.
  const writtenAt: Record<string, number> = {};
  for (const { path } of disks) {
    const recorded = before?.writtenAt?.[path] ?? 0;
    // The file may have been deleted while QEMU has it open.
    const found = await replication.writtenAt(path).catch(() => recorded);
    // While the VM runs, the recorded time may lag by up to a minute. So most passes need neither sync the
    // file nor rewrite the record.
    const isRecent = found >= recorded && found - recorded < minuteMs && !isOff(state);
    writtenAt[path] = isRecent ? recorded : found;
    if (writtenAt[path] !== recorded) await replication.keepTimeOf(path);
  }
  const copyId = kvmCopyId(spec.copyMark);
  const now: ReplicaSource = { format: 1, uuid, name, copyId, disks, peer, writtenAt };
  if (isSameJson({ ...before, mountPoints: undefined }, now)) return;
  // The recorded files are deleted a week after a failover, so they must really be the VM's disks.
  if (!isSameJson(before?.disks, disks)) await replication.mustWriteTo(uuid, disks);
  await replicaSources.write(host, { ...now, mountPoints: await mountPointsOf(host, disks) });
}
