import { setMaxListeners } from 'node:events';
import type { LimitFunction } from 'p-limit';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { type ReplicaSettings, shortestIntervalS } from '../../../contract/vm/replicas.ts';
import { hourMs, minuteMs } from '../../../util/units.ts';
import { disksInUse, disksLock, givingWay } from '../../replicas/locks.ts';
import { placedOn } from '../../replicas/placedError.ts';
import { type SendingStatus } from '../../replicas/status.ts';
import { type NamedVm } from '../../store/register/entry.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { type Assigned } from './choosePeer.ts';
import { type ObservedVm } from './observedVm.ts';
import { makePass, type PassResult } from './pass.ts';
import { PeerLinks } from './peerLinks.ts';
import { type Replicating } from './ports.ts';

/*
 * Decides for one VM when a pass is due and which peer gets it, and makes that pass. The sender (`sender.ts`)
 * works in rounds of a few seconds. In each round, `KvmVms` or `EsxiVms` describes each replicated VM as an
 * `ObservedVm`, and the VM's `VmSender` gets that description in `beginPassIfDue`.
 */

/**
 * Another peer is chosen after passes have failed for this long. A peer that only reboots is back sooner, and
 * keeps its replicas.
 */
const replacedAfterMs = 10 * minuteMs;
/** A VM without a replica that could start is unprotected, so it waits less long for its peer. */
const replacedWithoutReplicaAfterMs = 2 * minuteMs;
/** A running VM gets a real pass at least this often, because its write counters miss TRIM. */
const passAtLeastMs = hourMs;

/** What the senders of all VMs of one platform share. */
export interface SenderParts {
  platform: Replicating;
  links: PeerLinks;
  /**
   * Each lane is a queue that limits how much runs at a time. Long comparisons have a lane of their own,
   * so that no other replica ages while it waits for them. Peers are chosen for one VM at a time.
   */
  lanes: Record<'short' | 'long' | 'choosing', LimitFunction>;
  signal: AbortSignal;
  /** Resolves when the host's rate limit allows so many bytes to be sent. */
  pace: (bytes: number, signal: AbortSignal) => Promise<void>;
  assigned: () => Assigned;
  /** Publishes the status of all VMs. */
  onChange: () => void;
}

/** The replicated VMs of one platform, KVM or ESXi. */
export interface ReplicatedVms {
  reach(peer: string): Promise<ReplicaPeer>;
  /** Returns the VMs as they are now. `senders` has the sender of each VM known so far, by UUID. */
  observe(settings: ReplicaSettings, senders: ReadonlyMap<string, VmSender>): Promise<ObservedVm[]>;
}

/** Returns the peer of each VM. If another peer is getting a new replica, that one counts. */
export const assignedIn = (senders: ReadonlyMap<string, VmSender>): Assigned =>
  new Map([...senders].map(([uuid, { peers }]) => [uuid, peers.at(-1)]));

interface LastPass extends PassResult {
  /** When the pass began, by `clock.elapsed`. */
  beganAt: number;
  /**
   * The VM's `changeMark` at that pass. Undefined if another real pass is needed even though the VM has not
   * changed: a comparison is in progress, a later pass has not succeeded, or a renewal has failed.
   */
  changeMark: string | undefined;
}

/** What a round does for a VM. A renewal tells the peer that the VM has not changed since its last pass. */
type Due = { kind: 'nothing' | 'pass' } | { kind: 'renewal'; lastPassId: string };

/**
 * Keeps the replica of one VM up to date. While another peer gets a new replica, the old replica still gets
 * passes too.
 */
export class VmSender {
  /**
   * The status that is published. The replica on `status.peer` has all writes before `status.at`, which is
   * undefined while no replica could start.
   */
  readonly status: SendingStatus;
  /** The passes that are in progress, if any. */
  working: Promise<void> | undefined;
  /** The VM as a round last found it. Rounds leave this as it is while passes are in progress. */
  observed: ObservedVm | undefined;
  /**
   * `KvmVms` or `EsxiVms` sets this if the peer could not run the VM. The next pass looks for a better peer,
   * and clears it.
   */
  isPeerUnfit = false;
  readonly #parts: SenderParts;
  /** The last pass to each peer, by the peer's name. */
  readonly #lastPasses = new Map<string, LastPass>();
  /** The peer that is getting a new replica. It becomes `status.peer` once that replica is complete. */
  #nextPeer: string | undefined;
  /** Since when passes have kept failing, by `clock.elapsed`. Undefined while they succeed. */
  #failingSince: number | undefined;
  /** When a pass or a renewal last brought the replica up to date, by `clock.elapsed`. */
  #renewedAt = Number.NEGATIVE_INFINITY;
  /** No pass begins before this time of `clock.elapsed`, unless the VM's `run` changes. */
  #restUntil = 0;

  constructor(parts: SenderParts, status: SendingStatus) {
    this.#parts = parts;
    this.status = status;
  }

  /** The hosts that get passes: the present peer, and then the peer that is getting a new replica. */
  get peers(): string[] {
    return [this.status.peer, this.#nextPeer].filter((name) => name !== undefined);
  }

  /**
   * The peer that a round asks about this VM. Undefined after an error that the peer may have caused, so that
   * the round does not wait for that peer.
   */
  get peerToAsk(): string | undefined {
    const { peer, error, from } = this.status;
    const isOnKvm = from === undefined;
    const isCausedHere = isOnKvm && (error?.kind === 'busy' || this.observed?.obstacle !== undefined);
    return error === undefined || isCausedHere ? peer : undefined;
  }

  /** Called when `peer` has found its replica changed or missing. The next pass is then due at once. */
  doubtedBy(peer: string): void {
    if (peer === this.status.peer && this.working === undefined) this.status.at = undefined;
  }

  /**
   * Begins a pass if one is due. If the VM has not changed since its last pass, returns the ID of that pass
   * instead, which the round reports to the peer as unchanged.
   */
  beginPassIfDue(observed: ObservedVm): string | undefined {
    this.status.uncheckedS = observed.uncheckedS;
    if (this.working !== undefined) return undefined;
    const isSameRun = this.observed?.run === observed.run;
    this.#takeObservation(observed);
    const due = this.#whatIsDue(observed, { isSameRun });
    if (due.kind === 'pass')
      this.working = this.#passToAllPeers(observed).finally(() => {
        this.working = undefined;
        this.#parts.onChange();
      });
    return due.kind === 'renewal' ? due.lastPassId : undefined;
  }

  /** Decides what this round does for the VM. `isSameRun` is false if `run` has just changed. */
  #whatIsDue(observed: ObservedVm, { isSameRun }: { isSameRun: boolean }): Due {
    const { clock } = this.#parts.platform.host;
    const isResting = isSameRun && clock.elapsed() < this.#restUntil;
    // A rest does not hold up the report of an obstacle, which `#passToAllPeers` enters in `status`.
    if (isResting && observed.obstacle === undefined) return { kind: 'nothing' };

    const last = this.#lastPassTo(this.status.peer);
    if (last?.changeMark === undefined || !this.#isSteady(observed)) return { kind: 'pass' };

    const isOff = observed.run === undefined;
    const isUnchanged = last.changeMark === observed.changeMark;
    const mayBeRenewed = isUnchanged && (isOff || clock.elapsed() - last.beganAt < passAtLeastMs);
    if (mayBeRenewed) return { kind: 'renewal', lastPassId: last.pass };

    // The next pass waits for the VM's interval, less half a round, so that it begins in the nearest round.
    const waitMs = (observed.wish.intervalS - shortestIntervalS / 2) * 1000;
    const isTooEarly = isSameRun && clock.elapsed() - this.#renewedAt < waitMs;
    return { kind: isTooEarly ? 'nothing' : 'pass' };
  }

  /** Stores what a round has found, and drops from `status` what no longer holds. */
  #takeObservation(observed: ObservedVm): void {
    const before = this.observed;
    if (before?.generation !== undefined && before.generation !== observed.generation)
      this.status.at = undefined;
    if (before?.obstacle !== undefined && observed.obstacle === undefined) {
      this.status.error = undefined;
      this.#failingSince = undefined;
    }
    this.observed = observed;
    this.status.name = observed.vm.name;
  }

  /**
   * True if there is no obstacle to report, and the replica could start and is to stay on its peer. A pass
   * may be skipped or put off only then.
   */
  #isSteady({ obstacle, wantedPeer }: ObservedVm): boolean {
    const { peer, at } = this.status;
    const isPeerWanted = wantedPeer === undefined || wantedPeer === peer;
    const staysOnPeer = isPeerWanted && this.#nextPeer === undefined && !this.isPeerUnfit;
    return obstacle === undefined && at !== undefined && staysOnPeer;
  }

  /** Called when the peer has accepted a renewal. The replica now has all writes before the time `at`. */
  renewed(at: number): void {
    Object.assign(this.status, { at, error: undefined });
    this.#renewedAt = this.#parts.platform.host.clock.elapsed();
    this.#restUntil = this.#renewedAt + (this.observed?.restMs ?? 0);
  }

  /** Called if the peer did not answer, or lacks the last pass. A real pass must follow then. */
  renewalFailed(): void {
    const last = this.#lastPassTo(this.status.peer);
    if (last !== undefined) last.changeMark = undefined;
  }

  /**
   * Removes the bitmaps that track changes for these peers. Never rejects: a bitmap that stays costs only
   * some memory.
   */
  async endTracking(peers = [...this.#lastPasses.keys()]): Promise<void> {
    const { host } = this.#parts.platform;
    for (const peer of peers) {
      const checkpoint = this.#lastPasses.get(peer)?.base.checkpoint;
      this.#lastPasses.delete(peer);
      if (typeof checkpoint === 'string')
        await this.observed
          ?.endTracking?.(checkpoint)
          .catch((error: unknown) =>
            host.log.warn({ error, vm: this.status.name }, 'cannot remove the bitmap of a replica'),
          );
    }
  }

  /** Returns the last pass to this peer. A VM that has no peer yet has no such pass. */
  #lastPassTo(peer: string | undefined): LastPass | undefined {
    return peer === undefined ? undefined : this.#lastPasses.get(peer);
  }

  /** Makes a pass to each of the VM's peers, and enters the outcome in `status`. */
  async #passToAllPeers(observed: ObservedVm): Promise<void> {
    const { platform, signal } = this.#parts;
    const { clock } = platform.host;
    const beganAt = clock.elapsed();
    const errors: ErrorInfo[] = [];
    const addError = async (error: unknown): Promise<void> =>
      void errors.push(toErrorInfo(await placedOn(platform.host, error)));
    if (observed.obstacle !== undefined) errors.push(observed.obstacle);
    else {
      // If no better peer is found, passes continue to the present one. So the error counts only for a VM
      // that has no peer.
      await this.#chooseNextPeer(observed).catch(async (error: unknown) => {
        if (this.status.peer === undefined) await addError(error);
      });
      for (const to of this.peers) await this.#queuePass(observed, to).catch(addError);
    }
    const error = errors.at(-1);
    // After a failure, even one before the snapshot, the next pass waits at least a tenth of `restMs`.
    if (error !== undefined && observed.obstacle === undefined)
      this.#restUntil = Math.max(this.#restUntil, clock.elapsed() + observed.restMs / 10);
    if (signal.aborted) return;
    if (error === undefined) this.#noteSuccess();
    else this.#noteError(error, observed.vm, beganAt);
  }

  #noteSuccess(): void {
    Object.assign(this.status, { error: undefined, failures: undefined, isRenewed: undefined });
    this.#failingSince = undefined;
  }

  /** `beganAt` is when the passes began that have ended with this error. */
  #noteError(error: ErrorInfo, vm: NamedVm, beganAt: number): void {
    const { host } = this.#parts.platform;
    // An error of the kind `busy` only says that the pass has to wait, so it is neither logged nor counted.
    const isFailure = error.kind !== 'busy';
    if (isFailure && error.message !== this.status.error?.message)
      host.log.warn({ error: new MinimeError(error), vm: vm.name }, 'cannot renew a replica');
    this.status.error = error;
    if (isFailure) {
      this.status.failures = (this.status.failures ?? 0) + 1;
      this.#failingSince ??= host.clock.elapsed();
    }
    // If the VM has two peers, one pass may have renewed the replica although the other has failed.
    this.status.isRenewed = this.#renewedAt >= beganAt ? true : undefined;
  }

  /**
   * Decides whether another peer is to get a replica, and sets `#nextPeer`. A wanted peer always wins.
   * Otherwise a peer is chosen if the VM has none, if passes keep failing, or if the present peer is unfit.
   */
  async #chooseNextPeer(observed: ObservedVm): Promise<void> {
    const { platform, links, lanes, assigned } = this.#parts;
    const now = platform.host.clock.elapsed();
    const { peer } = this.status;
    const { wantedPeer } = observed;
    const wasPeerUnfit = this.isPeerUnfit;
    this.isPeerUnfit = false;
    const patienceMs = this.status.at === undefined ? replacedWithoutReplicaAfterMs : replacedAfterMs;
    const keepsFailing = this.#failingSince !== undefined && now - this.#failingSince > patienceMs;
    const needsBetterPeer = wasPeerUnfit && this.#nextPeer === undefined;
    if (wantedPeer !== undefined) this.#nextPeer = wantedPeer === peer ? undefined : wantedPeer;
    else if (this.peers.length === 0 || keepsFailing || needsBetterPeer)
      await lanes.choosing(async () => {
        this.#failingSince = undefined;
        this.#nextPeer = undefined;
        // After failures, the present peer is left out, unless its own last pass was complete. A peer that is
        // unfit stays a candidate, and is ranked with the others.
        const wasLastPassComplete = this.#lastPassTo(peer)?.changeMark !== undefined;
        const isPeerLeftOut = keepsFailing && !wasPeerUnfit && !wasLastPassComplete;
        const best = await observed.choosePeer(links, {
          assigned: assigned(),
          except: isPeerLeftOut ? peer : undefined,
        });
        if (best !== peer) this.#nextPeer = best;
      });
    // `status.copying` shows the progress of a comparison. It is dropped if its host gets no more passes.
    if (this.#nextPeer === undefined && this.status.copying?.to !== peer) this.status.copying = undefined;
  }

  /**
   * Makes a pass to the peer `to`, once its lane has room. The pass holds the lock of the VM's disks, and is
   * aborted as soon as a backup, a snapshot or a move wants that lock.
   */
  #queuePass(observed: ObservedVm, to: string): Promise<void> {
    const { platform, lanes, signal } = this.#parts;
    const { uuid, name } = observed.vm;
    const last = this.#lastPasses.get(to);
    // Until this pass has succeeded, the VM must not count as unchanged.
    if (last !== undefined) last.changeMark = undefined;
    // A pass is long if it continues to fill or compare a replica, or is the first to a new peer.
    const isLong = last?.base.isBehind ?? to === this.#nextPeer;
    const lane = isLong ? lanes.long : lanes.short;
    return lane(() =>
      givingWay(platform.host, disksLock(uuid), { occupied: disksInUse(name), signal }, (passSignal) =>
        this.#pass(observed, to, passSignal),
      ),
    );
  }

  /** Makes one pass to the peer `to`, and enters its progress and its result in `status`. */
  async #pass(observed: ObservedVm, to: string, signal: AbortSignal): Promise<void> {
    const { platform, links, pace } = this.#parts;
    const { host } = platform;
    setMaxListeners(0, signal);
    await observed.record?.(this.status.peer);
    // The status needs the time of day, and the waiting times need a clock that is never set.
    const at = host.clock.now();
    const beganAt = host.clock.elapsed();
    const result = await makePass(host, await observed.source(to), {
      intervalS: observed.wish.intervalS,
      onShare: (share) => {
        this.status.copying = { to, share };
      },
      signal,
      peer: links.to(to, signal),
      beforeSending: (bytes) => {
        this.status.sent += bytes;
        return pace(bytes, signal);
      },
      onBegun: (ageMs) => {
        this.#restUntil = beganAt + observed.restMs;
        // A new peer may already have a replica that could start, as when an earlier keeper has made one.
        if (this.status.peer === undefined && ageMs !== undefined) {
          this.status.peer = to;
          this.#nextPeer = undefined;
        }
        if (to === this.status.peer) this.status.at = ageMs === undefined ? undefined : at - ageMs;
      },
    });
    const isComparing = result.base.cursor !== undefined;
    const changeMark = isComparing ? undefined : observed.changeMark;
    this.#lastPasses.set(to, { ...result, beganAt, changeMark });
    if (result.base.isBehind) {
      // The pass was only one slice of a comparison, so the next slice follows without a rest.
      this.#restUntil = 0;
      this.status.copying = { to, share: result.share };
      if (to === this.status.peer && !result.isReady) this.status.at = undefined;
      return;
    }
    // The replica on `to` is up to date, so that host is the VM's peer from now on.
    if (to === this.#nextPeer) this.#nextPeer = undefined;
    Object.assign(this.status, {
      peer: to,
      at,
      warnings: result.warnings,
      copying: this.#nextPeer === undefined ? undefined : this.status.copying,
    });
    this.#renewedAt = beganAt;
    await observed.record?.(this.status.peer);
    const formerPeers = [...this.#lastPasses.keys()].filter((name) => !this.peers.includes(name));
    await this.endTracking(formerPeers);
  }
}
