import type { Logger } from 'pino';
import { type ErrorInfo, toErrorInfo } from '../../../src/contract/errors.ts';
import type { SectionName } from '../../../src/contract/host-api/hostState.ts';
import type { Clock } from '../clock.ts';
import type { HostLink } from './hostLink.ts';
import { type FoundVmcl, type OpenedVmcl, openVmcl, type ProgramChecks } from './openVmcl.ts';
import type { SectionNotice, VmclClient } from './vmclClient.ts';

/** Milliseconds to wait before each restart of vmcl while the SSH connection is up. */
const RESTART_MS = [1_000, 2_000, 5_000, 10_000, 30_000];
/**
 * The same while sudo refuses this account: it usually reports each attempt to the host's root by e-mail. The admin
 * can have the next one made at once.
 */
const REFUSED_MS = [60_000, 5 * 60_000, 30 * 60_000, 2 * 3_600_000];
/** Another console may install or update the host program. This one finds that out after so many milliseconds. */
const LOOK_AGAIN_MS = 60_000;
/** After vmcl has run for this many milliseconds, the next restart starts with a short wait again. */
const SOUND_MS = 60_000;
/**
 * vmcl sends its load every few seconds. After this many milliseconds of silence it is pinged, and given up
 * if it does not answer.
 */
const SILENCE_MS = 15_000;
const ANSWER_MS = 10_000;

export interface VmclKeeperOptions {
  link: HostLink;
  /** True if the host must not let this console change anything. */
  isReadOnly?: boolean;
  consoleVersion: string;
  programChecks?: ProgramChecks | undefined;
  clock: Clock;
  logger: Logger;
  onSection: (notice: SectionNotice) => void;
  /**
   * Called with the result of each start. `pushed` are the sections that vmcl has sent since. They are newer
   * than those in the result.
   */
  onFound: (found: FoundVmcl, pushed: ReadonlySet<SectionName>) => void;
  /**
   * Called when vmcl is gone or unusable while the SSH connection is up. `next` is the next attempt to start
   * it. Null if that would be no use.
   */
  onBroken: (error: ErrorInfo, next: { attempt: number; nextAttemptAt: number } | null) => void;
}

/** Keeps `vmcl serve` running on a host over an SSH connection that is up. */
export class VmclKeeper {
  readonly #options: VmclKeeperOptions;
  #lastHeardAt: number | null = null;
  /**
   * The vmcl that answers calls, and the controller that ends its stream and its watchdog timer. It keeps
   * running while its successor starts.
   */
  #serving: { vmcl: OpenedVmcl; since: number; life: AbortController } | null = null;
  /** Aborts the current attempt to start vmcl, or the wait before the next one. */
  #attempt = new AbortController();
  #failures = 0;
  /** How to end each vmcl that has a successor, but still answers earlier calls. */
  readonly #replaced = new Map<AbortSignal, () => void>();

  constructor(options: VmclKeeperOptions) {
    this.#options = options;
  }

  /** Null if vmcl is not running. */
  get client(): VmclClient | null {
    return this.#serving?.vmcl.client ?? null;
  }

  /** Null if the host program has never been heard, or is not installed. */
  get lastHeardAt(): number | null {
    return this.#lastHeardAt;
  }

  /** Starts vmcl. If it is running, the old process answers calls until the new one is ready. */
  start(): void {
    this.#failures = 0;
    void this.#start();
  }

  stop(): void {
    this.#attempt.abort();
    this.#attempt = new AbortController();
    this.#replaceServing();
    for (const end of this.#replaced.values()) end();
  }

  async #start(): Promise<void> {
    this.#attempt.abort();
    const attempt = new AbortController();
    this.#attempt = attempt;
    const { signal } = attempt;
    const { link, isReadOnly = false, consoleVersion, programChecks, onSection, onFound } = this.#options;
    const pushed = new Set<SectionName>();
    const isOver = (): boolean => signal.aborted || this.#replaced.has(signal);
    try {
      const found = await openVmcl(
        link,
        { consoleVersion, isReadOnly, programChecks, signal },
        {
          onHeard: () => {
            this.#lastHeardAt = this.#options.clock.now();
          },
          onSection: (notice) => {
            if (isOver()) return;
            pushed.add(notice.section);
            onSection(notice);
          },
          onBroken: (error) => {
            if (!isOver()) this.#broken(error);
          },
        },
      );
      if (signal.aborted) {
        if (found.kind === 'serving') found.vmcl.close();
        return;
      }
      if (found.kind === 'serving') this.#serve(found.vmcl, attempt);
      else {
        this.stop();
        this.#startAfter(LOOK_AGAIN_MS);
      }
      if (found.kind === 'absent') this.#lastHeardAt = null;
      onFound(found, pushed);
    } catch (thrown) {
      if (!signal.aborted) this.#broken(thrown);
    }
  }

  #serve(vmcl: OpenedVmcl, life: AbortController): void {
    this.#replaceServing();
    this.#serving = { vmcl, since: this.#options.clock.now(), life };
    // The next attempt must not abort this controller, since the stream of the running vmcl depends on it.
    this.#attempt = new AbortController();
    this.#watch(vmcl, life.signal);
  }

  /** Without this check, a vmcl that hangs on a working connection would look healthy forever. */
  #watch(vmcl: OpenedVmcl, signal: AbortSignal): void {
    const timer = setInterval(() => {
      const silentMs = this.#options.clock.now() - (this.#lastHeardAt ?? 0);
      // Negative if the clock was set back: then we do not know.
      if (silentMs >= 0 && silentMs < SILENCE_MS) return;
      vmcl.ping(ANSWER_MS).catch((error: unknown) => {
        if (this.#serving?.vmcl === vmcl) this.#broken(error);
      });
    }, SILENCE_MS);
    signal.addEventListener('abort', () => clearInterval(timer), { once: true });
  }

  /** Reports the error at once and retries with growing pauses. */
  #broken(thrown: unknown): void {
    const { link, clock, logger, onBroken } = this.#options;
    const error = toErrorInfo(thrown, { host: link.label });
    if (error.kind === 'internal') logger.error({ host: link.label, err: thrown }, 'session failed');
    if (this.#serving !== null && clock.now() - this.#serving.since > SOUND_MS) this.#failures = 0;
    this.stop();
    if (link.state.state !== 'connected') return;
    // sudo no longer accepts the password. Using it again and again could lock the account.
    if (error.kind === 'auth-failed') return onBroken(error, null);
    const waits = error.kind === 'not-permitted' ? REFUSED_MS : RESTART_MS;
    const wait = waits[Math.min(this.#failures, waits.length - 1)] ?? 0;
    this.#failures += 1;
    onBroken(error, { attempt: this.#failures, nextAttemptAt: clock.now() + wait });
    this.#startAfter(wait);
  }

  #startAfter(milliseconds: number): void {
    const timer = setTimeout(() => void this.#start(), milliseconds);
    this.#attempt.signal.addEventListener('abort', () => clearTimeout(timer), { once: true });
  }

  #replaceServing(): void {
    if (this.#serving === null) return;
    const { vmcl, life } = this.#serving;
    this.#serving = null;
    const end = (): void => {
      if (!this.#replaced.delete(life.signal)) return;
      life.abort();
      vmcl.close();
    };
    this.#replaced.set(life.signal, end);
    void vmcl.client.settled().then(end);
  }
}
