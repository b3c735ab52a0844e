import pLimit from 'p-limit';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';
import { closed, garbled, tooSlow } from '../wire/failures.ts';
import { type Channel, logIn, type Master, type MasterOptions, sshFailure, sshOf } from './master.ts';

/** sshd allows ten channels on a connection, and may take a moment to free one. */
const commandsAtOnce = 6;
const idleMs = 30_000;

/** Makes any text one word of a command. */
export function quoted(text: string): string {
  if (text.includes('\0'))
    throw new MinimeError({ kind: 'invalid-input', message: 'A name contains a zero byte.' });
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

export const commandOf = (...words: readonly string[]): string => words.map(quoted).join(' ');

export interface RunOptions {
  input?: Buffer | string;
  timeoutMs?: number;
  /** Bytes of standard output. With more, the command is ended, and it rejects with this error. */
  most?: { bytes: number; error: MinimeError };
}

export interface Ran {
  code: number;
  stdout: Buffer;
  stderr: string;
}

/** The shell of one host, on ESXi BusyBox, over one connection that is made when it is needed. */
export class Shell {
  /** Of the host. */
  readonly name: string;
  readonly #options: MasterOptions & { timeoutMs: number };
  readonly #inTurn = pLimit(commandsAtOnce);
  #master: Promise<Master> | undefined;
  readonly #retired: Promise<Master>[] = [];
  #channels = 0;
  #idle: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** `timeoutMs`: the default for a command. */
  constructor(options: MasterOptions & { timeoutMs: number }) {
    this.name = options.address.name;
    this.#options = options;
  }

  /** Resolves with any exit code. */
  async run(script: string, options: RunOptions = {}): Promise<Ran> {
    // Connects first, so that commands which wait for their turn share the failure.
    await this.#connected();
    return await this.#inTurn(async () => {
      // vmkfstools also fails with 255.
      const command = `(${script}\n); code=$?; [ $code != 255 ] || code=254; exit $code`;
      return await this.#resultOf(await this.open({ command }), options);
    });
  }

  async open(what: Parameters<Master['open']>[0]): Promise<Channel> {
    const channel = (await this.#connected()).open(what);
    this.#channels++;
    void channel.ended.then(() => {
      this.#channels--;
      this.#stopWhenIdle();
    });
    return channel;
  }

  close(): void {
    this.#isClosed = true;
    this.#stop();
  }

  #resultOf({ process, ended, stop }: Channel, options: RunOptions): Promise<Ran> {
    const { input = '', timeoutMs = this.#options.timeoutMs, most } = options;
    return new Promise((resolve, reject) => {
      const giveUp = (error: MinimeError): void => {
        limit.cancel();
        reject(error);
        stop();
      };
      const limit = timeLimit(timeoutMs, () => {
        giveUp(tooSlow(sshOf(this), timeoutMs));
        this.#retire();
      });
      const chunks: Buffer[] = [];
      let size = 0;
      process.stdout.on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size <= (most?.bytes ?? limits.vmwareOutput.value)) chunks.push(chunk);
        else giveUp(most?.error ?? garbled(sshOf(this), 'A command does not stop writing.'));
      });
      process.stdin.end(input);
      void ended.then(({ code, said }) => {
        limit.cancel();
        if (code === 255) reject(this.#isClosed ? closed(sshOf(this)) : sshFailure(this, said));
        else resolve({ code, stdout: Buffer.concat(chunks), stderr: said });
      });
    });
  }

  #connected(): Promise<Master> {
    if (this.#isClosed) return Promise.reject(closed(sshOf(this)));
    this.#stopWhenIdle();
    if (this.#master !== undefined) return this.#master;
    const master = logIn(this.#options);
    const forget = (): void => {
      if (this.#master === master) this.#master = undefined;
    };
    master.then(({ ended }) => ended.then(forget), forget);
    this.#master = master;
    return master;
  }

  /** A command that hangs keeps its channel for ever. So the next gets a new connection, and the others may finish. */
  #retire(): void {
    if (this.#master !== undefined) this.#retired.push(this.#master);
    this.#master = undefined;
    for (const old of this.#retired.splice(0, this.#retired.length - 2)) stopMaster(old);
  }

  #stopWhenIdle(): void {
    clearTimeout(this.#idle);
    this.#idle = setTimeout(() => this.#channels === 0 && this.#stop(), idleMs).unref();
  }

  #stop(): void {
    this.#retire();
    for (const old of this.#retired.splice(0)) stopMaster(old);
  }
}

const stopMaster = (master: Promise<Master>): void =>
  void master.then(
    ({ stop }) => stop(),
    () => undefined,
  );
