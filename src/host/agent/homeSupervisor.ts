import { join } from 'node:path';
import type { ErrorInfo } from '../../contract/errors.ts';
import { pause } from '../../util/time.ts';
import type { Host } from '../host.ts';
import { readIfExists } from '../util/filesIfThere.ts';
import { heldHomesFolder, homeLock } from './heldHomes.ts';
import type { RetryLoop } from './retryLoop.ts';

const lockWaitS = 5;
const retryMs = 1000;

/** Keeps a loop running while the quorum disk of a home host is mounted here. */
export class HomeSupervisor {
  readonly #host: Host;
  readonly #home: string;
  readonly #loop: RetryLoop;
  readonly #beside: RetryLoop | undefined;
  readonly #end = new AbortController();
  /** True while we hold the lock of the home host, until we tell the loop to stop. */
  #caring = false;
  /** Resolves when the loop has ended and the lock is free. */
  readonly ended: Promise<void>;

  /** `beside`: runs during the same time, and never ends by itself. */
  constructor(host: Host, home: string, loop: RetryLoop, beside?: RetryLoop) {
    this.#host = host;
    this.#home = home;
    this.#loop = loop;
    this.#beside = beside;
    this.ended = this.#run();
  }

  get failure(): ErrorInfo | undefined {
    return this.#loop.failure;
  }

  stop(): Promise<void> {
    this.#end.abort();
    return this.ended;
  }

  /** Runs the loop once more. Does nothing while we do not hold the lock. */
  startAgain(): void {
    if (this.#caring) this.#loop.start();
  }

  async #run(): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      try {
        await this.#host.exclusively(homeLock(this.#home), () => this.#care(signal), lockWaitS);
        return;
      } catch (error) {
        // An agent that was killed may take a while to exit and release the lock.
        this.#host.log.warn({ error, home: this.#home }, "cannot lock this host's VMs yet; retrying");
        await pause(this.#host.clock, retryMs, { signal });
      }
    }
  }

  async #care(signal: AbortSignal): Promise<void> {
    // The disk may have been unmounted while we waited for the lock: the process that unmounts it removes the
    // file first.
    const held = await readIfExists(join(heldHomesFolder(this.#host), this.#home));
    if (held === undefined || signal.aborted) return;
    this.#caring = true;
    this.#loop.start();
    this.#beside?.start();
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
    this.#caring = false;
    await Promise.all([this.#loop.stop(), this.#beside?.stop()]);
  }
}
