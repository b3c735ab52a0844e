import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { pause } from '../../../../util/time.ts';
import { waitingForOwner } from '../model/problems.ts';
import { clear, type RoundState, report } from '../model/roundState.ts';
import { takeClusterLock } from './clusterLock.ts';

/** The pause after a failed try to take or release the lock. For a release, it doubles with each try. */
const retryMs = 1000;
const longestPauseMs = 30_000;

interface RoundLockOptions {
  state: RoundState;
  signal: AbortSignal;
  /** Called when the owner that we wait for may have changed. */
  show: () => Promise<void>;
  /**
   * Called with the first error of a release, and with each error of a try to take the lock, except `busy`.
   */
  onTrouble: (error: unknown) => void;
}

/**
 * The cluster lock, as held by one round. While it is held, no other owner plans. The cluster lock cannot
 * tell the rounds of one host apart, so a round first takes a local lock, its turn on this host.
 */
export class RoundLock {
  readonly #options: RoundLockOptions;
  /** Releases the cluster lock. Set while this round has that lock. */
  #unlock: (() => Promise<void>) | undefined;
  /** Ends this round's turn on this host. Set while this round has the turn. */
  #endTurn: (() => void) | undefined;

  constructor(options: RoundLockOptions) {
    this.#options = options;
  }

  /** Waits for other owners, and reports which one holds the lock. False if `signal` is aborted first. */
  async take(): Promise<boolean> {
    const { state, signal, show, onTrouble } = this.#options;
    if (this.#unlock !== undefined) return true;
    const { world, notes, losses } = state;
    let shownWait: Finding | undefined;
    // Keeps the problem up to date that names the owner we wait for. `owner` is undefined after the wait.
    const onWait = (owner: string | undefined): void => {
      const finding = owner === undefined ? undefined : waitingForOwner(owner);
      if (shownWait !== undefined && shownWait.host !== finding?.host) clear(state, shownWait);
      if (finding !== undefined) report(state, finding);
      shownWait = finding;
      void show();
    };
    const mine = { owner: world.self, id: notes.id, homes: [...losses.keys()] };
    const { engine, clock } = world;
    while (!signal.aborted) {
      try {
        this.#endTurn ??= await world.takeTurn();
        this.#unlock = await takeClusterLock(mine, { engine, clock, signal, onWait });
        if (this.#unlock !== undefined) return true;
      } catch (error) {
        // `busy` means that another failover or rejoin of this host has the turn.
        if (toErrorInfo(error).kind === 'busy') onWait(world.self);
        else onTrouble(error);
        await pause(clock, retryMs, { signal });
      }
    }
    await this.giveBack();
    return false;
  }

  /** Releases the cluster lock and this host's turn, if the round has them. */
  async giveBack(): Promise<void> {
    const unlock = this.#unlock;
    this.#unlock = undefined;
    await unlock?.().catch((error: unknown) => {
      this.#options.onTrouble(error);
      void this.#releaseLater(unlock);
    });
    this.#endTurn?.();
    this.#endTurn = undefined;
  }

  /**
   * Repeats a failed release until it succeeds, also after the round has ended or was stopped. The lock does
   * not become void while this host keeps the quorum disks, so every other owner would wait for it without
   * end. `unlock` removes only the lock that this round took, and spares a lock that was taken since.
   */
  async #releaseLater(unlock: () => Promise<void>): Promise<void> {
    const { clock, log } = this.#options.state.world;
    for (let pauseMs = retryMs; ; pauseMs = Math.min(2 * pauseMs, longestPauseMs)) {
      await pause(clock, pauseMs);
      try {
        return await unlock();
      } catch (error) {
        log.warn({ error }, 'cannot release the cluster lock of failovers; retrying');
      }
    }
  }
}
