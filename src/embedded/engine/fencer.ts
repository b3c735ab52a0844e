import { confirmedByHuman, type Fencing } from '../../contract/cluster/clusterState.ts';
import type { WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import type { EngineEventLog } from './happenings.ts';
import type { HostStates } from './standings.ts';

export interface FencerOptions {
  clock: WorldClock;
  timing: Pick<Timing, 'fencingMs' | 'fencingRetryMs'>;
  standings: HostStates;
  happenings: EngineEventLog;
  /** The side with quorum, in order of preference. Its first host does the fencing. */
  active: () => readonly Boot[];
  fencingWorks: (host: string) => boolean;
  /** Gives the host a poison pill. The fencing counts whether or not it takes it. */
  poison: (host: string) => void;
  onFenced: (host: string, how: string) => void;
  onChange: () => void;
  tell: (text: string) => void;
}

/** After so many failures Pacemaker tries only at each `cluster-recheck-interval`. */
const maximumAttempts = 10;
const recheckMs = 60_000;

/** Fences lost hosts, and retries if that fails. */
export class Fencer {
  readonly #options: FencerOptions;
  /** The host that does the fencing, by the name of its target. */
  readonly #underWay = new Map<string, Boot>();
  readonly #failures = new Map<string, number>();
  /** Newest first. */
  readonly history: Fencing['history'] = [];

  constructor(options: FencerOptions) {
    this.#options = options;
  }

  /** Begins to fence every host that is lost and not fenced yet. */
  fenceLost(): void {
    const { active, clock, timing, standings } = this.#options;
    for (const [target, actor] of this.#underWay) {
      if (!active().includes(actor)) this.#underWay.delete(target);
    }
    for (const target of standings.unfenced()) {
      const [actor] = active();
      if (actor === undefined || this.#underWay.has(target)) continue;
      if ((this.#failures.get(target) ?? 0) >= maximumAttempts) continue;
      this.#underWay.set(target, actor);
      clock.after(timing.fencingMs, () => this.#ends(target, actor));
    }
  }

  /** True if a fencing of this host has begun, and has not ended. */
  isFencing(target: string): boolean {
    return this.#underWay.has(target);
  }

  /** The host is a member again, so past failures no longer count. */
  joined(host: string): void {
    this.#failures.delete(host);
  }

  /** An admin confirms that the host is off. */
  confirm(target: string): void {
    const at = this.#options.clock.now();
    this.history.unshift({
      target,
      action: 'off',
      outcome: 'success',
      at,
      client: 'stonith_admin',
      by: confirmedByHuman,
    });
    this.#options.onFenced(target, 'confirmed by hand');
  }

  /** Tries to fence a host, without delay. `client`: name for the history. True if it worked. */
  attempt(target: string, client: string): boolean {
    const { clock, fencingWorks, poison, tell, happenings, onChange, onFenced } = this.#options;
    const works = fencingWorks(target);
    const at = clock.now();
    this.history.unshift({ target, action: 'reboot', outcome: works ? 'success' : 'failed', at, client });
    if (!works) {
      tell(`fencing of ${target} fails`);
      happenings.note({ kind: 'fencing-failed', host: target, at, detail: 'It does not answer.' });
      onChange();
      return false;
    }
    poison(target);
    onFenced(target, 'fence_sbd');
    return true;
  }

  #ends(target: string, actor: Boot): void {
    if (this.#underWay.get(target) !== actor || actor.life.over) return;
    this.#underWay.delete(target);
    // No fencing outlasts the Pacemaker that has asked for it.
    if (actor.isPacemakerStopped) return this.fenceLost();
    if (this.#options.standings.of(target)?.state === 'fenced') return;
    if (this.attempt(target, 'pacemaker-controld')) return;
    const { clock, timing } = this.#options;
    const failures = (this.#failures.get(target) ?? 0) + 1;
    this.#failures.set(target, failures);
    clock.after(failures < maximumAttempts ? timing.fencingRetryMs : recheckMs, () => {
      if (this.#failures.get(target) === maximumAttempts) this.#failures.set(target, maximumAttempts - 1);
      this.fenceLost();
    });
  }
}
