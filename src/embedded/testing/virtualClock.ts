import { sleepOn, type WorldClock } from '../time/worldClock.ts';

interface Timer {
  at: number;
  call: () => void;
}

/**
 * Time that stands still while any work is in progress, and then jumps to the next timer. So hours pass in
 * milliseconds, and the same scenario always runs the same way.
 *
 * Work has finished when no microtasks are left: in virtual time, files are in memory and hosts communicate
 * by function calls, so code waits only for microtasks and this clock. Code that waited for something real (a
 * timer, a file) would be left behind by the clock; `files` and the lint rule of `src/host` prevent that.
 */
export class VirtualClock implements WorldClock {
  readonly #start: number;
  #now: number;
  #ahead = 0;
  /** The next timer is the last one. Timers for the same time fire in the order in which they were set. */
  readonly #timers: Timer[] = [];

  constructor(start = Date.UTC(2026, 0, 1)) {
    this.#start = start;
    this.#now = start;
  }

  now(): number {
    return this.#now + this.#ahead;
  }

  /** Sets the time of day, as a time server may do. */
  adjust(ms: number): void {
    this.#ahead += ms;
  }

  elapsed(): number {
    return this.#now - this.#start;
  }

  after(ms: number, call: () => void): { cancel(): void } {
    const timer: Timer = { at: this.#now + Math.max(0, Math.round(ms)), call };
    let [low, high] = [0, this.#timers.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#timers[middle]?.at ?? 0) > timer.at) low = middle + 1;
      else high = middle;
    }
    this.#timers.splice(low, 0, timer);
    return {
      cancel: () => {
        const index = this.#timers.indexOf(timer);
        if (index !== -1) this.#timers.splice(index, 1);
      },
    };
  }

  /**
   * Lets time pass until `elapsedMs` after the start, or until `stop` returns true. It is called after each
   * step.
   */
  async runUntil(elapsedMs: number, stop: () => boolean = () => false): Promise<void> {
    const end = this.#start + elapsedMs;
    for (;;) {
      await everythingDone();
      if (stop()) return;
      const next = this.#timers.at(-1);
      if (next === undefined || next.at > end) break;
      this.#timers.pop();
      this.#now = next.at;
      next.call();
    }
    this.#now = Math.max(this.#now, end);
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return sleepOn(this, ms, signal);
  }

  /** Lets time pass until `work` settles. */
  async until<T>(work: Promise<T>, withinMs = 3_600_000): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    work.then(settle, settle);
    await this.runUntil(this.elapsed() + withinMs, () => isSettled);
    if (!isSettled) throw new Error(`nothing came of it within ${withinMs / 1000} s`);
    return await work;
  }
}

const waiting: (() => void)[] = [];
let immediates = 0;
/** A turn of the event loop takes longer than most steps, so each turn has many. */
const perTurn = 50;

/** Node runs one immediate after the other, and each of them only when no microtasks are left. */
function everythingDone(): Promise<void> {
  if (immediates === 0) for (; immediates < perTurn; immediates++) setImmediate(next);
  return new Promise((resolve) => waiting.push(resolve));
}

function next(): void {
  immediates--;
  waiting.shift()?.();
}
