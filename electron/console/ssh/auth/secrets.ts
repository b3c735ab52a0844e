import type { Logger } from 'pino';
import { cancelled } from '../errors.ts';
import type { Prompter, SecretQuestion, SecretStore } from './prompter.ts';

/** How many times the admin is asked for the same secret before the login fails. */
export const MAX_ASKS = 3;

interface Held {
  secret: string;
  origin: 'memory' | 'store' | 'admin';
  remember: boolean;
}

/**
 * The secrets of one host connection. Those that worked stay in memory, so that a lost connection can be
 * restored without asking. Looks in memory first, then in the store, then asks the admin.
 */
export class Secrets {
  readonly #store: SecretStore;
  readonly #logger: Logger;
  readonly #held = new Map<string, Held>();
  readonly #rejected = new Set<string>();

  constructor(store: SecretStore, logger: Logger) {
    this.#store = store;
    this.#logger = logger;
  }

  /**
   * The secret, if it is known without asking. Does not return a stored one that has already proved wrong in
   * this attempt.
   */
  async known(name: string): Promise<string | null> {
    const held = this.#held.get(name);
    if (held !== undefined) return held.secret;
    if (this.#rejected.has(name)) return null;
    const stored = await this.#guarded('read', () => this.#store.get(name));
    if (stored === null || stored === undefined) return null;
    this.#held.set(name, { secret: stored, origin: 'store', remember: false });
    return stored;
  }

  /** Asks the admin. Rejects with `cancelled` if they decline or `signal` aborts. */
  async ask(
    name: string,
    prompter: Prompter,
    question: SecretQuestion,
    signal: AbortSignal,
  ): Promise<string> {
    const answer = await prompter.secret(question, signal);
    if (signal.aborted || answer.kind === 'cancel') throw cancelled(question.host);
    const secret = answer.answers[0] ?? '';
    this.#held.set(name, { secret, origin: 'admin', remember: answer.remember && question.canRemember });
    return secret;
  }

  /** Call when the secret was accepted. Only now is it stored, if the admin wanted that. */
  async confirm(name: string): Promise<void> {
    const held = this.#held.get(name);
    this.#rejected.delete(name);
    if (held === undefined) return;
    const { secret } = held;
    if (held.remember) await this.#guarded('store', () => this.#store.set(name, secret));
    this.hold(name, secret);
  }

  /**
   * Keeps a secret that worked under this name, so that restoring the connection does not need the store. That
   * may be a keyring that has been locked since, which would ask the admin to unlock it.
   */
  hold(name: string, secret: string): void {
    this.#held.set(name, { secret, origin: 'memory', remember: false });
  }

  /** Call when the secret was refused. Forgets it and deletes it from the store. */
  async reject(name: string): Promise<void> {
    const held = this.#held.get(name);
    this.#held.delete(name);
    this.#rejected.add(name);
    if (held?.origin !== 'admin') await this.#guarded('delete', () => this.#store.delete(name));
  }

  /** Forgets a secret that the admin has entered and that has never worked. */
  doubt(name: string): void {
    if (this.#held.get(name)?.origin === 'admin') this.#held.delete(name);
  }

  /** Allows stored secrets to be tried again. All others will be requested from the admin again. */
  forget(): void {
    this.#held.clear();
    this.#rejected.clear();
  }

  /**
   * Logs a failure of the keyring instead of throwing it, so that the admin can still log in by entering the
   * secret.
   */
  async #guarded<T>(action: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      this.#logger.warn({ err: error, action }, 'secret storage failed');
      return undefined;
    }
  }
}

/** Names under which secrets are stored. */
export const secretName = {
  password: (user: string, hostname: string, port: number) => `password:${user}@${hostname}:${port}`,
  sudo: (user: string, hostname: string, port: number) => `sudo:${user}@${hostname}:${port}`,
  passphrase: (keyFile: string) => `passphrase:${keyFile}`,
};
