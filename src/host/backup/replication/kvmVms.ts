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
import { type ObservedVm } from './observedVm.ts';
import { diskIsGone, type OwnDisks, olderDisk } from './ownDisks.ts';
import type { PassSource } from './pass.ts';
import { type Replicating, type WriteMark } from './ports.ts';
import { ShrinkingDisks } from './shrinkingDisks.ts';
import { UnstartedStates } from './unstartedStates.ts';
import { assignedIn, type ReplicatedVms, VmSender } from './vmSender.ts';

/** How often the peers are judged while no VM gets another peer. */
const judgePeersEveryMs = 10 * minuteMs;

/** What a round reads once, and uses for all VMs. */
interface RoundFacts {
  self: string;
  /** The record of copies, as this host knows it. */
  copies: Awaited<ReturnType<typeof knownCopies>>;
  /** The write marks of the running VMs, by VM name. */
  writeMarks: ReadonlyMap<string, WriteMark>;
  /** The peers that moves have asked for, by the UUID of the VM. */
  peersForMoves: ReadonlyMap<string, string | undefined>;
  /** True if this host is current, and so knows whether its VMs have failed over. */
  isHostCurrent: boolean;
  isClusterHost: (name: string) => boolean;
  isShared: (path: string) => boolean;
}

/**
 * The KVM side of the sender (`sender.ts`). In each round, `observe` finds the replicated VMs of this host,
 * and says for each whether it has changed, what prevents a pass, and how a pass is made.
 */
export class KvmVms implements ReplicatedVms {
  readonly #platform: Replicating;
  readonly #ownDisks: OwnDisks;
  readonly #unstarted: UnstartedStates;
  readonly #shrinking: ShrinkingDisks;
  /**
   * The damage that a pass has found in an image, by the UUID of its VM. An entry holds until the files of
   * that VM are written again.
   */
  readonly #damaged = new Map<string, { writes: string | undefined; fault: ErrorInfo }>();
  /** When `#judgePeers` last asked the other hosts, by `clock.elapsed`. */
  #judgedAt: number;
  /** The assignment of VMs to peers that `#judgePeers` has judged last, as text. */
  #judgedAssignment = '';

  constructor(platform: Replicating, ownDisks: OwnDisks) {
    this.#ownDisks = ownDisks;
    this.#platform = platform;
    this.#unstarted = new UnstartedStates(platform);
    this.#shrinking = new ShrinkingDisks(platform);
    this.#judgedAt = platform.host.clock.elapsed();
  }

  reach(peer: string): Promise<ReplicaPeer> {
    return this.#platform.replication.reach(peer);
  }

  async observe(
    { vms: wishes }: ReplicaSettings,
    senders: ReadonlyMap<string, VmSender>,
  ): Promise<ObservedVm[]> {
    if (Object.keys(wishes).length === 0) return [];
    const { host, replication } = this.#platform;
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
    const isClusterHost = (name: string): boolean => dispatch?.hosts[name] !== undefined;
    // A peer that has been removed from the cluster is unfit too.
    for (const sender of senders.values())
      sender.isPeerUnfit ||= !isClusterHost(sender.status.peer ?? nodeName);
    const facts: RoundFacts = {
      self: nodeName,
      copies,
      writeMarks: await replication.writeMarks(own),
      peersForMoves: await wishedPeers(host),
      isHostCurrent: await isCurrent(host),
      isClusterHost,
      isShared: (path) => isSharedPath(path, { mounts, sharedFolders }),
    };
    return await Promise.all(own.map((vm) => this.#observeVm(vm, wishes[vm.uuid] as ReplicaWish, facts)));
  }

  async #observeVm(vm: VmRecord, wish: ReplicaWish, facts: RoundFacts): Promise<ObservedVm> {
    const platform = this.#platform;
    const { images, replication } = platform;
    const { self, copies } = facts;
    const { disks, obstacle: unsupportedDisk } = localDisksOf(vm.spec, facts.isShared);
    const writeMark = facts.writeMarks.get(vm.name);
    // `run` changes with each start of the VM, and is undefined while the VM is off.
    const run = writeMark?.run;
    // `writes` changes with each write. For a VM that is off, it is a stamp of the files. It is undefined if
    // those cannot be read, and `lostDisk` then reports why.
    const writes = writeMark?.writes ?? (await offStamp(images, disks).catch(() => undefined));
    const generation = copies.get(vm.uuid)?.current?.id;
    if (this.#damaged.get(vm.uuid)?.writes !== writes) this.#damaged.delete(vm.uuid);
    const cutFault = await this.#shrinking.faultOf(vm, disks, run);
    const diskFault =
      writes === undefined
        ? await lostDisk(platform, disks, self)
        : (cutFault ?? this.#damaged.get(vm.uuid)?.fault ?? (await olderDisk(platform, vm)));
    // Failing storage stops the passes, because what it returns may be no state of the guest. A file that
    // `OwnDisks` finds deleted does not stop them, since it is still whole while QEMU has it open.
    const ownDisksFault = this.#ownDisks.faultOf(disks);
    const storageFault = ownDisksFault?.kind === 'storage' ? ownDisksFault : undefined;
    const obstacle =
      unsupportedDisk ??
      whyNotNow(vm, run) ??
      diskFault ??
      storageFault ??
      (await this.#unstarted.obstacleOf(vm, copies.get(vm.uuid)));
    // The peer that a move asks for comes before the peer that an admin has chosen.
    const wantedPeer = [facts.peersForMoves.get(vm.uuid), wish.peer].find(
      (name) => name !== undefined && name !== self && facts.isClusterHost(name),
    );
    const mayHaveFailedOver = !facts.isHostCurrent && run === undefined;
    return {
      disks,
      diskFault,
      vm,
      wish,
      run,
      generation,
      obstacle,
      changeMark: [generation, vm.definitionHash, run, writes].join(),
      wantedPeer,
      restMs: 0,
      uncheckedS: mayHaveFailedOver ? await unwrittenS(platform, disks) : undefined,
      choosePeer: (links, among) => choosePeer(platform, links, { vm, disks }, among),
      source: async (to) =>
        this.#notingDamage(await kvmSource(platform, { vm, disks, run }, to), vm.uuid, writes),
      record: (peer) => recordSource(platform, vm, disks, peer),
      endTracking: (checkpoint) => replication.endTracking(vm, checkpoint),
    };
  }

  /** Wraps the source, so that `#damaged` gets an entry if the snapshot finds a damaged image. */
  #notingDamage(source: PassSource, uuid: string, writes: string | undefined): PassSource {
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
    const hasAssignmentChanged = [...assigned].join() !== this.#judgedAssignment;
    if (host.clock.elapsed() - this.#judgedAt < (hasAssignmentChanged ? minuteMs : judgePeersEveryMs)) return;
    this.#judgedAt = host.clock.elapsed();
    this.#judgedAssignment = [...assigned].join();
    const view = await viewOfPeers(host);
    const planned = plannedHosts(view, assigned);
    for (const [uuid, sender] of senders) {
      const peer = view.surveys.find((each) => each.host === sender.status.peer);
      const wouldStartNowhere = planned.get(uuid) === null;
      const hasFailedTrial = peer?.trials?.find((trial) => trial.uuid === uuid)?.failure !== undefined;
      // A peer that is missing from the survey is not judged.
      sender.isPeerUnfit = peer !== undefined && (wouldStartNowhere || hasFailedTrial);
    }
  }
}

/**
 * Returns a fault for the first disk that is missing or cannot be reached. The fault keeps the replica from
 * being deleted, because the replica may be all that is left of the VM.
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
  // `run` is undefined exactly while the VM is off. If `state` says otherwise, the VM was started or stopped
  // between the two readings.
  const isChanging = paused?.reason === 'busy' || isOff(state) !== (run === undefined);
  return isChanging ? { kind: 'busy', message: 'It is being started, stopped or saved.' } : undefined;
}

/**
 * Records the VM's copy, disks and peer in `replicaSources`. This happens before any replica exists, so that
 * this host knows its old copy after a failover. Rejects during a move.
 */
async function recordSource(
  { host, replication }: Replicating,
  { uuid, name, spec, state }: VmRecord,
  disks: LocalDiskFile[],
  peer: string | undefined,
): Promise<void> {
  const before = await replicaSources.read(host, uuid);
  const overlaySuffix = overlayOf('');
  if (before?.move !== undefined || disks.some(({ path }) => path.endsWith(overlaySuffix)))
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
  const cutShort = before?.copyId === copyId ? before.cutShort : undefined;
  const updated: ReplicaSource = { format: 1, uuid, name, copyId, disks, peer, writtenAt, cutShort };
  if (isSameJson({ ...before, mountPoints: undefined }, updated)) return;
  // The recorded files are deleted a week after a failover, so they must really be the VM's disks.
  if (!isSameJson(before?.disks, disks)) await replication.mustWriteTo(uuid, disks);
  await replicaSources.write(host, { ...updated, mountPoints: await mountPointsOf(host, disks) });
}
