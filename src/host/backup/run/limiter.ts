import { join } from 'node:path';
import { oneAtATime } from '../../../util/queue.ts';
import { MiB } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import type { Clock } from '../../ports/clock.ts';
import { routeTo } from '../../util/files.ts';
import { ownTimetable, sharedTimetable, type Timetable } from './timetable.ts';

const stepsPerSecond = 50;

/** Limits the read rate, so that backups do not slow down the guest's own disk access. */
export class Limiter {
  readonly #bytesPerSecond: number;
  readonly #clock: Clock;
  readonly #timetables: readonly Timetable[];
  /** Only one step is booked ahead. So a backup that stalls or dies holds up no other, and has nothing to catch up on. */
  readonly #inTurn = oneAtATime();
  /** Bytes that are booked, and not taken yet. */
  #left = 0;

  /** 0: no limit. `shared`: with other backups. */
  constructor(bytesPerSecond: number, clock: Clock, shared?: Timetable) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#clock = clock;
    this.#timetables = shared === undefined ? [ownTimetable()] : [ownTimetable(), shared];
  }

  /** The most bytes to take at once, so that the storage sees no bursts. */
  get step(): number {
    return this.#bytesPerSecond === 0 ? Number.POSITIVE_INFINITY : this.#bytesPerSecond / stepsPerSecond;
  }

  /** Resolves when this many bytes may be read. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    if (this.#bytesPerSecond === 0) return;
    await this.#inTurn(async () => {
      // A whole step, or a backup with small reads would get less than the others.
      if (bytes > this.#left) await this.#book(Math.max(this.step, bytes - this.#left), signal);
      this.#left -= bytes;
    });
  }

  async #book(bytes: number, signal: AbortSignal): Promise<void> {
    for (const book of this.#timetables) {
      signal.throwIfAborted();
      const now = this.#clock.now();
      const start = book({ bytes, rate: this.#bytesPerSecond, now });
      if (start > now) await this.#clock.sleep(Math.ceil(start - now), signal);
    }
    this.#left += bytes;
  }
}

/**
 * `limit`: MiB per second; 0: none. All work of one kind on this host, in whatever process, together stays within the
 * highest of its limits. Copies and uploads count apart, since they do not read the storage of the VMs.
 */
export function limiterOf(host: Host, work: 'backup' | 'copy' | 'upload', limit: number): Limiter {
  // In a folder of its own, because each change directly in `run` wakes the agent.
  const path = join(host.paths.run, 'read-limits', work);
  // Embedded hosts have no such file, and only simulate the time that a disk takes.
  const shared = routeTo(path) === undefined ? sharedTimetable(path, host.log) : undefined;
  return new Limiter(limit * MiB, host.clock, shared);
}
