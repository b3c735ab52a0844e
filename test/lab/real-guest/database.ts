import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';

/** The rows that a real guest has committed so far. They are numbered from 1, and their content is random. */
export interface Committed {
  /** Number of the last one. */
  last: number;
  /** Of the rows up to it. A guest that lost rows writes their numbers again, but with other content. */
  digest: string;
}

/** Runs a program in the host of the VM, and returns its standard output. */
type Exec = (argv: readonly string[]) => Promise<string>;

const file = '/var/lib/ledger/ledger.db';
/** An emulated boot takes half a minute of CPU time, and may have to share the processor. */
const bootMs = 300_000;
const queryMs = 90_000;

const startedSchema = z.object({ return: z.object({ pid: z.number() }) });
const statusSchema = z.object({
  return: z.object({
    exited: z.boolean(),
    exitcode: z.number().optional(),
    'out-data': z.string().default(''),
    'err-data': z.string().default(''),
  }),
});

const digestUpTo = (last: string): string =>
  `hex(sha3_query('SELECT * FROM entries WHERE number <= ' || ${last} || ' ORDER BY number'))`;

/** The database of a running real guest, asked through its guest agent. */
export class GuestDatabase {
  readonly #vm: string;
  readonly #exec: Exec;

  constructor(vm: string, exec: Exec) {
    this.#vm = vm;
    this.#exec = exec;
  }

  /** Rejects while the guest boots or a backup has frozen it. */
  async committed(): Promise<Committed> {
    const newest = 'SELECT coalesce(max(number), 0) AS newest FROM entries';
    const answer = await this.#query(`SELECT newest, ${digestUpTo('newest')} FROM (${newest})`);
    const [, last, digest] = /^(\d+)\|([0-9A-F]+)$/.exec(answer) ?? [];
    if (last === undefined || digest === undefined) throw this.#wrong(`gave a strange answer: ${answer}`);
    return { last: Number(last), digest };
  }

  /** Waits until the guest has booted, and has committed a row since this was called. */
  async untilWriting(): Promise<Committed> {
    let first: Committed | undefined;
    let problem = '';
    for (const end = Date.now() + bootMs; Date.now() < end; await sleep(1000)) {
      try {
        const now = await this.committed();
        first ??= now;
        if (now.last > first.last) return now;
        problem = `Its last row is still ${now.last}.`;
      } catch (error) {
        problem = toErrorInfo(error).message;
        if (/domain is not running|failed to get domain|is switched off/.test(problem)) throw error;
      }
    }
    throw new MinimeError({
      kind: 'timeout',
      message: `${this.#vm} has committed no row within ${bootMs / 1000} s. ${problem}`,
    });
  }

  /** Rejects unless SQLite finds the database intact, and it has all these rows unchanged. */
  async check({ last, digest }: Committed): Promise<void> {
    const integrity = await this.#query('PRAGMA integrity_check');
    if (integrity !== 'ok') throw this.#wrong(`is damaged: ${integrity}`);
    const answer = await this.#query(
      `SELECT count(*), ${digestUpTo(String(last))} FROM entries WHERE number <= ${last}`,
    );
    const [count, found] = answer.split('|');
    if (Number(count) !== last) throw this.#wrong(`has only ${count} of the rows 1 to ${last}.`);
    if (found !== digest) throw this.#wrong(`has lost or changed some of the rows 1 to ${last}.`);
  }

  /** Changes with each boot of the guest. */
  async bootId(): Promise<string> {
    return await this.#run('/bin/cat', ['/proc/sys/kernel/random/boot_id']);
  }

  #query(sql: string): Promise<string> {
    return this.#run('/usr/bin/sqlite3', ['-cmd', '.timeout 60000', file, sql]);
  }

  async #run(path: string, arg: readonly string[]): Promise<string> {
    const started = await this.#ask('guest-exec', { path, arg, 'capture-output': true });
    const { pid } = startedSchema.parse(started).return;
    for (const end = Date.now() + queryMs; Date.now() < end; await sleep(300)) {
      const status = statusSchema.parse(await this.#ask('guest-exec-status', { pid })).return;
      if (!status.exited) continue;
      const decode = (data: string): string => Buffer.from(data, 'base64').toString().trim();
      if (status.exitcode === 0) return decode(status['out-data']);
      throw this.#wrong(`cannot be read: ${decode(status['err-data'])}`);
    }
    throw this.#wrong(`gave no answer within ${queryMs / 1000} s.`);
  }

  async #ask(execute: string, parameters: object): Promise<unknown> {
    const command = JSON.stringify({ execute, arguments: parameters });
    const argv = ['virsh', 'qemu-agent-command', '--timeout=30', `--domain=${this.#vm}`, command];
    return JSON.parse(await this.#exec(argv));
  }

  #wrong(what: string): MinimeError {
    return new MinimeError({ kind: 'storage', message: `The database of ${this.#vm} ${what}` });
  }
}
