import { z } from 'zod';
import { type ErrorKind, type MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';
import { parseJson } from '../../../util/json.ts';
import { sshFailure } from '../ssh/master.ts';
import type { Shell } from '../ssh/shell.ts';
import { closed, failure, garbled, inTime, tooSlow, unreachable } from '../wire/failures.ts';
import { Incoming } from '../wire/incoming.ts';
import { greeting, program } from './program.ts';

const callMs = 60_000;
/** Until a refused key is tried again. Since 9.8, sshd drops the connections of an address that fails more often. */
const refusedMs = 20_000;
/** What a shell may print before the program begins. */
const mostNoise = 2 ** 16;

const troubles: readonly (readonly [codes: string[], kind: ErrorKind, remedy: string])[] = [
  [['ENOENT', 'ENOTDIR'], 'not-found', 'Check that it exists there, and that its storage is mounted.'],
  [['EEXIST', 'EISDIR'], 'conflict', 'Choose another name, or remove what is in the way.'],
  [['EACCES', 'EPERM'], 'not-permitted', 'Give the account that runs the VMs access to it.'],
  [['EFBIG', 'EINVAL'], 'invalid-input', 'Check that file or folder.'],
  [['ENOSPC', 'EDQUOT', 'EIO', 'EROFS', 'ESTALE'], 'storage', 'Check that storage, and its free space.'],
];

export interface CallOptions {
  /** For the error: such as `read /vms/web.vmx`. */
  what: string;
  /** The last argument. */
  data?: Buffer;
  timeoutMs?: number;
  /** Bytes of the answer. */
  most?: number;
}

export type Channels = Pick<Shell, 'name' | 'open' | 'close'>;

interface Waiting {
  most: number;
  settle: (answer: { hasFailed: boolean; bytes: Buffer } | Error) => void;
}

interface Session {
  send: (bytes: Buffer | string) => void;
  waiting: Map<number, Waiting>;
  end: (error: Error) => void;
}

/** Calls the functions of `program` on one machine, many at a time, over one channel that is opened when it is needed. */
export class Remote {
  /** Of the host. */
  readonly name: string;
  readonly #shell: Channels;
  #session: Promise<Session> | undefined;
  #last = 0;

  constructor(shell: Channels) {
    this.name = shell.name;
    this.#shell = shell;
  }

  async bytes(name: string, given: readonly unknown[], options: CallOptions): Promise<Buffer> {
    const { what, data, timeoutMs = callMs, most = limits.vmwareOutput.value } = options;
    const { send, waiting, end } = await (this.#session ??= this.#begin());
    const id = ++this.#last >>> 0;
    const answer = await new Promise<Parameters<Waiting['settle']>[0]>((settle) => {
      // The program ends with its channel, and with it the thread that hangs.
      const limit = timeLimit(timeoutMs, () => end(tooSlow(this.name, timeoutMs)));
      const finish: Waiting['settle'] = (result) => {
        limit.cancel();
        settle(result);
      };
      waiting.set(id, { most: Math.max(most, mostNoise), settle: finish });
      send(`${JSON.stringify([id, name, given, data?.length ?? null])}\n`);
      if (data !== undefined) send(data);
    });
    if (answer instanceof Error) throw answer;
    if (!answer.hasFailed) return answer.bytes;
    const [code, said] = this.#parsed(z.tuple([z.string(), z.string()]), answer.bytes);
    const [, kind = 'tool-failed', remedy = 'Try it there by hand.'] =
      troubles.find(([codes]) => codes.includes(code)) ?? [];
    throw failure(kind, `${this.name} cannot ${what}.`, remedy, said);
  }

  async value<T>(
    schema: z.ZodType<T>,
    name: string,
    given: readonly unknown[],
    options: CallOptions,
  ): Promise<T> {
    return this.#parsed(schema, await this.bytes(name, given, options));
  }

  close(): void {
    void this.#session?.then(({ end }) => end(closed(this.name))).catch(() => undefined);
    this.#shell.close();
  }

  #parsed<T>(schema: z.ZodType<T>, bytes: Buffer): T {
    const { data, error } = schema.safeParse(parseJson(bytes.toString()));
    if (error === undefined) return data;
    throw garbled(this.name, z.prettifyError(error));
  }

  #begin(): Promise<Session> {
    const forget = (): void => {
      if (this.#session === session) this.#session = undefined;
    };
    const session = this.#connect(forget);
    session.catch((error: unknown) =>
      toErrorInfo(error).kind === 'auth-failed' ? setTimeout(forget, refusedMs).unref() : forget(),
    );
    return session;
  }

  async #connect(forget: () => void): Promise<Session> {
    const code = Buffer.from(program);
    // The same in every shell.
    const command = `exec python3 -I -X utf8 -c 'import sys; exec(sys.stdin.buffer.read(${code.length}))'`;
    const { process, ended, stop } = await this.#shell.open({ command });
    const incoming = new Incoming(process.stdout, () => unreachable(this.name, 'The connection was closed.'));
    process.stdin.write(code);
    try {
      await inTime(this.#greeted(incoming), this.name, callMs);
    } catch (error) {
      const isOver = process.stdout.closed;
      if (!isOver) stop();
      throw isOver ? this.#refusal(await ended) : error;
    }
    const waiting = new Map<number, Waiting>();
    let failed: Error | undefined;
    const end = (error: Error): void => {
      failed ??= error;
      forget();
      stop();
      for (const { settle } of waiting.values()) settle(failed);
      waiting.clear();
    };
    this.#receive(incoming, waiting).catch(end);
    return {
      waiting,
      end,
      send: (bytes) => (failed === undefined ? void process.stdin.write(bytes) : end(failed)),
    };
  }

  #refusal({ code, said }: { code: number; said: string }): MinimeError {
    return code === 255
      ? sshFailure(this, said)
      : failure(
          'unsupported',
          `${this.name} cannot run python3.`,
          'Install Python 3.6 or later there.',
          said,
        );
  }

  async #greeted(incoming: Incoming): Promise<void> {
    for (let heard = ''; !heard.endsWith(greeting); heard += (await incoming.take(1)).toString('latin1'))
      if (heard.length > mostNoise) throw garbled(this.name, 'Its shell does not stop writing.');
  }

  async #receive(incoming: Incoming, waiting: Map<number, Waiting>): Promise<never> {
    for (;;) {
      const header = await incoming.take(9);
      const id = header.readUInt32BE(0);
      const length = header.readUInt32BE(4);
      const request = waiting.get(id);
      if (request === undefined || length > request.most)
        throw garbled(this.name, 'An answer fits no request, or is too large.');
      request.settle({ hasFailed: header[8] !== 0, bytes: await incoming.take(length) });
      waiting.delete(id);
    }
  }
}
