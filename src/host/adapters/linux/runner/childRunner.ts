import { type ChildProcessWithoutNullStreams, type StdioOptions, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { MinimeError } from '../../../../contract/errors.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';
import type { Follow, Runner, RunOptions, RunResult } from '../../../ports/runner.ts';
import { shownCommand } from './shownCommand.ts';
import { type StartTool, startAsChild, toolEnvironment } from './startTool.ts';

const defaultTimeoutMs = 10_000;
const maximumOutput = 64 * 1024 * 1024;
const keptStderr = 4096;

export class ChildRunner implements Runner {
  readonly #start: StartTool;
  /** Commands on storage that were given up and still hang. */
  readonly #hanging = new Set<string>();

  constructor(start: StartTool = startAsChild) {
    this.#start = start;
  }

  run(argv: readonly string[], options: RunOptions = {}): Promise<RunResult> {
    const { timeoutMs = defaultTimeoutMs, signal, input = '', descriptor, onStorage = false } = options;
    const encoding = options.isBinary === true ? 'latin1' : 'utf8';
    const command = argv.join(' ');
    return new Promise((resolve, reject) => {
      if (onStorage && this.#hanging.has(command)) {
        reject(timedOut(argv, timeoutMs));
        return;
      }
      if (signal?.aborted === true) {
        reject(cancelled(argv));
        return;
      }
      const written = { stdout: new Collector(), stderr: new Collector() };
      const settle = (act: () => void): void => {
        limit.cancel();
        signal?.removeEventListener('abort', onAbort);
        act();
      };
      const tool = this.#start(
        { argv, input, descriptor },
        {
          output: (stream, chunk) => {
            // So much output means that the tool does not do what we expect.
            if (!written[stream].add(chunk)) tool.kill();
          },
          cannotStart: (error) => settle(() => reject(cannotStart(argv, error))),
          ended: (code, endSignal) => {
            this.#hanging.delete(command);
            settle(() => {
              if (code === null) reject(killed(argv, endSignal));
              else resolve({ code, stdout: written.stdout.text(encoding), stderr: written.stderr.text() });
            });
          },
        },
      );
      const giveUp = (error: MinimeError): void =>
        settle(() => {
          if (onStorage) this.#hanging.add(command);
          tool.giveUp();
          reject(error);
        });
      const onAbort = (): void => giveUp(cancelled(argv));
      const limit = timeLimit(timeoutMs, () => giveUp(timedOut(argv, timeoutMs)));
      signal?.addEventListener('abort', onAbort, { once: true });
    });
  }

  async must(argv: readonly string[], options: RunOptions = {}): Promise<string> {
    const result = await this.run(argv, options);
    if (result.code !== 0) throw toolFailed(argv, result);
    return result.stdout;
  }

  follow(
    [program = '', ...args]: readonly string[],
    onLine: (line: string) => void,
    descriptors: readonly number[] = [],
  ): Follow {
    const stdio: StdioOptions = ['pipe', 'pipe', 'pipe', ...descriptors];
    const child = spawn(program, args, {
      env: toolEnvironment(),
      cwd: '/',
      stdio,
    }) as ChildProcessWithoutNullStreams;
    child.stdin.once('error', () => undefined);
    const stderr = new Collector(keptStderr);
    child.stderr.on('data', (chunk: Buffer) => stderr.add(chunk));
    createInterface({ input: child.stdout }).on('line', onLine);
    const ended = new Promise<{ code: number | null; stderr: string }>((resolve) => {
      child.once('error', (error) => resolve({ code: null, stderr: error.message }));
      child.once('close', (code) => resolve({ code, stderr: stderr.text() }));
    });
    return { pid: child.pid, ended, stop: () => child.kill('SIGTERM') };
  }
}

/** Keeps the first `limit` bytes. */
class Collector {
  readonly #chunks: Buffer[] = [];
  readonly #limit: number;
  #size = 0;

  constructor(limit = maximumOutput) {
    this.#limit = limit;
  }

  /** False if the chunk exceeds the limit. */
  add(chunk: Buffer): boolean {
    this.#size += chunk.length;
    if (this.#size > this.#limit) return false;
    this.#chunks.push(chunk);
    return true;
  }

  text(encoding: BufferEncoding = 'utf8'): string {
    return Buffer.concat(this.#chunks).toString(encoding);
  }
}

export function toolFailed(argv: readonly string[], result: RunResult): MinimeError {
  const said = (result.stderr.trim() || result.stdout.trim()).slice(0, 2000);
  const reason = said.split('\n').at(-1) ?? '';
  return new MinimeError({
    kind: 'tool-failed',
    message: `${shownCommand(argv)} failed with exit code ${result.code}${reason === '' ? '.' : `: ${reason}`}`,
    details: said,
  });
}

const timedOut = (argv: readonly string[], timeoutMs: number): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `${shownCommand(argv)} gave no answer within ${timeoutMs / 1000} s.`,
    remedy: 'Look for storage or a service on this host that no longer answers.',
  });

const cancelled = (argv: readonly string[]): MinimeError =>
  new MinimeError({ kind: 'cancelled', message: `${shownCommand(argv)} was cancelled.` });

const killed = (argv: readonly string[], signal: string | null): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: `${shownCommand(argv)} was ended by ${signal ?? 'a signal'}.`,
  });

function cannotStart(argv: readonly string[], error: NodeJS.ErrnoException): MinimeError {
  const program = argv[0] ?? '';
  if (error.code !== 'ENOENT') {
    return new MinimeError({
      kind: 'tool-failed',
      message: `${program} could not be started: ${error.message}`,
    });
  }
  return new MinimeError({
    kind: 'unsupported',
    message: `${program} is not installed on this host.`,
    remedy: `Install the package that holds ${program}.`,
  });
}
