import type { WorldClock } from './worldClock.ts';

/** The most that a fast clock gains in one turn of the event loop. Hosts wait for seconds before they give up. */
const mostGainMs = 400;

/**
 * Real time, or `speed` times as fast. Begins at `start` (Unix milliseconds).
 *
 * The hosts do not compute any faster. So a fast clock slows down to real time while its process is busy or stands
 * still: otherwise a pause of half a second would look like a dead host or dead storage to them.
 */
export class RealClock implements WorldClock {
  readonly #speed: number;
  readonly #start: number;
  readonly #ticker: NodeJS.Timeout | undefined;
  /** When the event loop last came round: by `performance.now`, and by this clock. */
  #tick = { at: performance.now(), elapsed: 0 };
  readonly #timers = new Set<NodeJS.Timeout>();
  #stopped = false;

  constructor(speed = 1, start = Date.now()) {
    this.#speed = speed;
    this.#start = start;
    if (speed === 1) return;
    const tick = (): void => {
      const at = performance.now();
      this.#tick = { at, elapsed: this.#elapsedAt(at) };
    };
    this.#ticker = setInterval(tick, mostGainMs / speed / 2).unref();
  }

  now(): number {
    return Math.round(this.#start + this.elapsed());
  }

  elapsed(): number {
    return this.#elapsedAt(performance.now());
  }

  #elapsedAt(at: number): number {
    const real = at - this.#tick.at;
    return this.#tick.elapsed + real + Math.min(real * (this.#speed - 1), mostGainMs);
  }

  after(ms: number, call: () => void): { cancel(): void } {
    const due = this.elapsed() + ms;
    let timer: NodeJS.Timeout | undefined;
    const cancel = (): void => {
      if (timer === undefined) return;
      clearTimeout(timer);
      this.#timers.delete(timer);
    };
    const wait = (): void => {
      if (this.#stopped) return;
      timer = setTimeout(
        () => {
          cancel();
          // Timers of the machine may fire up to a millisecond early, when the callback would find that it is
          // not time yet.
          if (this.elapsed() < due) wait();
          else call();
        },
        Math.ceil((due - this.elapsed()) / this.#speed),
      );
      this.#timers.add(timer);
    };
    wait();
    return { cancel };
  }

  /** Cancels all pending timers. */
  stop(): void {
    this.#stopped = true;
    clearInterval(this.#ticker);
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }
}
