import { constants, openSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { noLibguestfs } from '../../../../contract/backups/pointFiles.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { CleanupProcess } from '../../../adapters/linux/runner/cleanupProcess.ts';
import type { Runner, RunOptions } from '../../../ports/runner.ts';
import { bytesOf } from './byteNames.ts';
import { failed } from './guestfishWords.ts';

const defaultTimeoutMs = 120_000;
/** For folders with a hundred thousand files, and downloads that take days. */
const noTimeoutMs = 2 ** 31 - 1;
const connectMs = 10_000;
/** Maximum for all arguments of one command together. Linux allows 128 KiB for each. */
const argumentBytes = 200_000;
const notFound = 127;
/** Of the appliance's console, from its end. */
const consoleBytes = 8192;

/**
 * Ends guestfish ($1) and its appliance when this program asks for it, or exits for any reason, then removes
 * its folder ($2). A guestfish that is still starting reacts late, and one that waits for its appliance not at all:
 * the word "kill" on standard input says so. libguestfs itself ends the appliance of a guestfish that was killed.
 */
const endScript = `
[ "$(cat)" != kill ] && timeout 120 guestfish --remote="$1" -- exit || kill "$1"
rm -rf -- "$2"
`;

/** A long-running guestfish with its own appliance: a small virtual machine that reads all file systems. */
export class Guestfish {
  readonly #runner: Runner;
  readonly #folder: string;
  readonly #pid: string;
  readonly #end: CleanupProcess;
  #errorsRead = 0;
  /** Why a disk could not be read since the last command began. */
  #diskError: unknown;
  #firstDiskError: unknown;

  private constructor(runner: Runner, folder: string, pid: string) {
    this.#runner = runner;
    this.#folder = folder;
    this.#pid = pid;
    this.#end = new CleanupProcess(endScript, [pid, folder]);
  }

  /** Rejects with `unsupported` if it is not installed. */
  static async start(runner: Runner): Promise<Guestfish> {
    const folder = await mkdtemp(join(tmpdir(), 'minime-files-'));
    // Runs in the background: in its own session, with lower priority than the VMs of this host, and with
    // stderr in a file, since it would keep our pipe open forever.
    const script = `export LIBGUESTFS_TMPDIR="$1"
      mkfifo "$1/content" && exec nice setsid guestfish --listen 2>"$1/errors"`;
    const { code, stdout } = await runner.run(['sh', '-c', script, 'minime-files', folder]);
    const [, pid] = /GUESTFISH_PID=(\d+)/.exec(stdout) ?? [];
    if (pid === undefined) {
      const said = await readFile(join(folder, 'errors'), 'utf8').catch(() => '');
      await rm(folder, { recursive: true, force: true });
      throw code === notFound ? notInstalled() : failed(said);
    }
    const guestfish = new Guestfish(runner, folder, pid);
    try {
      await guestfish.#connect();
      return guestfish;
    } catch (error) {
      await guestfish.close();
      throw error;
    }
  }

  /** Lets the failing command report this reason: libguestfs itself sees only an "Input/output error". */
  noteDiskError(error: unknown): void {
    this.#diskError = error;
    this.#firstDiskError ??= error;
  }

  /** Also of commands that have succeeded: Linux and blkid take what they cannot read for empty, and go on. */
  get firstDiskError(): unknown {
    return this.#firstDiskError;
  }

  /** True if a disk could not be read during the last command. */
  get hasDiskError(): boolean {
    return this.#diskError !== undefined;
  }

  /** The last text that QEMU and the appliance have printed in verbose mode, without control characters. */
  async consoleOutput(): Promise<string> {
    const end = ['tail', `--bytes=${consoleBytes}`, join(this.#folder, 'errors')];
    const { stdout } = await this.#runner.run(end).catch(() => ({ stdout: '' }));
    return stripVTControlCharacters(stdout)
      .replace(/^libguestfs: .*\n/gm, '')
      .replace(/[^\n\P{Cc}]/gu, '')
      .trim();
  }

  /** Resolves with the output of the command. Arguments may contain any bytes: see `byteNames.ts`. */
  async run(
    command: readonly string[],
    { timeoutMs = defaultTimeoutMs, signal }: Pick<RunOptions, 'timeoutMs' | 'signal'> = {},
  ): Promise<string> {
    this.#diskError = undefined;
    // The prefix `-` keeps guestfish running if the command fails. The client then exits with 0, and the
    // reason is in the error file.
    const [name = '', ...rest] = command;
    const args = [`-${name}`, ...rest].flatMap((each) => [bytesOf(each), zero]);
    // Node encodes arguments as UTF-8; xargs passes on any bytes.
    const file = join(this.#folder, 'arguments');
    await writeFile(file, Buffer.concat(args));
    const xargs = ['xargs', '--null', `--arg-file=${file}`, '--exit', `--max-chars=${argumentBytes}`];
    const { code, stdout, stderr } = await this.#runner
      .run([...xargs, 'guestfish', `--remote=${this.#pid}`, '--'], { timeoutMs, signal })
      .catch((error: unknown) => {
        throw toErrorInfo(error).kind === 'timeout' ? noAnswer(name, timeoutMs) : error;
      });
    if (code !== 0 || stderr !== '') throw failed(stderr, this.#diskError);
    const errors = await this.#newErrors();
    if (errors !== '') throw failed(errors, this.#diskError);
    return stdout;
  }

  /**
   * Runs a command that writes to a file, and yields what it writes. `command` gets the path of that file.
   */
  async *stream(command: (file: string) => readonly string[]): AsyncGenerator<Buffer, void> {
    const path = join(this.#folder, 'content');
    // Opens the pipe without waiting for the writer, which may fail before it opens its end. The socket
    // closes the descriptor.
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const socket = new Socket({ fd, readable: true, writable: false });
    const done = this.run(command(path), { timeoutMs: noTimeoutMs });
    done.catch(() => socket.destroy());
    try {
      for await (const chunk of socket) yield chunk as Buffer;
    } catch (error) {
      await done;
      throw error;
    } finally {
      // Without a reader guestfish aborts the command, and is ready for the next one.
      socket.destroy();
      await done.catch(() => undefined);
    }
    // The end of the data does not prove that all of it arrived.
    await done;
  }

  async close(): Promise<void> {
    await this.#end.run();
  }

  /** Like `close`, for a guestfish that may no longer answer. */
  async kill(): Promise<void> {
    this.#end.write('kill');
    await this.close();
  }

  /** guestfish prints its process ID a moment before its socket exists. */
  async #connect(): Promise<void> {
    const deadline = performance.now() + connectMs;
    for (;;) {
      try {
        // Without libvirt, which would list the appliance among the VMs of this host.
        await this.run(['set-backend', 'direct']);
        return;
      } catch (error) {
        if (performance.now() > deadline) throw error;
        await sleep(50);
      }
    }
  }

  async #newErrors(): Promise<string> {
    const all = await readFile(join(this.#folder, 'errors'), 'utf8');
    const fresh = all.slice(this.#errorsRead);
    this.#errorsRead = all.length;
    return fresh
      .split('\n')
      .filter((line) => line.startsWith('libguestfs: error: '))
      .map((line) => line.slice('libguestfs: error: '.length))
      .join('\n');
  }
}

const zero = Buffer.from([0]);

const noAnswer = (command: string, timeoutMs: number): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `libguestfs did not finish reading the restore point within ${timeoutMs / 1000} s.`,
    cause: `Its command "${command}" gave no answer. The repository may be slow, or this host busy.`,
    remedy: 'Open the restore point again, or restore its disks.',
  });

const notInstalled = (): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: noLibguestfs,
    cause: 'Minime uses it to read the file systems of VMs.',
    remedy: 'Install it: apt-get install libguestfs-tools, or dnf install /usr/bin/guestfish.',
  });
