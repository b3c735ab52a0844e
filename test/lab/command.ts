import { AsyncResource } from 'node:async_hooks';
import { join } from 'node:path';
import { MinimeError } from '../../src/contract/errors.ts';
import { startThroughLauncher } from '../../src/host/adapters/linux/runner/launcher.ts';
import { noteProgress } from '../support/progress.ts';

export interface CommandOptions {
  stdin?: string;
  signal?: AbortSignal;
  /** Milliseconds after which the command is killed and counts as failed. Undefined for no limit. */
  timeoutMs?: number;
  /** The lab host that the command is about, for error messages. */
  host?: string;
  /** Replaces the environment of this process. */
  env?: NodeJS.ProcessEnv;
}

export interface CommandResult {
  stdout: string;
  stderr: string;
  /** 0 is success. 128 + n if signal n ended it, as in a shell. */
  exitCode: number;
}

const killed = 137;

/** Test processes are large, so forking from them is slow. The small launcher does it instead. */
const start = startThroughLauncher(join(import.meta.dirname, '../../resources/host/bin/launcher'));

const variables = (env: NodeJS.ProcessEnv): string[] =>
  Object.entries(env).map(([name, value]) => `${name}=${value ?? ''}`);

/**
 * Runs a program and returns its result, even if it fails. Rejects only if the program cannot be started or
 * was aborted.
 */
export function run(argv: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  const { stdin: input = '', signal, timeoutMs, env } = options;
  noteProgress(`began ${argv.join(' ')}`);
  // Callbacks of the launcher run in the context of its first caller, not in that of this one.
  const noteOutput = AsyncResource.bind(() => noteProgress(`output of ${argv.join(' ')}`));
  return new Promise((resolve, reject) => {
    const written = { stdout: new Array<Buffer>(), stderr: new Array<Buffer>() };
    const text = (stream: keyof typeof written): string => Buffer.concat(written[stream]).toString();
    const settle = (act: () => void): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
      act();
    };
    const tool = start(
      { argv: env === undefined ? argv : ['env', '-i', ...variables(env), ...argv], input },
      {
        output: (stream, chunk) => {
          noteOutput();
          written[stream].push(chunk);
        },
        cannotStart: (error) =>
          settle(() => reject(error.code === 'ENOENT' ? programMissing(argv[0] ?? '', error) : error)),
        ended: (code) =>
          settle(() => resolve({ stdout: text('stdout'), stderr: text('stderr'), exitCode: code ?? killed })),
      },
    );
    const abort = (): void =>
      settle(() => {
        tool.giveUp();
        reject(signal?.reason as Error);
      });
    const timer = timeoutMs === undefined ? undefined : setTimeout(() => tool.kill(), timeoutMs);
    if (signal?.aborted === true) abort();
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/**
 * Runs a program and returns its standard output. Throws `tool-failed` with its messages unless it exits with
 * 0.
 */
export async function must(argv: readonly string[], options: CommandOptions = {}): Promise<string> {
  const result = await run(argv, options);
  if (result.exitCode !== 0) throw commandFailed(argv, result, options.host);
  return result.stdout;
}

export function commandFailed(argv: readonly string[], result: CommandResult, host?: string): MinimeError {
  const said = result.stderr.trim() || result.stdout.trim();
  return new MinimeError({
    kind: 'tool-failed',
    message: `${argv.join(' ')} failed with exit code ${result.exitCode}${said === '' ? '.' : `: ${said}`}`,
    ...(host === undefined ? {} : { host }),
  });
}

function programMissing(program: string, cause: Error): MinimeError {
  return new MinimeError(
    {
      kind: 'unsupported',
      message: `The program ${program} is not installed.`,
      remedy: 'Run "npm run lab -- prerequisites" as root on Debian, or install the package that holds it.',
    },
    { cause },
  );
}
