import { Duplex } from 'node:stream';
import type ssh2 from 'ssh2';
import type { TerminalSize } from '../../../../src/contract/console-api/stream.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { RemoteStream, RemoteTerminal } from '../remoteHost.ts';
import { onExit, openChannel, openShell } from './channel.ts';
import { commandLine } from './commandLine.ts';
import { type ExecuteContext, terminate } from './execute.ts';
import { awaitPreamble } from './preamble.ts';
import { StartFilter } from './startFilter.ts';

/** Characters of standard error kept for the error report. */
const KEPT_STDERR = 64 * 1024;

/** The same for a terminal, where errors are mixed with all other output. */
const KEPT_TERMINAL = 1000;

/** Milliseconds for a program to end by itself after its standard input was closed. */
const CLOSE_GRACE = 3_000;

export interface StreamOptions {
  signal?: AbortSignal;
  timeoutMs: number;
  /** Runs the program in a terminal of this size. Standard output and error are then combined. */
  size?: TerminalSize;
}

/** Starts a program and waits for its preamble line. See `RemoteHost.openStream`. */
export async function openRemoteStream(
  context: ExecuteContext,
  argv: readonly string[],
  preamble: string,
  options: StreamOptions,
): Promise<RemoteTerminal> {
  const { host, lost } = context;
  const line = commandLine(argv, context.rights.elevation);
  const channel = await openChannel(context.client, line.text, host, options.size);
  const err = new StartFilter(line.marker, line);
  let stderr = '';
  let exit: number | null = null;
  channel.stderr.on('data', (chunk: Buffer) => {
    const own = err.push(chunk);
    if (own !== null) stderr = (stderr + own.toString('utf8')).slice(-KEPT_STDERR);
  });
  onExit(channel, (code) => {
    exit = code;
  });
  const ended = () => programEnded(host, argv[0] ?? '', exit, stderr);
  const stop = (pid: string) => {
    channel.close();
    terminate(context, line.marker, pid);
  };

  const { rest, pid } = await awaitPreamble(context, channel, {
    line,
    preamble,
    err,
    stop,
    endedEarly: ended,
    timeoutMs: options.timeoutMs,
    signal: options.signal,
    onTerminal: options.size !== undefined,
  });
  if (options.size !== undefined) {
    channel.on('data', (chunk: Buffer) => {
      stderr = (stderr + chunk.toString('utf8')).slice(-KEPT_TERMINAL);
    });
  }
  return handOver(channel, {
    first: rest,
    lost,
    signal: options.signal,
    failure: () => (exit === 0 ? null : ended()),
    end: () => ({ code: exit, stderr }),
    // Closing the terminal sends SIGHUP, which ends the program.
    stop: () => (options.size === undefined ? stop(pid) : channel.close()),
    graceMs: options.size === undefined ? CLOSE_GRACE : 0,
  });
}

/**
 * Starts the account's login shell in a terminal. Its exit code is ignored, since it is only that of the last
 * command.
 */
export async function openRemoteShell(
  { client, host, lost }: Pick<ExecuteContext, 'client' | 'host' | 'lost'>,
  size: TerminalSize,
  signal: AbortSignal | undefined,
): Promise<RemoteTerminal> {
  const channel = await openShell(client, host, size);
  let exit: number | null = null;
  onExit(channel, (code) => {
    exit = code;
  });
  return handOver(channel, {
    first: Buffer.alloc(0),
    lost,
    signal,
    graceMs: 0,
    failure: () => null,
    end: () => ({ code: exit, stderr: '' }),
    stop: () => channel.close(),
  });
}

interface HandOver {
  /** Bytes already read from the channel. */
  first: Buffer;
  lost: AbortSignal;
  signal: AbortSignal | undefined;
  /** Why the program failed. Null if it ended normally. */
  failure: () => MinimeError | null;
  end: () => { code: number | null; stderr: string };
  /** Ends the program. */
  stop: () => void;
  /** Milliseconds for the program to end by itself. */
  graceMs: number;
}

function handOver(channel: ssh2.ClientChannel, options: HandOver): RemoteTerminal {
  const { lost, signal, failure, stop, graceMs } = options;
  const stream = new ChannelDuplex(channel, options.first);
  let asked = false;
  const close = () => {
    if (asked) return;
    asked = true;
    channel.end();
    stream.finish();
    const timer = setTimeout(stop, graceMs);
    channel.on('close', () => clearTimeout(timer));
  };
  signal?.addEventListener('abort', close, { once: true });
  const closed = new Promise<Awaited<RemoteStream['closed']>>((resolve) => {
    const finish = (error: unknown) => {
      signal?.removeEventListener('abort', close);
      lost.removeEventListener('abort', onLost);
      stream.finish();
      resolve({ ...options.end(), ...(!asked && error instanceof MinimeError ? { error: error.info } : {}) });
    };
    const onLost = () => finish(lost.reason);
    lost.addEventListener('abort', onLost);
    // If the connection breaks, its channels close before the reason is known.
    channel.on('close', () => setImmediate(() => (lost.aborted ? onLost() : finish(failure()))));
    if (lost.aborted) onLost();
  });
  const resize = ({ columns, rows }: TerminalSize) => {
    if (!asked) channel.setWindow(rows, columns, 0, 0);
  };
  return { stream, closed, close, resize };
}

function programEnded(host: string, program: string, code: number | null, stderr: string): MinimeError {
  return new MinimeError({
    kind: 'tool-failed',
    host,
    message: `${program} on ${host} ended${code === null ? '' : ` with exit code ${code}`}.`,
    ...(stderr.trim() === ''
      ? {}
      : { cause: stderr.trim().split('\n').at(-1) ?? '', details: stderr.slice(-4000) }),
    remedy: 'See the details, and the log on the host (journalctl).',
  });
}

/**
 * The program's stdin and stdout as a normal stream with backpressure. The channel of ssh2 never completes a
 * write after its end, and its `destroy` does not behave like Node's.
 *
 * However the program ends, the stream just ends. `RemoteStream.closed` reports the reason.
 */
class ChannelDuplex extends Duplex {
  readonly #channel: ssh2.ClientChannel;
  #over = false;

  /** `channel` is paused. `first` has already been read from it. */
  constructor(channel: ssh2.ClientChannel, first: Buffer) {
    super({ allowHalfOpen: true });
    this.#channel = channel;
    this.on('error', () => undefined); // writes after the end fail, which can be ignored (see above)
    if (first.length > 0) this.push(first);
    channel.on('data', (chunk: Buffer) => {
      if (!this.#over && !this.push(chunk)) channel.pause();
    });
    channel.on('end', () => this.finish());
    channel.resume();
  }

  /**
   * Ends the stream now, even if the channel still holds data: a channel that nobody reads never reports its
   * end.
   */
  finish(): void {
    if (this.#over) return;
    this.#over = true;
    this.push(null);
    this.end();
    this.#channel.resume();
  }

  override _read(): void {
    this.#channel.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: (error?: Error | null) => void): void {
    this.#channel.write(chunk, callback);
  }

  override _final(callback: (error?: Error | null) => void): void {
    this.#channel.end();
    callback();
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#channel.close();
    callback(error);
  }
}
