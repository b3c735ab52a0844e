import type { WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import type { EngineEventLog } from './happenings.ts';
import { hasQuorum, sidesOf } from './membership.ts';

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
  readonly #sawAll = new Set<Boot>();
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

  /**
   * In a cluster of two, the other host, until this one has seen it once since it booted. Otherwise
   * undefined.
   */
  waitsFor(boot: Boot): string | undefined {
    const { hosts } = this.#options;
    if (hosts.length !== 2 || this.#sawAll.has(boot) || this.seenBy(boot).length !== 1) return undefined;
    return hosts.find((host) => host !== boot.host);
  }

  /** An admin has confirmed that the other host is off, so this one need not wait for it. */
  stopWaiting(boot: Boot): void {
    this.#sawAll.add(boot);
  }

  /**
   * Updates the membership of all hosts. Returns the side with quorum, in order of preference; empty if no
   * side has quorum.
   */
  agree(isFenced: (host: string) => boolean): readonly Boot[] {
    const { hosts, clock, timing, tell } = this.#options;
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
    for (const side of sides) {
      if (side.length === hosts.length) for (const boot of side) this.#sawAll.add(boot);
      const names = side.map(({ host }) => host).join(' ');
      const changed = side.some((boot) => this.seenBy(boot).join(' ') !== names);
      if (changed) tell(`members: ${names}${this.#mayAct(side) ? '' : ' (no quorum)'}`);
      for (const boot of side) {
        if (!this.#mayAct(side)) this.#noteLost(boot, side);
        this.#views.set(boot, side);
      }
    }
    return sides.find((side) => this.#mayAct(side)) ?? [];
  }

  /** Hosts without quorum see the others leave, while the others do not record it. */
  #noteLost(boot: Boot, side: readonly Boot[]): void {
    for (const other of this.#views.get(boot) ?? []) {
      if (side.some(({ host }) => host === other.host)) continue;
      const lost = { kind: 'host-lost', host: other.host, at: this.#options.clock.now() } as const;
      this.#options.happenings.note(lost, boot.host);
    }
  }

  #mayAct(side: readonly Boot[]): boolean {
    const sawAll = side.some((boot) => this.#sawAll.has(boot));
    const { hosts, reachesWitness } = this.#options;
    // `ffsplit`: of two halves that reach the witness, the one that has its vote keeps it; else the first gets it.
    if (reachesWitness !== undefined && hosts.length === 2 && side.length === 1) {
      const asking = this.up.filter((boot) => this.#sawAll.has(boot) && reachesWitness(boot.host));
      this.#votedFor = asking.find((boot) => boot === this.#votedFor) ?? asking[0];
      return side[0] === this.#votedFor;
    }
    this.#votedFor = undefined;
    return hasQuorum(side.length, hosts.length, sawAll);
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
