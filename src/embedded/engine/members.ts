import type { WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import type { EngineEventLog } from './happenings.ts';
import { newVoter, sidesOf, type Tally, tally, type Voter } from './membership.ts';
import { Witness, type WitnessClient } from './witness.ts';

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
  readonly #witnessMachine: Witness | undefined;
  readonly #voters = new WeakMap<Boot, Voter>();
  readonly #silence = new LostContacts();

  constructor(options: MembersOptions) {
    this.#options = options;
    this.#witnessMachine = options.reachesWitness && new Witness(options.reachesWitness);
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
    this.#witnessMachine?.join(boot);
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

  /** The votes as this host counts them. `witness` is undefined if the cluster has none. */
  votesOf(boot: Boot): Tally & { witness: ReturnType<Witness['stateOf']> | undefined } {
    const side = this.#sideOf(boot);
    return { ...this.#tally(side), witness: this.#witness?.stateOf(boot, side) };
  }

  setWitnessClient(boot: Boot, change: Partial<WitnessClient>): void {
    if (this.#witness !== undefined) Object.assign(this.#witness.clientOf(boot), change);
  }

  /** Like `corosync-quorumtool -e`. False, and without effect, if the side would not have the votes it needs. */
  expectVotes(boot: Boot, expected: number): boolean {
    const side = this.#sideOf(boot);
    const changed = side.map((member) => ({ ...this.#voter(member), expected }));
    const { total, needed } = tally(changed, this.#options.hosts.length, this.#witness?.voteFor(side));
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
    this.#witness?.elect(sides, (boot) => this.#voter(boot).isQuorate);
    const quorate = sides.filter((side) => this.#count(side));
    for (const side of sides) {
      const names = side.map(({ host }) => host).join(' ');
      const changed = side.some((boot) => this.seenBy(boot).join(' ') !== names);
      if (changed) tell(`members: ${names}${quorate.includes(side) ? '' : ' (no quorum)'}`);
      for (const boot of side) {
        if (!quorate.includes(side) && !boot.isPacemakerStopped) this.#noteLost(boot, side);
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
    const witness = this.#witness;
    for (const boot of side)
      if (witness?.dropsVoteAtJoin(boot, side) === true)
        Object.assign(this.#voter(boot), { isQuorate: false, waits: true });
    const { expected, isQuorate } = this.#tally(side);
    const vote = witness?.voteFor(side);
    const isAsConfigured = witness !== undefined || expected === this.#options.hosts.length;
    for (const boot of side) {
      const counted = { expected: isAsConfigured ? undefined : expected, isQuorate, waits: !isQuorate };
      Object.assign(this.#voter(boot), counted);
      if (witness !== undefined) witness.clientOf(boot).votedIn = isQuorate && vote === 1 ? side : [];
    }
    return isQuorate;
  }

  /** Undefined unless the cluster has two hosts and a witness. */
  get #witness(): Witness | undefined {
    return this.#options.hosts.length === 2 ? this.#witnessMachine : undefined;
  }

  #tally(side: readonly Boot[]): Tally {
    if (side.some((boot) => this.#witness?.clientOf(boot).votesAlone))
      return { expected: 1, total: 1, needed: 1, isQuorate: true };
    const voters = side.map((boot) => this.#voter(boot));
    return tally(voters, this.#options.hosts.length, this.#witness?.voteFor(side));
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
