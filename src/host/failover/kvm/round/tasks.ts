import { toErrorInfo } from '../../../../contract/errors.ts';
import { pause } from '../../../../util/time.ts';
import { type RoundState, report } from '../model/roundState.ts';

/** How long to wait for starts in progress when the failover is stopped. */
const stopMs = 15_000;

/**
 * The tasks that a round has in progress. A task that fails is reported, and its work is retried in the next
 * pass of the round.
 */
export class Tasks {
  readonly #state: RoundState;
  readonly #running = new Set<Promise<void>>();

  constructor(state: RoundState) {
    this.#state = state;
  }

  get size(): number {
    return this.#running.size;
  }

  /** Tracks work that has begun. Its success rings the round's bell, which wakes the round at once. */
  add(work: Promise<void>): void {
    const task = work.then(
      () => {
        this.#running.delete(task);
        this.#state.bell.ring();
      },
      // A failure does not ring the bell, so the round waits for its next pass. Otherwise a step that fails
      // at once would be repeated without a pause, and keep the agent from all other work.
      (error: unknown) => {
        this.#running.delete(task);
        this.failed(error);
      },
    );
    this.#running.add(task);
  }

  /** Waits for the tasks in progress, but for no longer than `stopMs`. */
  async finish(): Promise<void> {
    const all = Promise.all(this.#running).then(() => undefined);
    await pause(this.#state.world.clock, stopMs, { woken: all });
  }

  /** Reports a failed step. */
  failed(error: unknown): void {
    const { message, cause } = toErrorInfo(error);
    this.#state.world.log.error({ error }, 'cannot finish a step of the failover; retrying');
    report(this.#state, { id: 'failover-step-failed', severity: 'warning', title: message, cause });
  }
}
