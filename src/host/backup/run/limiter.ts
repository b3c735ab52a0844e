import { MiB } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import type { Clock } from '../../ports/clock.ts';

/** Limits the read rate, so that backups do not slow down the guest's own disk access. */
export class Limiter {
  readonly #bytesPerSecond: number;
  readonly #clock: Clock;
  #free = 0;

  /** 0: no limit. */
  constructor(bytesPerSecond: number, clock: Clock) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#clock = clock;
  }

  /** The most bytes to take at once, so that the storage sees no bursts. */
  get step(): number {
    return this.#bytesPerSecond === 0 ? Number.POSITIVE_INFINITY : this.#bytesPerSecond / 50;
  }

  /** Resolves when this many bytes may be read. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    if (this.#bytesPerSecond === 0) return;
    const now = this.#clock.elapsed();
    const start = Math.max(now, this.#free);
    this.#free = start + (bytes / this.#bytesPerSecond) * 1000;
    if (start > now) await this.#clock.sleep(start - now, signal);
  }
}

/** `limit`: MiB per second; 0: none. */
export const limiterOf = (host: Host, _work: 'backup' | 'copy', limit: number): Limiter =>
  new Limiter(limit * MiB, host.clock);
