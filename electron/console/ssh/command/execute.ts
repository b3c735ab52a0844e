import type { Logger } from 'pino';
import type ssh2 from 'ssh2';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { timeLimit } from '../../../../src/util/timeLimit.ts';
import { cancelled, tooSlow } from '../errors.ts';
import type { ExecOptions } from '../remoteHost.ts';
import { onExit, openChannel } from './channel.ts';
import { Collector } from './collector.ts';
import { type CommandLine, commandLine, type Elevation, PROCESS_ID } from './commandLine.ts';
import { exitCodeOfSignal } from './signals.ts';
import { neverStarted, outputHeldOpen, stalledStart } from './startFailure.ts';
import { StartFilter } from './startFilter.ts';
import { sudoAsksAgain } from './sudo.ts';

/**
 * Maximum bytes of noise on one stream before the program starts. After that, the start-up files are
 * considered endless.
 */
export const MAX_NOISE = 64 * 1024 * 1024;

/** Bytes kept per stream by default. */
const DEFAULT_MAX_OUTPUT = 16 * 1024 * 1024;

/** How commands get root access on this host. */
export interface Rights {
  elevation: Elevation;
  /** Only for `sudo-password`. */
  password?: string;
}

export interface RawResult {
  code: number;
  stdout: Buffer;
  stderr: Buffer;
}

export interface ExecuteContext {
  client: ssh2.Client;
  host: string;
  rights: Rights;
  /** Aborts when the connection ends. Its reason is a MinimeError. */
  lost: AbortSignal;
  logger: Logger;
}

export type ExecuteOptions = Omit<ExecOptions, 'asRoot'>;

/** Runs one program over an open connection. Like `RemoteHost.exec`, but returns the output as bytes. */
export async function execute(
  context: ExecuteContext,
  argv: readonly string[],
  options: ExecuteOptions,
): Promise<RawResult> {
  const line = commandLine(argv, context.rights.elevation);
  const channel = await openChannel(context.client, line.text, context.host);
  return new Execution(context, options, line, channel, argv[0] ?? '').done;
}

/** One program, from the open channel to its result. */
class Execution {
  /** Settles once: resolves with the result, or rejects with the reason why the program did not finish. */
  readonly done: Promise<RawResult>;
  readonly #context: ExecuteContext;
  readonly #options: ExecuteOptions;
  readonly #line: CommandLine;
  readonly #channel: ssh2.ClientChannel;
  readonly #program: string;
  readonly #timeoutMs: number;
  readonly #out: Collector;
  readonly #err: Collector;
  readonly #limit: { cancel(): void };
  #resolve: (result: RawResult) => void = () => undefined;
  #reject: (error: unknown) => void = () => undefined;
  #exit: number | null = null;
  #settled = false;

  constructor(
    context: ExecuteContext,
    options: ExecuteOptions,
    line: CommandLine,
    channel: ssh2.ClientChannel,
    program: string,
  ) {
    this.#context = context;
    this.#options = options;
    this.#line = line;
    this.#channel = channel;
    this.#program = program;
    this.#timeoutMs = options.timeoutMs ?? 60_000;
    this.done = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    const limit = options.maxOutput ?? DEFAULT_MAX_OUTPUT;
    const out = new StartFilter(line.marker, { tail: PROCESS_ID });
    this.#out = new Collector(out, limit, (text) => options.onLine?.(text, 'stdout'));
    this.#err = new Collector(new StartFilter(line.marker, line), limit, (text) =>
      options.onLine?.(text, 'stderr'),
    );
    this.#limit = timeLimit(this.#timeoutMs, this.#onTimeout);
    options.signal?.addEventListener('abort', this.#onAbort);
    context.lost.addEventListener('abort', this.#onLost);
    this.#listen();
    if (context.lost.aborted) this.#onLost();
    else if (options.signal?.aborted) this.#onAbort();
  }

  #listen(): void {
    const channel = this.#channel;
    channel.on('data', (chunk: Buffer) => this.#onOutput(this.#out, chunk));
    channel.stderr.on('data', (chunk: Buffer) => this.#onOutput(this.#err, chunk));
    onExit(channel, (code, signal) => {
      this.#exit = code ?? exitCodeOfSignal(signal);
    });
    channel.on('error', (error: Error) => this.#fail(error));
    channel.on('close', () => this.#onClose());
    // sudo reads its password immediately. Everything else is sent once the program can read it.
    const { elevation, password } = this.#context.rights;
    if (elevation === 'sudo-password') channel.write(`${password ?? ''}\n`);
  }

  #onOutput(collector: Collector, chunk: Buffer): void {
    if (this.#settled) return;
    const startedBefore = this.#out.filter.started;
    try {
      collector.push(chunk);
    } catch (thrown) {
      return this.#end(thrown); // onLine threw
    }
    if (!startedBefore && this.#out.filter.started) this.#channel.end(this.#input());
    if (collector.full) this.#end(tooMuchOutput(this.#context.host, this.#program, collector.limit));
    else if (collector.filter.dropped > MAX_NOISE || sudoAsksAgain(this.#err.filter))
      this.#end(this.#neverStarted());
  }

  #input(): Buffer {
    const { stdin } = this.#options;
    return Buffer.concat([Buffer.from(this.#line.stdinPrefix), Buffer.from(stdin ?? '')]);
  }

  #onClose(): void {
    const code = this.#exit;
    if (this.#context.lost.aborted) return this.#onLost();
    if (!this.#out.filter.started) {
      return this.#fail(neverStarted(this.#context.host, this.#out.filter, this.#err.filter));
    }
    if (code === null) {
      // A lost connection looks like this at first. Its own reason arrives later and is more precise.
      setImmediate(() =>
        this.#fail(this.#context.lost.aborted ? this.#context.lost.reason : this.#vanished()),
      );
      return;
    }
    this.#settle(() => {
      this.#out.finish();
      this.#err.finish();
      this.#resolve({ code, stdout: this.#out.bytes(), stderr: this.#err.bytes() });
    });
  }

  readonly #onAbort = () => this.#end(cancelled(this.#context.host));
  readonly #onLost = () => this.#fail(this.#context.lost.reason);
  readonly #onTimeout = () => this.#end(this.#whyLate());

  /** Rejects and stops a program that is still running. Closing the channel alone would leave it running. */
  #end(error: unknown): void {
    if (this.#settled) return;
    this.#fail(error);
    this.#channel.close();
    terminate(this.#context, this.#line.marker, this.#out.filter.tail);
  }

  #fail(error: unknown): void {
    this.#settle(() => this.#reject(error));
  }

  #settle(finish: () => void): void {
    if (this.#settled) return;
    this.#settled = true;
    this.#limit.cancel();
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
    this.#context.lost.removeEventListener('abort', this.#onLost);
    finish();
  }

  #whyLate(): MinimeError {
    const { host } = this.#context;
    if (!this.#out.filter.started)
      return stalledStart(this.#context, this.#out.filter, this.#err.filter, this.#timeoutMs);
    return this.#exit === null
      ? tooSlow(host, this.#program, this.#timeoutMs)
      : outputHeldOpen(host, this.#program);
  }

  #neverStarted(): MinimeError {
    return neverStarted(this.#context.host, this.#out.filter, this.#err.filter);
  }

  #vanished(): MinimeError {
    return new MinimeError({
      kind: 'tool-failed',
      host: this.#context.host,
      message: `${this.#program} on ${this.#context.host} ended without telling how.`,
      cause:
        'The host closed the channel without an exit code; the process that ran the command was probably killed.',
      remedy: "Try again; if it happens again, see the host's log (out of memory, or sshd restarted).",
      details: this.#err.bytes().toString('utf8').slice(-2000),
    });
  }
}

function tooMuchOutput(host: string, program: string, limit: number): MinimeError {
  return new MinimeError({
    kind: 'tool-failed',
    host,
    message: `${program} on ${host} printed more than ${limit} bytes and was ended.`,
    remedy: 'This is more than any sound output; look at what the program prints on the host.',
  });
}

/**
 * $1 process id, $2 marker. Signals the process group only if the process still has the marker in its
 * environment: the id may have been reused, even by a VM. (dash's kill does not support `--`.)
 */
const TERMINATE_SCRIPT = `
tr '\\0' '\\n' <"/proc/$1/environ" | grep -qxF "MINIME_COMMAND=$2" || exit 0
stat=$(cat "/proc/$1/stat") || exit 0
set -- \${stat##*) }
kill -TERM "-$3"
`;

/**
 * Stops a program whose caller has given up. Uses a separate channel, since sshd ignores signal requests if
 * the login is root. Best effort: the caller already has its error, and if the host is gone there is nothing
 * to stop.
 */
export function terminate(context: ExecuteContext, marker: string, pid: string): void {
  if (!PROCESS_ID.test(pid) || context.lost.aborted) return;
  const { rights, client, host, logger } = context;
  const line = commandLine(['/bin/sh', '-c', TERMINATE_SCRIPT, 'minime', pid, marker], rights.elevation);
  openChannel(client, line.text, host).then(
    (channel) => {
      const timer = setTimeout(() => channel.close(), 10_000);
      channel.on('close', () => clearTimeout(timer));
      channel.resume();
      channel.stderr.resume();
      channel.end(
        rights.elevation === 'sudo-password' ? `${rights.password ?? ''}\n${line.stdinPrefix}` : '',
      );
    },
    (error: unknown) =>
      logger.debug({ err: error }, 'a program that was given up on could not be told to stop'),
  );
}
