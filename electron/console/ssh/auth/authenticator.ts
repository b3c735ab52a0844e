import type { Logger } from 'pino';
import type ssh2 from 'ssh2';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { cancelled } from '../errors.ts';
import type { SshTarget } from '../target.ts';
import { SingleKeyAgent } from './agent.ts';
import { type Keys, keyCandidates } from './keys.ts';
import type { Prompter, SecretQuestion } from './prompter.ts';
import { MAX_ASKS, type Secrets, secretName } from './secrets.ts';

/** How the authenticator controls the login in progress. */
export interface LoginControls {
  /** Suspends the time limit of the handshake while waiting for the admin. */
  withoutTimeLimit<T>(work: () => Promise<T>): Promise<T>;
  fail(error: unknown): void;
}

interface KeyboardPrompt {
  prompt: string;
  echo?: boolean;
}

/**
 * Chooses the next login method to try. Its state survives a connection: if the server disconnects
 * (MaxAuthTries reached, or LoginGraceTime expired while the admin was typing), the next connection continues
 * where this one stopped.
 *
 * The target gives the order of the methods. The admin is asked for the login password at most three times.
 */
export class Authenticator {
  readonly #target: SshTarget;
  readonly #secrets: Secrets;
  readonly #prompter: Prompter;
  readonly #logger: Logger;
  readonly #signal: AbortSignal;
  readonly #passwordName: string;

  #keys: Promise<Keys> | null = null;
  #nextKey = 0;
  #asks = 0;
  #problem: string | undefined;
  /** True while the server has not yet answered an attempt that included the password. */
  #passwordOffered = false;
  /** Number of questions in the current keyboard-interactive attempt. Null if there is none. */
  #keyboardQuestions: number | null = null;
  #keyboardUseless = false;
  /** True if the server accepted the key of the last attempt and received a signature. */
  #signed = false;
  #accepted: readonly string[] = [];
  readonly #tried: string[] = [];
  readonly #passphrases = new Set<string>();

  constructor(
    target: SshTarget,
    deps: { secrets: Secrets; prompter: Prompter; logger: Logger },
    signal: AbortSignal,
  ) {
    this.#target = target;
    this.#secrets = deps.secrets;
    this.#prompter = deps.prompter;
    this.#logger = deps.logger;
    this.#signal = signal;
    this.#passwordName = secretName.password(target.user, target.hostname, target.port);
  }

  /**
   * Increases with every attempt and question. If it has not increased, there is no point in connecting
   * again.
   */
  get progress(): number {
    return this.#tried.length + this.#asks;
  }

  /**
   * `methods` is null if the server has not yet said what it accepts. Resolves with null if nothing is left
   * to try.
   */
  async next(
    methods: readonly string[] | null,
    partial: boolean,
    login: LoginControls,
  ): Promise<ssh2.AnyAuthMethod | null> {
    // If an agent key was one of several factors, ssh2 passes on the outdated list of methods from before it
    // (client.js, USERAUTH_FAILURE). An attempt with `none` makes the server send the list again.
    if (methods === null || this.#signed) {
      this.#signed = false;
      return { type: 'none', username: this.#target.user };
    }
    this.#accepted = methods;
    await this.#judgeLastAttempt(partial);
    for (const method of this.#target.methods.filter((each) => methods.includes(each))) {
      if (method === 'publickey') {
        const key = await this.#keyAttempt(login);
        if (key !== null) return key;
      } else if (this.#asks < MAX_ASKS || (await this.#secrets.known(this.#passwordName)) !== null) {
        if (method === 'password') return this.#passwordAttempt(login);
        if (!this.#keyboardUseless) return this.#keyboardAttempt(login);
      }
    }
    return null;
  }

  /**
   * Call before logging in on another connection. `refused` is true if the server's last answer was a
   * refusal.
   */
  async startAgain(refused: boolean): Promise<void> {
    if (refused) await this.#judgeLastAttempt(false);
    this.#passwordOffered = false;
    this.#keyboardQuestions = null;
    this.#signed = false;
  }

  /**
   * Call if the host has hung up without a verdict. That may have been a refusal, and reconnecting with the same password
   * would lock the account.
   */
  brokenOff(): void {
    if (this.#passwordOffered) this.#secrets.doubt(this.#passwordName);
  }

  /** Call after a successful login. Keeps the secrets that worked. */
  async succeeded(): Promise<void> {
    if (this.#passwordOffered) await this.#secrets.confirm(this.#passwordName);
    for (const name of this.#passphrases) await this.#secrets.confirm(name);
  }

  /** The reason why the login failed. Call after `next` has resolved with null. */
  async failure(): Promise<MinimeError> {
    const { user, label } = this.#target;
    const unusable = (await this.#keys)?.unusable ?? [];
    const nothing = unusable.length === 0 ? 'nothing, since no key or password was at hand' : 'nothing';
    const tried = this.#tried.length === 0 ? nothing : counted(this.#tried);
    const left = unusable.length === 0 ? '' : ` Could not be used: ${unusable.join('; ')}.`;
    const { methods } = this.#target;
    const allowed =
      methods.length < 3 ? ` The SSH configuration allows: ${methods.join(', ') || 'nothing'}.` : '';
    return new MinimeError({
      kind: 'auth-failed',
      host: label,
      message: `${label} refused to log ${user} in.`,
      cause: `Tried: ${tried}.${left} The host accepts: ${this.#accepted.join(', ') || 'nothing'}.${allowed}`,
      remedy: this.#accepted.includes('password')
        ? 'Check the user name and the password, or add your public key to ~/.ssh/authorized_keys on the host.'
        : unusable.length > 0
          ? 'Remove what kept the key from being used, or choose another key file.'
          : "Add your public key to the user's ~/.ssh/authorized_keys on the host, or choose the right key file.",
    });
  }

  /**
   * The server asked for another attempt, so it refused the last one, or that was only one of several factors
   * (`partial`).
   */
  async #judgeLastAttempt(partial: boolean): Promise<void> {
    if (this.#keyboardQuestions === 0) this.#keyboardUseless = true;
    this.#keyboardQuestions = null;
    if (partial || !this.#passwordOffered) return;
    this.#passwordOffered = false;
    this.#problem = 'The host did not accept this password.';
    await this.#secrets.reject(this.#passwordName);
  }

  async #keyAttempt(login: LoginControls): Promise<ssh2.AnyAuthMethod | null> {
    this.#keys ??= keyCandidates(this.#target, (path, decrypt) => this.#unlock(path, decrypt), this.#logger);
    const { candidates, missed } = await this.#keys;
    // Otherwise the admin is asked for a password, and never learns what is wrong with the key.
    if (missed !== undefined) this.#problem ??= `Minime cannot use ${missed.replace(/\.?$/, '.')}`;
    for (;;) {
      const candidate = candidates[this.#nextKey++];
      if (candidate === undefined) return null;
      const publicKey = await login.withoutTimeLimit(candidate.publicKey);
      this.#tried.push(candidate.label);
      if (publicKey === null) continue;
      const sign = async (data: Buffer, hash: string | undefined) => {
        try {
          const signature = await login.withoutTimeLimit(() => candidate.sign(data, hash));
          this.#signed = true;
          return signature;
        } catch (error) {
          if (error instanceof MinimeError) login.fail(error);
          throw error;
        }
      };
      return { type: 'agent', username: this.#target.user, agent: new SingleKeyAgent(publicKey, sign) };
    }
  }

  async #passwordAttempt(login: LoginControls): Promise<ssh2.AnyAuthMethod> {
    const password = await login.withoutTimeLimit(() => this.#password('Password:'));
    this.#tried.push('password');
    return { type: 'password', username: this.#target.user, password };
  }

  #keyboardAttempt(login: LoginControls): ssh2.AnyAuthMethod {
    this.#tried.push('keyboard-interactive');
    this.#keyboardQuestions = 0;
    return {
      type: 'keyboard-interactive',
      username: this.#target.user,
      prompt: (name, instructions, _language, prompts, finish) => {
        this.#keyboardQuestions = (this.#keyboardQuestions ?? 0) + prompts.length;
        const heading = [name, instructions].filter((text) => text.trim() !== '').join('\n');
        login
          .withoutTimeLimit(() => this.#answerKeyboard(heading, prompts))
          .then(finish, (error) => login.fail(error));
      },
    };
  }

  async #answerKeyboard(heading: string, prompts: readonly KeyboardPrompt[]): Promise<string[]> {
    const [first] = prompts;
    if (
      prompts.length === 1 &&
      first !== undefined &&
      first.echo !== true &&
      isPasswordPrompt(first.prompt)
    ) {
      return [await this.#password(first.prompt)];
    }
    this.#asks += 1;
    const answer = await this.#prompter.secret(
      {
        ...this.#question('keyboard-interactive'),
        questions: prompts.map(({ prompt, echo }, index) => ({
          text: index === 0 && heading !== '' ? `${heading}\n${prompt}` : prompt,
          echo: echo === true,
        })),
      },
      this.#signal,
    );
    if (this.#signal.aborted || answer.kind === 'cancel') throw cancelled(this.#target.label);
    this.#problem = 'The host did not accept these answers.';
    return prompts.map((_, index) => answer.answers[index] ?? '');
  }

  async #password(text: string): Promise<string> {
    const known = await this.#secrets.known(this.#passwordName);
    this.#passwordOffered = true;
    if (known !== null) return known;
    this.#asks += 1;
    const question = { ...this.#question('password'), questions: [{ text, echo: false }], canRemember: true };
    return this.#secrets.ask(this.#passwordName, this.#prompter, question, this.#signal);
  }

  /** As in ssh, an empty passphrase skips the key. So do three wrong ones. */
  async #unlock(
    path: string,
    decrypt: (passphrase: string) => ssh2.ParsedKey | Error | null,
  ): Promise<ssh2.ParsedKey | null> {
    const name = secretName.passphrase(path);
    let problem: string | undefined;
    for (let asks = 0; ;) {
      let passphrase = await this.#secrets.known(name);
      if (passphrase === null) {
        if (asks === MAX_ASKS) return null;
        asks += 1;
        const question: SecretQuestion = {
          ...this.#question('passphrase'),
          questions: [{ text: `Passphrase of ${path}:`, echo: false }],
          keyFile: path,
          canRemember: true,
          ...(problem === undefined ? {} : { problem }),
        };
        passphrase = await this.#secrets.ask(name, this.#prompter, question, this.#signal);
      }
      const key = passphrase === '' ? null : decrypt(passphrase);
      if (key instanceof Error) {
        (await this.#keys)?.unusable.push(`${path}: ${key.message}`);
        return null;
      }
      if (key !== null) {
        this.#passphrases.add(name);
        return key;
      }
      await this.#secrets.reject(name);
      if (passphrase === '') return null;
      problem = 'This passphrase is wrong.';
    }
  }

  #question(purpose: SecretQuestion['purpose']): Omit<SecretQuestion, 'questions'> {
    const problem = purpose === 'passphrase' ? undefined : this.#problem;
    return {
      kind: 'secret',
      host: this.#target.label,
      purpose,
      user: this.#target.user,
      canRemember: false,
      ...(problem === undefined ? {} : { problem }),
    };
  }
}

/**
 * True for the prompts with which PAM and the BSDs ask for a plain password. The stored password can answer
 * them.
 */
function isPasswordPrompt(text: string): boolean {
  return /^\s*(\(?\S+@\S+\)?\s|\S+'s )?password( for \S+)?:?\s*$/i.test(text);
}

/** Combines repeated entries, for example into `password (3 times)`. */
function counted(tried: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const each of tried) counts.set(each, (counts.get(each) ?? 0) + 1);
  return [...counts].map(([what, times]) => (times === 1 ? what : `${what} (${times} times)`)).join(', ');
}
