import type { WorldClock } from '../time/worldClock.ts';
import type { Boot } from '../world/boot.ts';
import type { EngineEventLog } from './happenings.ts';
import type { HostStates } from './standings.ts';

interface RollCallOptions {
  clock: WorldClock;
  hosts: readonly string[];
  tell: (text: string) => void;
  happenings: EngineEventLog;
  standings: HostStates;
  /** The side with quorum. */
  active: () => readonly Boot[];
  onJoined: (host: string) => void;
  /** Called when the wait for hosts that were never seen has ended. */
  onMissed: () => void;
}

/** Pacemaker: how long an election waits for hosts that may still be booting. */
const startupGraceMs = 20_000;

/** Notes which hosts have joined, have left or are lost, as the side with quorum sees it. */
export class RollCall {
  /** Hosts that left the cluster cleanly and have not returned. */
  readonly left = new Set<string>();
  readonly #options: RollCallOptions;
  /** In milliseconds since the cluster was created. */
  #graceUntil = 0;

  constructor(options: RollCallOptions) {
    this.#options = options;
  }

  /** Nothing is started meanwhile, since hosts may still be booting. */
  get isWaiting(): boolean {
    return this.#options.clock.elapsed() < this.#graceUntil;
  }

  /** `began`: no side had quorum until now. */
  take(began: boolean): void {
    const { clock, hosts, standings, happenings, active, onJoined } = this.#options;
    const members = new Set(active().map(({ host }) => host));
    // If all hosts start together, no member was there to see the others return.
    const wasSeen = active().some(({ host }) => standings.of(host)?.state === 'member');
    let unseen = false;
    for (const host of hosts) {
      const before = standings.of(host)?.state;
      if (members.has(host)) {
        if (before !== 'member' && wasSeen) happenings.note({ kind: 'host-returned', host, at: clock.now() });
        standings.joined(host);
        onJoined(host);
      } else if (before === undefined) unseen = true;
      else if (before === 'member') this.#noteGone(host);
    }
    if (!unseen) this.#graceUntil = 0;
    if (unseen && began) {
      this.#graceUntil = clock.elapsed() + startupGraceMs;
      clock.after(startupGraceMs, () => this.#missUnseen());
    }
  }

  #noteGone(host: string): void {
    const { clock, standings, happenings, active, tell } = this.#options;
    const inOrder = this.left.has(host);
    if (inOrder) standings.left(host, clock.now());
    else standings.lost(host, clock.now(), false);
    tell(`${host} ${inOrder ? 'has left' : 'is lost'}`);
    // It is Pacemaker that sends alerts, so nothing records the hosts that leave in a pause.
    if (active().some((boot) => !boot.isPacemakerStopped))
      happenings.note({ kind: 'host-lost', host, at: clock.now() });
  }

  #missUnseen(): void {
    const { clock, hosts, standings, active, tell, onMissed } = this.#options;
    if (active().length === 0) return;
    for (const host of hosts) {
      if (standings.of(host) !== undefined) continue;
      standings.lost(host, clock.now(), true);
      tell(`${host} was not seen since the cluster came up`);
    }
    onMissed();
  }
}
