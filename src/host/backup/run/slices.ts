import { hourMs } from '../../../util/units.ts';
import type { Clock } from '../../ports/clock.ts';
import type { DiskSnapshot } from '../sources/source.ts';

/*
 * While a snapshot lasts, the hypervisor saves all that the guest overwrites, and an interruption loses all that was read. So
 * a disk that must be read whole is read in slices. Each has a snapshot of its own, first catches up with the changes in what
 * earlier ones have read, and is stored as a part that is no restore point. The last one makes the point.
 */

const longestMs = 2 * hourMs;
/** The chain of parts stays shorter than that at which it would be put together. */
const mostParts = 150;
/** A shorter slice is not worth keeping when the backup is cancelled. */
const leastKeptMs = 5000;
const askEveryMs = 200;

/** Decides when one slice ends. */
export class Slice {
  readonly #clock: Pick<Clock, 'elapsed'>;
  readonly #slicing: NonNullable<DiskSnapshot['slicing']>;
  readonly #start: number;
  readonly #ms: number;
  #askedAt: number;
  #isCancelled = false;

  private constructor(
    clock: Pick<Clock, 'elapsed'>,
    slicing: NonNullable<DiskSnapshot['slicing']>,
    parts: number,
  ) {
    this.#clock = clock;
    this.#slicing = slicing;
    this.#start = clock.elapsed();
    this.#askedAt = this.#start;
    // Each is as long as all before it, so an interruption never loses more than half.
    this.#ms = Math.min(longestMs, slicing.firstMs * 2 ** Math.max(0, parts - 1));
  }

  /** `parts`: how many slices came before. Undefined if this one must be the last. */
  static of(clock: Pick<Clock, 'elapsed'>, { slicing }: DiskSnapshot, parts: number): Slice | undefined {
    return slicing === undefined || parts >= mostParts ? undefined : new Slice(clock, slicing, parts);
  }

  /** Ends it as soon as possible. False if that is not worth waiting for. */
  cancel(): boolean {
    this.#isCancelled = true;
    return this.#clock.elapsed() - this.#start >= leastKeptMs;
  }

  /** `share`: how much it has read of what was left when it began, 0 to 1. */
  async isOver(share: number): Promise<boolean> {
    const now = this.#clock.elapsed();
    const isNearlyDone = share > 2 / 3 && now - this.#start < 2 * this.#ms;
    if (this.#isCancelled || (now - this.#start >= this.#ms && !isNearlyDone)) return true;
    if (now - this.#askedAt < askEveryMs) return false;
    this.#askedAt = now;
    return (await this.#slicing.isCrowded?.()) === true;
  }
}
