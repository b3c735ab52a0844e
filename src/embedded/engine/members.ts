import type { WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import type { EngineEventLog } from './happenings.ts';
import { newVoter, sidesOf, type Tally, tally, type Voter } from './membership.ts';

export interface MembersOptions {
  clock: WorldClock;
  timing: Timing;
  /** Names of all hosts, in order of preference. */
  hosts: readonly string[];
  connected: (a: string, b: string) => boolean;
  /** Undefined without a witness. */
  reachesWitness: ((host: string) => boolean) | undefined;
  tell: (text: string) => void;
  happenings: EngineEventLog;
}

/** Does the work of Corosync: the membership from each host's point of view, and which side has quorum. */
export class Members {
  readonly #options: MembersOptions;
  readonly #up = new Map<string, Boot>();
  readonly #views = new Map<Boot, readonly Boot[]>();
  #votedFor: Boot | undefined;
  readonly #voters = new WeakMap<Boot, Voter>();
  /** The side in which a host has quorum with the witness's vote. */
  readonly #keepsVoteIn = new WeakMap<Voter, readonly Boot[]>();
  readonly #silence = new LostContacts();

  constructor(options: MembersOptions) {
    this.#options = options;
  }

  /** Hosts with a running engine, in order of preference. */
  get up(): Boot[] {
    return this.#options.hosts.flatMap((host) => this.#up.get(host) ?? []);
  }

  /** The host is alone until the next `agree`. */
  join(boot: Boot): void {
    this.#up.set(boot.host, boot);
    this.#views.set(boot, [boot]);
    this.#voters.set(boot, newVoter());
    boot.life.onEnd(() => this.#silence.noteDead(boot, this.#options.clock.now()));
    this.networkChanged();
  }

  /** Must be called whenever the connections between hosts may have changed. */
  networkChanged(): void {
    this.#silence.note(this.up, this.#options.connected, this.#options.clock.now());
  }

  /** The members from the point of view of this host, including itself. */
  seenBy(boot: Boot): readonly string[] {
    return (this.#views.get(boot) ?? []).map(({ host }) => host);
  }

  /** In a cluster of two, the other host, while `wait_for_all` keeps this one from quorum without it. */
  waitsFor(boot: Boot): string | undefined {
    const { hosts } = this.#options;
    if (hosts.length !== 2 || !this.#voter(boot).waits || this.seenBy(boot).length !== 1) return undefined;
    return hosts.find((host) => host !== boot.host);
  }

  /** Cancels `wait_for_all` on the side of this host, until it next loses quorum. */
  stopWaiting(boot: Boot): void {
    for (const member of this.#sideOf(boot)) this.#voter(member).waits = false;
  }

  /** The votes as this host counts them. `witness` is undefined if the cluster has none, and 0 if it is silent. */
  votesOf(boot: Boot): Tally & { witness: 0 | 1 | undefined } {
    const side = this.#sideOf(boot);
    const vote = this.#witnessVote(side);
    const isSilent = this.#options.reachesWitness?.(boot.host) === false;
    return { ...this.#tally(side), witness: vote === 1 && isSilent ? 0 : vote };
  }

  /** Like `corosync-quorumtool -e`. False, and without effect, if the side would not have the votes it needs. */
  expectVotes(boot: Boot, expected: number): boolean {
    const side = this.#sideOf(boot);
    const changed = side.map((member) => ({ ...this.#voter(member), expected }));
    const { total, needed } = tally(changed, this.#options.hosts.length, this.#witnessVote(side));
    if (total > expected || total < needed) return false;
    for (const member of side) this.#voter(member).expected = expected;
    return true;
  }

  /** A reload of the configuration ends what was set at run time. */
  reload(): void {
    for (const boot of this.up) this.#voter(boot).expected = undefined;
  }

  /**
   * Updates the membership of all hosts. Returns the side with quorum, in order of preference; empty if no
   * side has quorum.
   */
  agree(isFenced: (host: string) => boolean): readonly Boot[] {
    const { clock, timing, tell } = this.#options;
    const heardUntil = clock.now() - timing.detectionMs;
    for (const [host, boot] of this.#up) {
      const fenced = boot.life.over && isFenced(host);
      if (!boot.engineUp || fenced || this.#silence.isDeadSince(boot, heardUntil)) this.#up.delete(host);
    }
    const { up } = this;
    for (const boot of [...this.#views.keys()])
      if (this.#up.get(boot.host) !== boot) this.#views.delete(boot);
    const sides = sidesOf(up, (a, b) => {
      const silent = this.#silence.isSince(a, b, heardUntil);
      // Hosts whose connection broke only a moment ago still consider each other members.
      return silent === 'no' || (silent === 'for-a-moment' && this.#views.get(a)?.includes(b) === true);
    });
    this.#electWithWitness(sides);
    const quorate = sides.filter((side) => this.#count(side));
    for (const side of sides) {
      const names = side.map(({ host }) => host).join(' ');
      const changed = side.some((boot) => this.seenBy(boot).join(' ') !== names);
      if (changed) tell(`members: ${names}${quorate.includes(side) ? '' : ' (no quorum)'}`);
      for (const boot of side) {
        if (!quorate.includes(side)) this.#noteLost(boot, side);
        this.#views.set(boot, side);
      }
    }
    return quorate[0] ?? [];
  }

  /** Hosts without quorum see the others leave, while the others do not record it. */
  #noteLost(boot: Boot, side: readonly Boot[]): void {
    for (const other of this.#views.get(boot) ?? []) {
      if (side.some(({ host }) => host === other.host)) continue;
      const lost = { kind: 'host-lost', host: other.host, at: this.#options.clock.now() } as const;
      this.#options.happenings.note(lost, boot.host);
    }
  }

  /** Counts the votes of a side, and lets its hosts remember the result. True if it has quorum. */
  #count(side: readonly Boot[]): boolean {
    for (const boot of side) this.#dropKeptVote(boot, side);
    const { expected, isQuorate } = this.#tally(side);
    const vote = this.#witnessVote(side);
    const isAsConfigured = expected === this.#options.hosts.length + (vote === undefined ? 0 : 1);
    for (const voter of side.map((boot) => this.#voter(boot))) {
      Object.assign(voter, { expected: isAsConfigured ? undefined : expected, isQuorate, waits: !isQuorate });
      this.#keepsVoteIn.set(voter, isQuorate && vote === 1 ? side : []);
    }
    return isQuorate;
  }

  /** `lms`: of two halves that reach the witness, the one that has its vote keeps it. Else the first gets it. */
  #electWithWitness(sides: readonly (readonly Boot[])[]): void {
    const asking = sides
      .flatMap((side) => (side.length === 1 ? side : []))
      .filter(({ host }) => this.#options.reachesWitness?.(host));
    const seasoned = asking.find((boot) => this.#voter(boot).isQuorate);
    this.#votedFor = asking.find((boot) => boot === this.#votedFor) ?? seasoned ?? asking[0];
  }

  #witnessVote(side: readonly Boot[]): 0 | 1 | undefined {
    const { hosts, reachesWitness } = this.#options;
    if (reachesWitness === undefined || hosts.length !== 2) return undefined;
    const hasVote = (boot: Boot): boolean =>
      reachesWitness(boot.host) ? side.length > 1 || boot === this.#votedFor : this.#keepsVote(boot, side);
    return side.some(hasVote) ? 1 : 0;
  }

  /** `lms`: a host with quorum keeps the vote of a silent witness until the members change. */
  #keepsVote(boot: Boot, side: readonly Boot[]): boolean {
    const before = this.#keepsVoteIn.get(this.#voter(boot)) ?? [];
    return before.length === side.length && before.every((member) => side.includes(member));
  }

  /** When the partner joins, a kept vote may be gone before the partner's is counted. That arms `wait_for_all`. */
  #dropKeptVote(boot: Boot, side: readonly Boot[]): void {
    const voter = this.#voter(boot);
    const wasAlone = this.#keepsVoteIn.get(voter)?.length === 1;
    if (wasAlone && side.length > 1 && this.#options.reachesWitness?.(boot.host) === false)
      Object.assign(voter, { isQuorate: false, waits: true });
  }

  #tally(side: readonly Boot[]): Tally {
    const voters = side.map((boot) => this.#voter(boot));
    return tally(voters, this.#options.hosts.length, this.#witnessVote(side));
  }

  #sideOf(boot: Boot): readonly Boot[] {
    return this.#views.get(boot) ?? [];
  }

  #voter(boot: Boot): Voter {
    return this.#voters.get(boot) ?? newVoter();
  }
}

/** Tracks since when hosts have lost contact, so that short interruptions can be ignored. */
class LostContacts {
  readonly #pairs = new Map<Boot, Map<Boot, number>>();
  readonly #dead = new Map<Boot, number>();

  /** Must be called whenever the connections between hosts may have changed. */
  note(boots: readonly Boot[], connected: (a: string, b: string) => boolean, now: number): void {
    for (const a of boots) {
      for (const b of boots) {
        const silent = this.#pairs.get(a) ?? new Map<Boot, number>();
        this.#pairs.set(a, silent);
        if (connected(a.host, b.host)) silent.delete(b);
        else if (!silent.has(b)) silent.set(b, now);
      }
    }
  }

  noteDead(boot: Boot, now: number): void {
    this.#dead.set(boot, now);
  }

  /** `yes` if the two hosts lost contact at that time or earlier, `for-a-moment` if they lost it later. */
  isSince(a: Boot, b: Boot, time: number): 'no' | 'for-a-moment' | 'yes' {
    const since = this.#pairs.get(a)?.get(b);
    if (since === undefined) return 'no';
    return since <= time ? 'yes' : 'for-a-moment';
  }

  isDeadSince(boot: Boot, time: number): boolean {
    const since = this.#dead.get(boot);
    return boot.life.over && (since === undefined || since <= time);
  }
}
