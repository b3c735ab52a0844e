import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { pause } from '../../../../util/time.ts';
import { waitingForOwner } from '../model/problems.ts';
import { clear, type RoundState, report } from '../model/roundState.ts';
import { takeClusterLock } from './clusterLock.ts';

const retryMs = 1000;
const longestPauseMs = 30_000;

interface RoundLockOptions {
  state: RoundState;
  signal: AbortSignal;
  /** Called when the owner that we wait for may have changed. */
  show: () => Promise<void>;
  onTrouble: (error: unknown) => void;
}

/** The cluster lock, as held by one round. While it is held, no other owner plans. */
export class RoundLock {
  readonly #options: RoundLockOptions;
  #unlock: (() => Promise<void>) | undefined;
  /**
   * Ends this round's turn on this host. The other failovers and rejoins of this host must wait for their
   * turn, because to the cluster lock they are all the same owner.
   */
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
   * end. `unlock` removes only the text that it was made for, and so spares a lock that was taken since.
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
