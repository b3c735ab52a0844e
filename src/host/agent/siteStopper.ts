import { pause } from '../../util/time.ts';
import { shutDownHost } from '../actions/shutdown/shutdown.ts';
import type { Host } from '../host.ts';

const leavingMs = 10_000;

/** Takes this host through a stop of the site, and powers it off. */
export class SiteStopper {
  readonly #host: Host;
  readonly #prepare: () => Promise<unknown>[];
  #stopping: Promise<void> | undefined;
  #isEnding = false;

  /**
   * `prepare` ends the other work of the agent. It also does what its loops may not have got to yet: replicas need
   * their last passes, and a VM that has just started must be reported if it is off after the next boot.
   */
  constructor(host: Host, prepare: () => Promise<unknown>[]) {
    this.#host = host;
    this.#prepare = prepare;
  }

  /** Does nothing if it has begun. */
  begin(): void {
    if (this.#stopping !== undefined) return;
    const host = this.#host;
    const warn = (error: unknown): void => host.log.warn({ error }, 'cannot prepare the stop of the site');
    const woken = Promise.all(this.#prepare().map((work) => work.catch(warn))).then(() => undefined);
    // A backup that is slow to end must not use up the time of the guests.
    this.#stopping = shutDownHost(host, () => pause(host.clock, leavingMs, { woken }));
    this.#stopping
      .then(() => host.machine.powerOff())
      .catch(async (error: unknown) => {
        host.log.error({ error }, 'cannot power off with the site; retrying');
        await host.clock.sleep(leavingMs);
        this.#stopping = undefined;
        if (!this.#isEnding) this.begin();
      });
  }

  /**
   * Resolves once a stop that has begun has dealt with the VMs. A single host has no unit that would go on with it if
   * somebody shuts the host down meanwhile, so its guests would run past the deadline.
   */
  end(): Promise<void> | undefined {
    this.#isEnding = true;
    return this.#stopping;
  }
}
