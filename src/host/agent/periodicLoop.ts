import { timeLimit } from '../../util/timeLimit.ts';
import type { Clock } from '../ports/clock.ts';

export interface PeriodicLoopOptions {
  clock: Clock;
  run: () => Promise<unknown>;
  onFailure: (error: unknown) => void;
  firstMs: number;
  /** From the end of one run to the start of the next. */
  everyMs: number;
  /** If this returns a time after a run, that time replaces `everyMs` once. */
  soonerMs?: () => number | undefined;
  /** From a request to its run. Requests within this time share one run. */
  requestMs: number;
  /** True while something more urgent is in progress. Requests wait for it, but not for long. */
  isUrgentWork?: () => Promise<boolean>;
  /** A run that takes longer counts as hung. */
  limitMs: number;
  onStuck: () => void;
}

const longestDelayMs = 15_000;

/** A loop that runs at regular intervals, and soon after each request. Only one run at a time. */
export class PeriodicLoop {
  readonly #options: PeriodicLoopOptions;
  #running = false;
  /** True if a run became due while another was in progress. */
  #again = false;
  #requested = false;
  #stopped = false;
  #timer: { cancel(): void };

  constructor(options: PeriodicLoopOptions) {
    this.#options = options;
    this.#timer = timeLimit(options.firstMs, () => void this.#run(), options.clock);
  }

  request(): void {
    if (this.#requested || this.#stopped) return;
    this.#requested = true;
    const { clock, requestMs, isUrgentWork } = this.#options;
    const latest = clock.elapsed() + requestMs + longestDelayMs;
    const begin = async (): Promise<void> => {
      if (clock.elapsed() < latest && (await isUrgentWork?.()) === true) {
        timeLimit(requestMs, () => void begin(), clock);
        return;
      }
      this.#requested = false;
      await this.#run();
    };
    timeLimit(requestMs, () => void begin(), clock);
  }

  /** Prevents further runs. Does not wait for a run in progress. */
  stop(): void {
    this.#stopped = true;
    this.#timer.cancel();
  }

  async #run(): Promise<void> {
    if (this.#stopped) return;
    if (this.#running) {
      this.#again = true;
      return;
    }
    this.#running = true;
    this.#timer.cancel();
    do {
      this.#again = false;
      await this.#runOnce();
    } while (this.#again && !this.#stopped);
    this.#running = false;
    const { clock, everyMs, soonerMs } = this.#options;
    if (!this.#stopped) this.#timer = timeLimit(soonerMs?.() ?? everyMs, () => void this.#run(), clock);
  }

  async #runOnce(): Promise<void> {
    const { clock, run, onFailure, limitMs, onStuck } = this.#options;
    const late = timeLimit(limitMs, onStuck, clock);
    await run().catch(onFailure);
    late.cancel();
  }
}
