import type ssh2 from 'ssh2';
import type { MinimeError } from '../../../../src/contract/errors.ts';
import { cancelled, tooSlow } from '../errors.ts';
import { type CommandLine, PROCESS_ID, SUDO_PROMPT } from './commandLine.ts';
import { type ExecuteContext, MAX_NOISE } from './execute.ts';
import { neverStarted, stalledStart } from './startFailure.ts';
import { StartFilter } from './startFilter.ts';
import { sudoAsksAgain } from './sudo.ts';

export interface Opening {
  line: CommandLine;
  preamble: string;
  /** Milliseconds to wait for the preamble. */
  timeoutMs: number;
  signal: AbortSignal | undefined;
  /** Filters the noise on standard error. The caller feeds it, with a listener that it added before. */
  err: StartFilter;
  /** Creates the error for a program that started but ended before its preamble. */
  endedEarly: () => MinimeError;
  onTerminal: boolean;
  /**
   * Called before a rejection if the program may still be running, with its process id, or with an empty
   * string if that is unknown.
   */
  stop: (pid: string) => void;
}

/**
 * Waits for the start marker, then for the program's preamble line. Pauses the channel and resolves with the
 * bytes after the preamble and the program's process id.
 */
export function awaitPreamble(
  context: ExecuteContext,
  channel: ssh2.ClientChannel,
  opening: Opening,
): Promise<{ rest: Buffer; pid: string }> {
  const { rights, host, lost } = context;
  const { line, signal, err } = opening;
  const out = new StartFilter(line.marker, { tail: PROCESS_ID });
  // The filter expects the preamble after a newline, but it is at the very start of the program's output.
  const greeting = new StartFilter(opening.preamble);
  greeting.push(Buffer.from('\n'));

  return new Promise((resolve, reject) => {
    const settle = (finish: () => void) => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      lost.removeEventListener('abort', onLost);
      channel.removeListener('data', onData);
      channel.stderr.removeListener('data', onError);
      channel.removeListener('close', onClose);
      finish();
    };
    const giveUp = (error: unknown) =>
      settle(() => {
        channel.resume();
        opening.stop(out.tail);
        reject(error);
      });
    const onAbort = () => giveUp(cancelled(host));
    const onLost = () => settle(() => reject(lost.reason));
    const onClose = () =>
      setImmediate(() =>
        settle(() => {
          if (lost.aborted) reject(lost.reason);
          else reject(out.started ? opening.endedEarly() : neverStarted(host, out, err));
        }),
      );
    const onData = (chunk: Buffer) => {
      const wasStarted = out.started;
      const own = out.push(chunk);
      if (opening.onTerminal && out.noise.includes(SUDO_PROMPT)) sendPassword();
      if (!wasStarted && out.started) channel.write(line.stdinPrefix);
      const rest = own === null ? null : greeting.push(own);
      if (rest !== null) {
        channel.pause();
        settle(() => resolve({ rest, pid: out.tail }));
      } else if (out.dropped + greeting.dropped > MAX_NOISE) {
        giveUp(neverStarted(host, out.started ? greeting : out, err));
      }
    };
    const onError = () => {
      if (sudoAsksAgain(err)) giveUp(neverStarted(host, out, err));
    };
    const timer = setTimeout(
      () =>
        giveUp(
          out.started
            ? tooSlow(host, 'Starting the program', opening.timeoutMs)
            : stalledStart(context, out, err, opening.timeoutMs),
        ),
      opening.timeoutMs,
    );
    signal?.addEventListener('abort', onAbort);
    lost.addEventListener('abort', onLost);
    channel.on('close', onClose);
    channel.on('data', onData);
    channel.stderr.on('data', onError);
    let isSent = rights.elevation !== 'sudo-password';
    const sendPassword = () => {
      if (isSent) return;
      isSent = true;
      channel.write(`${rights.password ?? ''}\n`);
    };
    // In a terminal, sudo discards input that arrives before its prompt.
    if (!opening.onTerminal) sendPassword();
    if (lost.aborted) onLost();
    else if (signal?.aborted) onAbort();
  });
}
