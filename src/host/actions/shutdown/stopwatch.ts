import type { VmStop } from '../../../contract/cluster/stopTimes.ts';
import { noteVmStops, stopOf } from '../../cluster/run-files/stopTimes.ts';
import type { Host } from '../../host.ts';

type Vms = readonly { uuid: string }[];

/** Measures how long VMs of any platform take from the first request to shut down until they are off. */
export class Stopwatch {
  readonly #host: Host;
  /** By `clock.elapsed`, for those that still run. */
  readonly #askedAt = new Map<string, number>();
  readonly #stops: VmStop[] = [];

  constructor(host: Host) {
    this.#host = host;
  }

  asked(vms: Vms): void {
    for (const { uuid } of vms)
      if (!this.#askedAt.has(uuid)) this.#askedAt.set(uuid, this.#host.clock.elapsed());
  }

  /** All other VMs are off now. */
  stillRunning(vms: Vms): void {
    const running = new Set(vms.map(({ uuid }) => uuid));
    for (const [uuid, askedAt] of this.#askedAt) {
      if (running.has(uuid)) continue;
      this.#stops.push(stopOf(this.#host, uuid, askedAt, 'off'));
      this.#askedAt.delete(uuid);
    }
  }

  /** Keeps the times. `rest` is what became of the VMs that still ran at the last look. Never rejects. */
  async end(rest: 'forced' | 'late'): Promise<void> {
    const unfinished = [...this.#askedAt].map(([uuid, askedAt]) => stopOf(this.#host, uuid, askedAt, rest));
    await noteVmStops(this.#host, [...this.#stops, ...unfinished]);
  }
}
