import type { MemorySent } from './jobInfo.ts';

/** The pauses that the last part of the memory may take, in milliseconds. QEMU begins with 300. */
const pausesMs = [500, 1000, 2000];
const passesPerPause = 2;
/** QEMU throttles a guest further after every second pass, until it has reached its maximum. */
const hopelessPasses = 3;
/** A pass counts as progress if it is at most this share of the smallest one before. */
const shrunk = 0.9;

/**
 * Decides how long a guest may be paused, and when its migration is given up. Only passes over the memory count,
 * never time: one pass of a large VM takes hours. Pure.
 *
 * A pass ends when as much was sent as was left at its worst. libvirt's `memory_iteration` cannot tell, since
 * QEMU 9.2 and later also raise it by a timer.
 */
export class Convergence {
  /** What was sent before this pass, and the most that was left during it. */
  #pass = { from: 0, size: 0 };
  #smallest = Number.POSITIVE_INFINITY;
  #throttle = 0;
  #fruitless = 0;
  /** Passes in a row after which neither less was left, nor the guest slower, nor its pause longer. */
  #unchanged = 0;
  passes = 0;

  /** Undefined while the VM's own setting holds. */
  get pauseMs(): number | undefined {
    return pausesMs[Math.min(Math.floor(this.#fruitless / passesPerPause), pausesMs.length) - 1];
  }

  get isHopeless(): boolean {
    return this.#unchanged >= hopelessPasses;
  }

  see({ sent, remaining, throttle }: MemorySent): void {
    // This look counts too, or the rest of one pass would be taken for a very small one.
    this.#pass.size = Math.max(this.#pass.size, remaining);
    const { from, size } = this.#pass;
    if (size === 0 || sent - from < size) return;
    const pauseBefore = this.pauseMs;
    const isSmaller = size <= shrunk * this.#smallest;
    if (isSmaller) this.#smallest = size;
    else this.#fruitless++;
    const hasChanged = isSmaller || throttle > this.#throttle || this.pauseMs !== pauseBefore;
    this.#unchanged = hasChanged ? 0 : this.#unchanged + 1;
    this.#throttle = Math.max(this.#throttle, throttle);
    this.#pass = { from: sent, size: remaining };
    this.passes++;
  }
}
