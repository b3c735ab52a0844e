import type { Logger } from 'pino';
import type { HostAddress } from '../../../src/contract/console-api/inventory.ts';
import type { TerminalSize } from '../../../src/contract/console-api/stream.ts';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import type { Prompter, SecretStore } from './auth/prompter.ts';
import { Secrets } from './auth/secrets.ts';
import { findRootRights, withoutRoot } from './command/privilege.ts';
import { resolveTarget, type SshEnvironment, systemEnvironment } from './config/resolve.ts';
import { unfollowedFindings, unfollowedOnTheWay, withUnfollowed } from './config/unfollowed.ts';
import { cancelled, notConnected } from './errors.ts';
import {
  type ChannelLimits,
  HostCommands,
  type StreamOptions,
  type TerminalOptions,
} from './hostCommands.ts';
import { type Link, openLink } from './link.ts';
import { ObservedState } from './observedState.ts';
import type { ExecOptions, ExecResult, RemoteHost, RemoteStream, RemoteTerminal } from './remoteHost.ts';
import { backoff, type HostState, isTransient } from './state.ts';

export interface HostConnectionDeps {
  prompter: Prompter;
  secretStore: SecretStore;
  logger: Logger;
  /** Home directory, user and agent for logins. Default: those of this process. */
  environment?: SshEnvironment;
}

export interface HostConnectionOptions {
  /**
   * Milliseconds between keepalive requests. A host that is silent for three to four intervals counts as
   * lost. Default: 2 000.
   */
  keepaliveMs?: number;
  /** Milliseconds for the host to accept the connection, and again to start speaking SSH. Default: 10 000. */
  dialTimeoutMs?: number;
  limits?: Partial<ChannelLimits>;
  /** False if nothing is done as root on this machine, so that no sudo password is needed. */
  needsRoot?: boolean;
}

/**
 * After a connection that lasted this many milliseconds, the next reconnect starts with a short wait again.
 */
const SOUND_AFTER = 10_000;

interface Waiter {
  resolve: () => void;
  reject: (error: MinimeError) => void;
}

/**
 * A host reached over SSH. After `connect`, a broken connection is restored with growing pauses until it
 * works, the admin must act (`failed`), or `disconnect` is called. Commands need the state `connected` and
 * are never queued for a later connection.
 */
export class HostConnection implements RemoteHost {
  readonly label: string;
  readonly #address: HostAddress;
  readonly #deps: HostConnectionDeps;
  readonly #options: HostConnectionOptions;
  readonly #logger: Logger;
  readonly #secrets: Secrets;
  readonly #state: ObservedState;
  #life: AbortController | null = null;
  #commands: HostCommands | null = null;
  #key: Buffer | null = null;
  #waiters: Waiter[] = [];
  #wake: () => void = () => undefined;

  constructor(address: HostAddress, deps: HostConnectionDeps, options: HostConnectionOptions = {}) {
    this.label = address.address;
    this.#address = address;
    this.#deps = deps;
    this.#options = options;
    this.#logger = deps.logger.child({ host: this.label });
    this.#secrets = new Secrets(deps.secretStore, this.#logger);
    this.#state = new ObservedState(this.#logger);
  }

  get state(): HostState {
    return this.#state.current;
  }

  /** The host key of the last login, in the format of known_hosts. Null before the first login. */
  get hostKey(): Buffer | null {
    return this.#key;
  }

  /** Calls `listener` on every change from now on. Returns a function that stops this. */
  onState(listener: (state: HostState) => void): () => void {
    return this.#state.follow(listener);
  }

  /**
   * Resolves once connected. Rejects with the error of the current attempt. If that error may be temporary
   * (`unreachable`, `timeout`), further attempts follow in state `reconnecting`. Calling this during a pause
   * starts the next attempt at once. If `signal` aborts before the connection is up, the effect is that of
   * `disconnect`.
   */
  async connect(options: { signal?: AbortSignal } = {}): Promise<void> {
    if (this.#commands !== null) return;
    if (options.signal?.aborted) throw cancelled(this.label);
    const onAbort = () => this.disconnect();
    options.signal?.addEventListener('abort', onAbort);
    try {
      await new Promise<void>((resolve, reject) => {
        this.#waiters.push({ resolve, reject });
        if (this.#life === null) this.#begin();
        else this.#wake();
      });
    } finally {
      options.signal?.removeEventListener('abort', onAbort);
    }
  }

  /**
   * Ends the connection and all attempts. Running commands reject with `cancelled`. Forgets secrets that are
   * not in the storage.
   */
  disconnect(): void {
    this.#life?.abort();
    this.#life = null;
    this.#commands = null;
    this.#secrets.forget();
    if (this.state.state !== 'disconnected') this.#state.set({ state: 'disconnected' });
    this.#settle(cancelled(this.label));
  }

  async exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult> {
    return this.#live().exec(argv, options);
  }

  async run(argv: readonly string[], options?: ExecOptions): Promise<ExecResult> {
    return this.#live().run(argv, options);
  }

  async writeFile(
    path: string,
    content: string | Buffer,
    options: { mode: string; signal?: AbortSignal },
  ): Promise<void> {
    return this.#live().writeFile(path, content, options);
  }

  async readFile(
    path: string,
    options?: { signal?: AbortSignal; maxBytes?: number },
  ): Promise<Buffer | null> {
    return this.#live().readFile(path, options);
  }

  async openStream(
    argv: readonly string[],
    preamble: string,
    options?: StreamOptions,
  ): Promise<RemoteStream> {
    return this.#live().openStream(argv, preamble, options);
  }

  async openTerminal(size: TerminalSize, options?: TerminalOptions): Promise<RemoteTerminal> {
    return this.#live().openTerminal(size, options);
  }

  #live(): HostCommands {
    if (this.#commands !== null) return this.#commands;
    const { error } = this.state;
    throw notConnected(this.label, error === undefined ? undefined : new MinimeError(error));
  }

  #begin(): void {
    const life = new AbortController();
    this.#life = life;
    this.#keepConnected(life.signal).catch((error: unknown) => {
      if (!life.signal.aborted) this.#fail(error);
    });
  }

  /** Returns when `signal` aborts. Throws errors that need the admin. */
  async #keepConnected(signal: AbortSignal): Promise<void> {
    this.#state.set({ state: 'connecting' });
    let workedBefore = false;
    for (let attempt = 1; !signal.aborted; attempt++) {
      const { error, lastedMs } = await this.#connectOnce(signal);
      if (signal.aborted) return;
      workedBefore ||= lastedMs !== null;
      if (!isTransient(error, workedBefore)) throw error;
      if ((lastedMs ?? 0) > SOUND_AFTER) attempt = 1;
      const wait = backoff(attempt);
      this.#logger.info({ reason: error.info, attempt, wait }, 'not connected; trying again later');
      this.#state.set({
        state: 'reconnecting',
        error: error.info,
        attempt,
        nextAttemptAt: Date.now() + wait,
      });
      this.#settle(error);
      await this.#pause(wait, signal);
      if (!signal.aborted) this.#state.set({ state: 'reconnecting', error: error.info, attempt });
    }
  }

  /**
   * Makes one connection and waits for its end. Resolves with the reason why it ended or could not be
   * established. In the latter case, `lastedMs` is null.
   */
  async #connectOnce(signal: AbortSignal): Promise<{ error: MinimeError; lastedMs: number | null }> {
    let link: Link | null = null;
    let connectedAt: number | null = null;
    try {
      const prompter = this.#state.showing(this.#deps.prompter);
      const target = await resolveTarget(this.#address, this.#deps.environment ?? systemEnvironment());
      link = await openLink(
        target,
        {
          secrets: this.#secrets,
          prompter,
          logger: this.#logger,
          keepaliveMs: this.#options.keepaliveMs ?? 2_000,
          dialTimeoutMs: this.#options.dialTimeoutMs ?? 10_000,
        },
        signal,
      ).catch((error: unknown) => {
        throw withUnfollowed(error, target);
      });
      const { client, lost } = link;
      const context = { client, host: this.label, lost, logger: this.#logger };
      const root =
        this.#options.needsRoot === false
          ? withoutRoot(this.label)
          : await findRootRights(context, target, this.#secrets, prompter, signal);
      signal.throwIfAborted();
      connectedAt = Date.now();
      const limits = { commands: 8, streams: 1, ...this.#options.limits };
      this.#commands = new HostCommands(this.label, link, root, limits, this.#logger);
      this.#key = link.key;
      this.#logger.info({ privilege: root.privilege, unfollowed: unfollowedOnTheWay(target) }, 'connected');
      const problems = unfollowedFindings(target);
      this.#state.set({
        ...{ state: 'connected', privilege: root.privilege, hostKey: link.hostKey },
        ...(problems.length === 0 ? {} : { problems }),
      });
      this.#settle(null);
      throw await ended(lost, signal);
    } catch (error) {
      const lastedMs = connectedAt === null ? null : Date.now() - connectedAt;
      return { error: this.#asMinimeError(error), lastedMs };
    } finally {
      if (!signal.aborted) this.#commands = null;
      link?.close();
    }
  }

  #fail(error: unknown): void {
    const failure =
      error instanceof MinimeError ? error : new MinimeError(toErrorInfo(error, { host: this.label }));
    this.#logger.warn({ reason: failure.info }, 'connection failed');
    this.#life = null;
    this.#state.set({ state: 'failed', error: failure.info });
    this.#settle(failure);
  }

  #asMinimeError(error: unknown): MinimeError {
    if (error instanceof MinimeError) return error;
    return new MinimeError(toErrorInfo(error, { host: this.label }), { cause: error });
  }

  /** Waits for this time, or until `connect` is called or `signal` aborts. */
  #pause(milliseconds: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const finish = () => {
        clearTimeout(timer);
        signal.removeEventListener('abort', finish);
        this.#wake = () => undefined;
        resolve();
      };
      const timer = setTimeout(finish, milliseconds);
      signal.addEventListener('abort', finish);
      this.#wake = finish;
    });
  }

  #settle(error: MinimeError | null): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      if (error === null) waiter.resolve();
      else waiter.reject(error);
    }
  }
}

/** Why the connection has ended: its own error, or `cancelled` after `disconnect`. */
function ended(lost: AbortSignal, life: AbortSignal): Promise<MinimeError> {
  const both = AbortSignal.any([lost, life]);
  return new Promise((resolve) => {
    const finish = () => resolve(lost.aborted ? (lost.reason as MinimeError) : cancelled(''));
    if (both.aborted) finish();
    else both.addEventListener('abort', finish);
  });
}
