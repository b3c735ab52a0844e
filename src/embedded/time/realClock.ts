import type { WorldClock } from './worldClock.ts';

/** The most that counts of one turn of the event loop, and that a fast clock gains in it. Hosts wait for seconds before they give up. */
const longestTurnMs = 400;

/**
 * Real time, or `speed` times as fast. Begins at `start` (Unix milliseconds).
 *
 * All hosts share one thread. While that is busy, they must not take each other for dead: the work that follows would
 * keep it busy for good. So a fast clock slows down to real time. At real time, timers wait, and only the time of day goes on.
 */
export class RealClock implements WorldClock {
  readonly #speed: number;
  readonly #start: number;
  readonly #ticker: NodeJS.Timeout;
  /** When the event loop last came round, by `performance.now`. `lost`: the real time that `elapsed` lacks. */
  #tick = { at: performance.now(), elapsed: 0, lost: 0 };
  readonly #timers = new Set<NodeJS.Timeout>();
  #stopped = false;

  constructor(speed = 1, start = Date.now()) {
    this.#speed = speed;
    this.#start = start;
    this.#ticker = setInterval(() => (this.#tick = this.#read()), longestTurnMs / speed / 2).unref();
  }

  now(): number {
    const { elapsed, lost } = this.#read();
    return Math.round(this.#start + elapsed + lost);
  }

  elapsed(): number {
    return this.#read().elapsed;
  }

  #read(): { at: number; elapsed: number; lost: number } {
    const at = performance.now();
    const real = at - this.#tick.at;
    const counted = this.#speed > 1 ? real : Math.min(real, longestTurnMs);
    const gained = Math.min(real * (this.#speed - 1), longestTurnMs);
    return { at, elapsed: this.#tick.elapsed + counted + gained, lost: this.#tick.lost + real - counted };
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
