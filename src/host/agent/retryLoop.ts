import { type ErrorInfo, toErrorInfo } from '../../contract/errors.ts';
import { timeLimit } from '../../util/timeLimit.ts';
import type { Clock } from '../ports/clock.ts';

export interface RetryLoopOptions {
  clock: Clock;
  /** Must end soon after `signal` is aborted. */
  run: (signal: AbortSignal) => Promise<unknown>;
  /** Called after a failed run. The loop is retried after a pause. */
  onFailure: (error: unknown) => void;
  /** Called if the loop is still running long after it was told to end. */
  onStuck: () => void;
}

/** Pause after a failure. Doubles each time, up to `longest`. */
const pauseMs = { first: 1000, longest: 60_000 };
/**
 * Must be shorter than `TimeoutStopSec` of minime-agent.service and than the resource agent waits for its
 * lock.
 */
const stopTimeoutMs = 75_000;

/** A run that lasts longer is past what made the last one fail: calls to storage and libvirt time out earlier. */
const recoveredMs = 60_000;

/** A loop that is retried until it succeeds. */
export class RetryLoop {
  readonly #options: RetryLoopOptions;
  #wanted = false;
  /**
   * True if the loop was started again while running: that run may have begun too early to see the new work.
   */
  #again = false;
  #pauseMs = pauseMs.first;
  #failure: ErrorInfo | undefined;
  #begunAt = 0;
  #current: { abort: AbortController; ended: Promise<void> } | undefined;

  constructor(options: RetryLoopOptions) {
    this.#options = options;
  }

  /** Why it keeps failing. */
  get failure(): ErrorInfo | undefined {
    const hasRecovered =
      this.#current !== undefined && this.#options.clock.elapsed() - this.#begunAt > recoveredMs;
    return this.#wanted && !hasRecovered ? this.#failure : undefined;
  }

  /** If the loop is running or stopping, it runs once more afterwards. */
  start(): void {
    this.#wanted = true;
    this.#pauseMs = pauseMs.first;
    if (this.#current === undefined) this.#begin();
    else this.#again = true;
  }

  /** Resolves when the loop has ended. */
  async stop(): Promise<void> {
    this.#wanted = false;
    this.#again = false;
    const current = this.#current;
    if (current === undefined) return;
    current.abort.abort();
    const late = timeLimit(stopTimeoutMs, this.#options.onStuck, this.#options.clock);
    await current.ended;
    late.cancel();
  }

  #begin(): void {
    this.#again = false;
    this.#begunAt = this.#options.clock.elapsed();
    const abort = new AbortController();
    const ended = this.#options.run(abort.signal).then(
      () => this.#ended(abort.signal.aborted ? 'stopped' : 'done'),
      (error: unknown) => {
        this.#failure = toErrorInfo(error);
        if (this.#failure.kind !== 'cancelled') this.#options.onFailure(error);
        this.#ended(abort.signal.aborted ? 'stopped' : 'failed');
      },
    );
    this.#current = { abort, ended };
  }

  #ended(how: 'done' | 'failed' | 'stopped'): void {
    this.#current = undefined;
    if (how !== 'failed') this.#failure = undefined;
    if (how === 'done') this.#wanted = this.#again;
    if (!this.#wanted) return;
    if (how !== 'failed') {
      this.#begin();
      return;
    }
    const pause = this.#pauseMs;
    this.#pauseMs = Math.min(2 * pause, pauseMs.longest);
    timeLimit(
      pause,
      () => {
        if (this.#wanted && this.#current === undefined) this.#begin();
      },
      this.#options.clock,
    );
  }
}
