import { setMaxListeners } from 'node:events';
import type { LimitFunction } from 'p-limit';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { type ReplicaSettings, type ReplicaWish, shortestIntervalS } from '../../../contract/vm/replicas.ts';
import { hourMs, minuteMs } from '../../../util/units.ts';
import { explained } from '../../adapters/linux/libvirt/explained.ts';
import { disksInUse, disksLock, givingWay } from '../../replicas/locks.ts';
import type { LocalDiskFile } from '../../replicas/records.ts';
import { type SendingStatus } from '../../replicas/status.ts';
import { type NamedVm } from '../../store/register/entry.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { type Assigned } from './choosePeer.ts';
import { makePass, type PassResult, type PassSource } from './pass.ts';
import { PeerLinks } from './peerLinks.ts';
import { type Replicating } from './ports.ts';

/**
 * Another peer is chosen after passes have failed for this long. A peer that only reboots is back sooner, and
 * keeps its replicas.
 */
const replacedAfterMs = 10 * minuteMs;
/** A running VM gets a real pass at least this often, because its write counters miss TRIM. */
const passAtLeastMs = hourMs;

/** What the senders of all VMs of one platform share. */
export interface SenderParts {
  platform: Replicating;
  links: PeerLinks;
  /**
   * These limit how much runs at a time. Long comparisons have a lane of their own, so that no other replica
   * ages while it waits for them. Peers are chosen for one VM at a time.
   */
  lanes: Record<'short' | 'long' | 'choosing', LimitFunction>;
  signal: AbortSignal;
  /** Resolves when the host's rate limit allows so many bytes to be sent. */
  pace: (bytes: number, signal: AbortSignal) => Promise<void>;
  assigned: () => Assigned;
  onChange: () => void;
}

/** A VM as a round has found it. */
export interface Sighted {
  vm: NamedVm;
  /** The ESXi host that has the VM. Absent for a VM on KVM. */
  from?: string;
  /** Why no pass can be made now. */
  obstacle: ErrorInfo | undefined;
  /**
   * Only a VM on KVM has `disks` and `diskFault`. `diskFault` is what the round itself has found; `OwnDisks`
   * finds further faults.
   */
  disks?: readonly LocalDiskFile[];
  diskFault?: ErrorInfo | undefined;
  wish: ReplicaWish;
  /**
   * When this changes, the next pass does not wait for the interval or for `restMs`. On KVM it is the `run`
   * of the VM's `WriteMark`, and undefined while the VM is off.
   */
  run: string | undefined;
  /** When this changes, the replica no longer counts as one that could start. */
  generation: string | undefined;
  /** This text stays the same as long as there is nothing to send. */
  mark: string;
  /**
   * Set while the VM is off and its host cannot tell whether it has failed over: the seconds since its disks
   * were written.
   */
  uncheckedS?: number | undefined;
  /** The host on which a move or an admin wants the replica. */
  wanted: string | undefined;
  /** The least time from one snapshot to the next, also after a failure. */
  restMs: number;
  choosePeer(links: PeerLinks, among: { assigned: Assigned; except: string | undefined }): Promise<string>;
  /** Prepares one pass to the peer `to`. */
  source(to: string): Promise<PassSource>;
  /** Called before and after each pass, with the host that has its replica. */
  record?(peer: string | undefined): Promise<void>;
  /** Removes the bitmap of a replica that is given up. */
  endTracking?(checkpoint: string): Promise<void>;
}

/** The replicated VMs of one platform, KVM or ESXi. */
export interface ReplicatedVms {
  reach(peer: string): Promise<ReplicaPeer>;
  /** Returns the VMs as they are now. `senders` has the sender of each VM known so far, by UUID. */
  sight(settings: ReplicaSettings, senders: ReadonlyMap<string, VmSender>): Promise<Sighted[]>;
}

export const assignedIn = (senders: ReadonlyMap<string, VmSender>): Assigned =>
  new Map([...senders].map(([uuid, { peers }]) => [uuid, peers.at(-1)]));

type LastPass = PassResult & { mark: string | undefined; at: number };

/**
 * Keeps the replica of one VM up to date. While another peer gets a new replica, the old replica is renewed
 * too.
 */
export class VmSender {
  /** The replica on `status.peer` has all writes before `status.at`. Without `at`, no replica could start. */
  readonly status: SendingStatus;
  /** The passes that are in progress, if any. */
  working: Promise<void> | undefined;
  /** The VM as a round last found it. Rounds leave this as it is while passes are in progress. */
  seen: Sighted | undefined;
  /** True if the peer could not run the VM. The next pass then looks for a better peer. */
  isPeerUnfit = false;
  readonly #parts: SenderParts;
  /**
   * The last pass to each peer, by the peer's name. `mark` is the VM's mark at that pass, and is set only if
   * the pass left nothing to do. `at` is when the pass began, by `clock.elapsed`.
   */
  readonly #last = new Map<string, LastPass>();
  /** The peer that is getting a new replica. It becomes `status.peer` once that replica is complete. */
  #nextPeer: string | undefined;
  /** Since when passes have kept failing. This time and the next two are those of `clock.elapsed`. */
  #failingSince: number | undefined;
  #renewedAt = Number.NEGATIVE_INFINITY;
  /** No pass begins before this time, unless the VM's `run` changes. */
  #restUntil = 0;

  constructor(parts: SenderParts, status: SendingStatus) {
    this.#parts = parts;
    this.status = status;
  }

  get peers(): string[] {
    return [this.status.peer, this.#nextPeer].filter((name) => name !== undefined);
  }

  /**
   * The peer that a round asks about this VM. Undefined after an error that the peer may have caused, so that
   * the round does not wait for that peer.
   */
  get peerToAsk(): string | undefined {
    const { peer, error, from } = this.status;
    // A VM on KVM has no `from`.
    const isHeldUpHere = from === undefined && (error?.kind === 'busy' || this.seen?.obstacle !== undefined);
    return error === undefined || isHeldUpHere ? peer : undefined;
  }

  /** Called when `peer` has found its replica changed or missing. The next pass is then due at once. */
  doubtedBy(peer: string): void {
    if (peer === this.status.peer && this.working === undefined) this.status.at = undefined;
  }

  /**
   * Begins a pass if one is due. If the VM has not changed since its last pass, returns the ID of that pass
   * instead, which the round reports to the peer as unchanged.
   */
  look(seen: Sighted): string | undefined {
    this.status.uncheckedS = seen.uncheckedS;
    if (this.working !== undefined) return undefined;
    const { clock } = this.#parts.platform.host;
    const { peer } = this.status;
    if (this.seen?.generation !== undefined && this.seen.generation !== seen.generation)
      this.status.at = undefined;
    const isSameRun = this.seen?.run === seen.run;
    if (this.seen?.obstacle !== undefined && seen.obstacle === undefined) {
      this.status.error = undefined;
      this.#failingSince = undefined;
    }
    this.seen = seen;
    this.status.name = seen.vm.name;
    if (isSameRun && clock.elapsed() < this.#restUntil && seen.obstacle === undefined) return undefined;
    // A pass can be skipped or put off only if the last one left nothing to do, the replica could start, and
    // the replica is to stay on its peer.
    const last = this.#lastTo(peer);
    if (
      last?.mark !== undefined &&
      seen.obstacle === undefined &&
      this.#nextPeer === undefined &&
      (seen.wanted ?? peer) === peer &&
      !this.isPeerUnfit &&
      this.status.at !== undefined
    ) {
      const isOff = seen.run === undefined;
      if (last.mark === seen.mark && (isOff || clock.elapsed() - last.at < passAtLeastMs)) return last.pass;
      // The next pass waits for the VM's interval, less half a round, so that it begins in the nearest round.
      if (
        isSameRun &&
        clock.elapsed() - this.#renewedAt < (seen.wish.intervalS - shortestIntervalS / 2) * 1000
      )
        return undefined;
    }
    this.working = this.#work(seen).finally(() => {
      this.working = undefined;
      this.#parts.onChange();
    });
    return undefined;
  }

  /**
   * Takes the peer's answer to "unchanged". `at` is the time up to which the replica is now complete. It is
   * undefined if the peer did not answer, or lacks that pass; a real pass follows then.
   */
  renewed(at: number | undefined): void {
    const last = this.#lastTo(this.status.peer);
    if (at === undefined && last !== undefined) last.mark = undefined;
    if (at === undefined) return;
    Object.assign(this.status, { at, error: undefined });
    this.#renewedAt = this.#parts.platform.host.clock.elapsed();
    this.#restUntil = this.#renewedAt + (this.seen?.restMs ?? 0);
  }

  /**
   * Removes the bitmaps that track changes for these peers. Never rejects: a bitmap that stays costs only
   * some memory.
   */
  async endTracking(peers = [...this.#last.keys()]): Promise<void> {
    const { host } = this.#parts.platform;
    for (const peer of peers) {
      const checkpoint = this.#last.get(peer)?.base.checkpoint;
      this.#last.delete(peer);
      if (typeof checkpoint === 'string')
        await this.seen
          ?.endTracking?.(checkpoint)
          .catch((error: unknown) =>
            host.log.warn({ error, vm: this.status.name }, 'cannot remove the bitmap of a replica'),
          );
    }
  }

  /** Returns the last pass to this peer. A VM that has no peer yet has no such pass. */
  #lastTo(peer: string | undefined): LastPass | undefined {
    return peer === undefined ? undefined : this.#last.get(peer);
  }

  /** Makes a pass to each of the VM's peers, and enters the outcome in `status`. */
  async #work(seen: Sighted): Promise<void> {
    const {
      platform: { host },
      signal,
    } = this.#parts;
    const errors: ErrorInfo[] = [];
    const began = host.clock.elapsed();
    const note = (error: unknown): void => void errors.push(toErrorInfo(explained(error)));
    if (seen.obstacle !== undefined) errors.push(seen.obstacle);
    else {
      // If no better peer is found, passes continue to the present one. So the error counts only for a VM
      // that has no peer.
      await this.#choose(seen).catch((error: unknown) =>
        this.status.peer === undefined ? note(error) : undefined,
      );
      for (const to of this.peers) await this.#pass(seen, to).catch(note);
    }
    const error = errors.at(-1);
    // After a failure, even one before the snapshot, the next pass waits at least a tenth of `restMs`.
    if (error !== undefined && seen.obstacle === undefined)
      this.#restUntil = Math.max(this.#restUntil, host.clock.elapsed() + seen.restMs / 10);
    if (signal.aborted) return;
    // An error of the kind `busy` only says that the pass has to wait, so it is neither logged nor counted.
    if (error !== undefined && error.kind !== 'busy' && error.message !== this.status.error?.message)
      host.log.warn({ error: new MinimeError(error), vm: seen.vm.name }, 'cannot renew a replica');
    this.status.error = error;
    if (error?.kind !== 'busy') this.status.failures = error && (this.status.failures ?? 0) + 1;
    // With two peers, one pass may have renewed the replica although the other has failed.
    this.status.isRenewed = (error !== undefined && this.#renewedAt >= began) || undefined;
    if (error === undefined) this.#failingSince = undefined;
    else if (error.kind !== 'busy') this.#failingSince ??= host.clock.elapsed();
  }

  /**
   * Decides whether another peer is to get a replica, and sets `#nextPeer`. A wanted peer always wins.
   * Otherwise a peer is chosen if the VM has none, if passes keep failing, or if the present peer is unfit.
   */
  async #choose(seen: Sighted): Promise<void> {
    const { platform, links, lanes, assigned } = this.#parts;
    const now = platform.host.clock.elapsed();
    const { peer } = this.status;
    const { isPeerUnfit } = this;
    this.isPeerUnfit = false;
    // A VM without a replica that could start waits less long for its peer to recover.
    const hasFailed =
      now - (this.#failingSince ?? now) > (this.status.at === undefined ? 2 * minuteMs : replacedAfterMs);
    if (seen.wanted !== undefined) this.#nextPeer = seen.wanted === peer ? undefined : seen.wanted;
    else if (this.peers.length === 0 || hasFailed || (isPeerUnfit && this.#nextPeer === undefined))
      await lanes.choosing(async () => {
        this.#failingSince = undefined;
        this.#nextPeer = undefined;
        const best = await seen.choosePeer(links, {
          assigned: assigned(),
          // After failures, the present peer is left out, unless its own last pass was complete. A peer that
          // is unfit stays in, and is ranked with the others.
          except: hasFailed && !isPeerUnfit && this.#lastTo(peer)?.mark === undefined ? peer : undefined,
        });
        if (best !== peer) this.#nextPeer = best;
      });
    if (this.#nextPeer === undefined && this.status.copying?.to !== peer) this.status.copying = undefined;
  }

  #pass(seen: Sighted, to: string): Promise<void> {
    const {
      vm,
      mark,
      wish: { intervalS },
    } = seen;
    const { platform, links, lanes, pace, signal: end } = this.#parts;
    const { host } = platform;
    const last = this.#last.get(to);
    // Until this pass has succeeded, the VM must not count as unchanged.
    if (last !== undefined) last.mark = undefined;
    const work = async (signal: AbortSignal): Promise<void> => {
      setMaxListeners(0, signal);
      await seen.record?.(this.status.peer);
      const at = host.clock.now();
      const began = host.clock.elapsed();
      const made = await makePass(host, await seen.source(to), {
        intervalS,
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
          this.#restUntil = began + seen.restMs;
          // This peer already has a replica that could start, which an earlier keeper has made.
          if (this.status.peer === undefined && ageMs !== undefined) {
            this.status.peer = to;
            this.#nextPeer = undefined;
          }
          if (to === this.status.peer) this.status.at = ageMs === undefined ? undefined : at - ageMs;
        },
      });
      // A `cursor` shows a comparison in progress, which the next pass must continue.
      this.#last.set(to, { ...made, at: began, mark: made.base.cursor === undefined ? mark : undefined });
      // The pass was only one slice of a comparison, so the next slice follows without a rest.
      if (made.base.isBehind) {
        this.#restUntil = 0;
        this.status.copying = { to, share: made.share };
        if (to === this.status.peer && !made.isReady) this.status.at = undefined;
        return;
      }
      if (to === this.#nextPeer) this.#nextPeer = undefined;
      Object.assign(this.status, {
        peer: to,
        at,
        warnings: made.warnings,
        copying: this.#nextPeer === undefined ? undefined : this.status.copying,
      });
      this.#renewedAt = began;
      await seen.record?.(this.status.peer);
      await this.endTracking([...this.#last.keys()].filter((name) => !this.peers.includes(name)));
    };
    // A pass is long if it continues to fill or compare a replica, or is the first to a new peer.
    const isLong = last?.base.isBehind ?? to === this.#nextPeer;
    return (isLong ? lanes.long : lanes.short)(() =>
      givingWay(host, disksLock(vm.uuid), { occupied: disksInUse(vm.name), signal: end }, work),
    );
  }
}
