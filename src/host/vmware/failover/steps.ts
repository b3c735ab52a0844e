import { MinimeError } from '../../../contract/errors.ts';
import { readSiteStop } from '../../cluster/run-files/siteStop.ts';
import type { Host } from '../../host.ts';

interface Step {
  /** Steps with the same key do not overlap. For a VM, its `.vmx`. */
  key: string;
  /** Completes "cannot …" in the log. */
  what: string;
  /** The same step is not repeated within this time. */
  pauseMs?: number;
}

/** Runs what the failover changes on hosts and BMCs. Each step runs by itself, and may be cut off and repeated. */
export class Steps {
  /** See `Observation`. */
  readonly busy = new Set<string>();
  /** Asks for the next round at once. */
  readonly wake: () => void;
  readonly #host: Host;
  readonly #end = new AbortController();
  readonly #notBefore = new Map<string, number>();

  constructor(host: Host, wake: () => void) {
    this.#host = host;
    this.wake = wake;
  }

  get signal(): AbortSignal {
    return this.#end.signal;
  }

  stop(): void {
    this.#end.abort();
  }

  run({ key, what, pauseMs = 0 }: Step, work: () => Promise<void>): void {
    const { clock, log } = this.#host;
    const id = `${key} ${what}`;
    for (const [each, at] of this.#notBefore) if (at <= clock.elapsed()) this.#notBefore.delete(each);
    if (this.busy.has(key) || this.#notBefore.has(id)) return;
    this.busy.add(key);
    void work()
      .catch((error: unknown) => log.warn({ error }, `cannot ${what}; retrying in ${pauseMs / 1000} s`))
      .finally(() => {
        this.busy.delete(key);
        this.#notBefore.set(id, clock.elapsed() + pauseMs);
        this.wake();
      });
  }

  /** Before each change: a keeper that has lost its role, or is about to, changes nothing. */
  async check(stillHolds: () => boolean = () => true): Promise<void> {
    const { quorate } = await this.#host.engine.state();
    const isStopping = (await readSiteStop(this.#host)) !== undefined;
    if (!quorate || isStopping || this.signal.aborted || !stillHolds())
      throw new MinimeError({
        kind: 'cancelled',
        message: 'This host has no quorum, cannot write its journal, or the situation has changed.',
      });
  }
}
