import { stoppedAfterMs } from '../../../../contract/cluster/heartbeats.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { minuteMs } from '../../../../util/units.ts';
import { firstOf } from '../../../../util/words.ts';
import { confirmedByHand } from '../../../adapters/linux/pacemaker/loss.ts';
import type { HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import { awayOnly } from '../../../cluster/quorum-disk/movedVms.ts';
import type { FoundRecord, RunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { type Fate, runsNothing } from '../../../cluster/survey/fates.ts';
import { heartbeatVerdictOf, heartbeatVerdictText } from '../../../cluster/survey/heartbeatVerdict.ts';
import type { FailoverWorld } from '../model/deps.ts';
import * as problems from '../model/problems.ts';

/*
 * This file decides when a failover may begin. Pacemaker mounts the quorum disk of a lost host here, but the
 * disk alone does not prove that the VMs of that host, its *home*, have stopped. So the owner's loop polls a
 * `HomeWatch`, which returns the homes whose VMs may start, and says what all other homes wait for.
 *
 * Normally a home is ready once it is confirmed to run nothing. A home that is up, but cannot get its disk,
 * is ready if it reports that some of its VMs do not run.
 */

/** A home whose quorum disk is mounted here, and whose VMs may be restarted now. */
export interface ReadyHome {
  disk: HomeDisk;
  loss: HostLoss;
  /** When its disk was first seen mounted here, in Unix milliseconds. */
  mountedAt: number;
  /** The uuids of the VMs that run on the home, or that someone shut down there. Set only if it is up. */
  settled?: ReadonlySet<string> | undefined;
}

/** What `HomeWatch` remembers about a home for as long as the home's disk is mounted here. */
interface Watched {
  /** When the home's disk was first seen mounted here, in Unix milliseconds. */
  mountedAt: number;
  /** The same moment in monotonic time. */
  seenAt: number;
  /** True once a failover has taken on a home that is down. Polls skip the home from then on. */
  isDone: boolean;
  /** The uuids of the VMs that should run on a home that is up, and did not at the last poll. */
  missingVms: readonly string[];
  /** The VMs of `missingVms` that a failover already handles. */
  handledVms: readonly string[];
  /** A sentence for the record, set once the home was found to be cut off, but alive. */
  wasAlive?: string;
}

/** The result of checking one home. */
type Judgement =
  /** The home's VMs may start. */
  | { kind: 'ready'; loss: HostLoss; settled?: ReadonlySet<string> }
  /** No VM may start, and `finding` says why. */
  | { kind: 'waiting'; finding: Finding }
  /** The home may be about to leave, or there is a pause. No VM may start, and nothing is reported. */
  | { kind: 'too-early' };

const waitWith = (finding: Finding): Judgement => ({ kind: 'waiting', finding });

/** A host that shuts down stays a member for some seconds, so a member is judged only after this time. */
const leavingMs = 30_000;
/** Servers with much memory test it for several minutes before they boot. */
const bootingMs = 10 * minuteMs;
/** A problem names at most this many of the home's VMs. */
const maxNamedVms = 10;

/** Watches the homes whose quorum disks are mounted here, and finds out whose VMs may be restarted. */
export class HomeWatch {
  readonly #world: FailoverWorld;
  readonly #watched = new Map<HomeDisk, Watched>();
  #problems: Finding[] = [];
  #waiting = 0;

  constructor(world: FailoverWorld) {
    this.#world = world;
  }

  /** What the VMs wait for, as of the last poll. */
  get problems(): readonly Finding[] {
    return this.#problems;
  }

  /** The number of homes whose disks are here and that are neither ready nor done, as of the last poll. */
  get waiting(): number {
    return this.#waiting;
  }

  /**
   * Call this once a failover has taken on a home, so that polls stop returning the home. A home that is up
   * is returned again if it fails, or if more of its VMs go down.
   */
  done({ disk, loss }: ReadyHome): void {
    const watched = this.#watched.get(disk);
    if (watched === undefined) return;
    if (loss.state === 'member') watched.handledVms = watched.missingVms;
    else watched.isDone = true;
  }

  /** Undoes `done`, so that the next poll checks the home again. */
  again({ disk }: ReadyHome): void {
    const watched = this.#watched.get(disk);
    if (watched === undefined) return;
    watched.isDone = false;
    watched.handledVms = [];
  }

  /**
   * Returns the homes whose VMs may start now. A home that cannot be checked does not make the poll reject:
   * the home is reported as a problem, and checked again at the next poll.
   */
  async poll(): Promise<ReadyHome[]> {
    const disks = await this.#world.awayDisks();
    for (const disk of this.#watched.keys()) if (!disks.includes(disk)) this.#watched.delete(disk);
    const results = await Promise.all(
      disks.map(async (disk) => {
        const watched = this.#watch(disk);
        if (watched.isDone) return undefined;
        return { disk, mountedAt: watched.mountedAt, judgement: await this.#judge(disk, watched) };
      }),
    );
    const judged = results.filter((result) => result !== undefined);
    const ready: ReadyHome[] = [];
    const findings: Finding[] = [];
    for (const { disk, mountedAt, judgement } of judged) {
      if (judgement.kind === 'ready')
        ready.push({ disk, loss: judgement.loss, mountedAt, settled: judgement.settled });
      else if (judgement.kind === 'waiting') findings.push(judgement.finding);
    }
    this.#problems = findings;
    this.#waiting = judged.length - ready.length;
    return ready;
  }

  /** Returns what is remembered about the home of this disk, and begins to watch the home if it is new. */
  #watch(disk: HomeDisk): Watched {
    const { clock } = this.#world;
    const watched = this.#watched.get(disk) ?? {
      mountedAt: clock.now(),
      seenAt: clock.elapsed(),
      isDone: false,
      missingVms: [],
      handledVms: [],
    };
    this.#watched.set(disk, watched);
    return watched;
  }

  /**
   * Checks one home by its run record and by its fate, which is all that the hosts know about the home. A run
   * record is `old` if the cluster knows of a newer one. No VM is started from an old record.
   */
  async #judge(disk: HomeDisk, watched: Watched): Promise<Judgement> {
    const { home } = disk;
    // Quorum disks move while the hosts stop Pacemaker one by one, which is no failure.
    if (await this.#world.isPaused()) return { kind: 'too-early' };
    let found: FoundRecord;
    try {
      found = await disk.runRecord();
    } catch (error) {
      return waitWith(problems.diskUnreadable(home, toErrorInfo(error).message));
    }
    const isOld = found.state === 'old';
    const record = found.state === 'good' ? found.value : undefined;

    const mayBeLeaving = this.#msSinceMount(watched) < leavingMs;
    let fate: Fate;
    try {
      // With `members`, the home is asked what it runs even if it is still a member.
      fate = await this.#world.fates.of(home, { record, members: !mayBeLeaving });
    } catch (error) {
      return waitWith({ ...problems.waitingForFencing(home), cause: toErrorInfo(error).message });
    }

    if (fate.loss.state === 'member') {
      if (mayBeLeaving) return { kind: 'too-early' };
      if (isOld) return waitWith(problems.waitingForDisk(home));
      return await judgeLivingHome(disk, watched, record, fate.answer);
    }

    const { policy } = await this.#world.policy();
    const obstacle =
      obstacleToFailover(home, fate, record, policy) ??
      lateAfterSiteStop(home, fate, this.#msSinceMount(watched));
    // A host that is late, and ran no VM, is no reason for an alarm.
    if (obstacle?.id === 'failover-waits-for-site' && record?.vms.length === 0) return { kind: 'too-early' };
    if (obstacle !== undefined) {
      this.#noteIfAlive(home, watched, obstacle);
      return waitWith(obstacle);
    }
    if (isOld) return waitWith(problems.waitingForDisk(home));
    // To ask a host that is off takes seconds, in which a stop of the site may have begun.
    if (await this.#world.isPaused()) return { kind: 'too-early' };
    const seen = heartbeatSentences(watched, fate);
    return { kind: 'ready', loss: { ...fate.loss, seen, outlivedFencing: watched.wasAlive !== undefined } };
  }

  /** Remembers for the record that the home was cut off but alive, if the obstacle says so. */
  #noteIfAlive(home: string, watched: Watched, obstacle: Finding): void {
    // The heartbeat of a host that has just died looks like that of a living host for some seconds.
    const isSure = this.#msSinceMount(watched) > 2 * stoppedAfterMs;
    if (isSure && obstacle.id === 'failover-host-alive')
      watched.wasAlive = `${home} was cut off from the network, but alive.`;
  }

  #msSinceMount({ seenAt }: Watched): number {
    return this.#world.clock.elapsed() - seenAt;
  }
}

/**
 * Checks a home that is up, but does not get its quorum disk. Such a home does not start its VMs, because it
 * needs the disk to know them. If the home's `answer` shows that a VM does not run there, and no one shut the
 * VM down, the VM is started like that of a host that is off: on the home or elsewhere.
 */
async function judgeLivingHome(
  disk: HomeDisk,
  watched: Watched,
  record: RunRecord | undefined,
  answer: Fate['answer'],
): Promise<Judgement> {
  // The list of defined VMs is missing if the home or its libvirt does not answer.
  if (answer?.defined === undefined) return waitWith(problems.homeIsSilent(disk.home));
  // A home that is rejoining may be about to get its disk.
  if (answer.rejoining === true) return waitWith(problems.waitingForRejoin(disk.home));
  const settled = new Set([...answer.running.map(({ uuid }) => uuid), ...(answer.shutDown ?? [])]);
  // If the list of moved VMs cannot be read, too many VMs count as missing. That starts none of them:
  // `readHome` reads the list again before any start, and rejects if it cannot.
  const moved = new Set(awayOnly(await disk.moved().catch(() => [])).map(({ uuid }) => uuid));
  const wanted = record?.vms.map(({ uuid }) => uuid) ?? [];
  watched.missingVms = wanted.filter((uuid) => !settled.has(uuid) && !moved.has(uuid));
  watched.handledVms = watched.handledVms.filter((uuid) => watched.missingVms.includes(uuid));
  const areAllHandled = watched.missingVms.length === watched.handledVms.length;
  if (areAllHandled) return waitWith(problems.homeIsAlive(disk.home));
  return {
    kind: 'ready',
    loss: { state: 'member', how: 'it is up, but does not get its quorum disk' },
    settled,
  };
}

/**
 * Returns what keeps the VMs of a home that is not a member from starting, or undefined if nothing does.
 * `record` is the run record on the home's disk, if that is usable.
 */
function obstacleToFailover(
  home: string,
  fate: Fate,
  record: RunRecord | undefined,
  policy: Policy,
): Finding | undefined {
  if (!runsNothing(fate)) return withVmNames(whyNotConfirmed(home, fate), record);
  const wasShutDown = fate.record?.shutdown !== undefined;
  return wasShutDown && policy.failover.hostShutdown === 'leave' ? problems.leftByPolicy(home) : undefined;
}

/**
 * After the whole site was off, its hosts boot at different speeds, and each should start its own VMs. So a
 * host that went down with the site is waited for, unless an admin has confirmed that it stays off.
 */
function lateAfterSiteStop(home: string, { record, loss }: Fate, waitedMs: number): Finding | undefined {
  const isAwaited = record?.shutdown?.withSite === true && loss.how !== confirmedByHand;
  return isAwaited && waitedMs < bootingMs ? problems.waitingForSite(home, bootingMs / minuteMs) : undefined;
}

/**
 * Says why the home is not confirmed to run nothing. `answer` is the home's own survey, if it still answers.
 */
function whyNotConfirmed(home: string, { loss, answer, heard = [] }: Fate): Finding {
  if (loss.state === 'unfenced') return problems.waitingForFencing(home);
  const heartbeat = heartbeatVerdictOf(heard);
  if (answer?.isPaused === true) return problems.leftInPause(home, answer.running.length);
  if (answer !== undefined) return problems.waitingForConfirmation(home, answer.running.length);
  if (heartbeat.kind === 'runs-vms') return problems.cutOffButAlive(home, heartbeat.by);
  if (heartbeat.kind !== 'none' && loss.state === 'fenced')
    return problems.fencingUnproved(home, heartbeat.by);
  return problems.waitingForConfirmation(home);
}

/**
 * Adds the names of the home's VMs to a finding. Nobody sees when these VMs stop, so the problem names them
 * for as long as it lasts.
 */
function withVmNames(finding: Finding, record: RunRecord | undefined): Finding {
  const names = record?.vms.map(({ name }) => name) ?? [];
  if (names.length === 0) return finding;
  return { ...finding, cause: `${finding.cause} This affects ${firstOf(names, maxNamedVms)}.` };
}

/** Returns the sentences that tell the admin, in the record, what the home's heartbeats showed. */
const heartbeatSentences = ({ wasAlive }: Watched, fate: Fate): string =>
  [wasAlive, heartbeatVerdictText(heartbeatVerdictOf(fate.heard ?? []))].filter(Boolean).join(' ');
