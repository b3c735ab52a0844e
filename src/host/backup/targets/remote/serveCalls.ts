import { setMaxListeners } from 'node:events';
import { type Readable } from 'node:stream';
import { type CancellationToken, ResponseError } from 'vscode-jsonrpc/node';
import { z } from 'zod';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { Pace } from '../../../adapters/linux/ssh/ssh.ts';
import { boundedConnection } from '../../../util/boundedConnection.ts';
import { type Calls, type Failure, progressType, REPOSITORY_PREAMBLE } from './protocol.ts';
import { bytesIn, withBytes } from './withBytes.ts';

interface Context {
  signal: AbortSignal;
  onProgress: (bytes: number) => void;
}

export interface Streams {
  input: Readable;
  output: NodeJS.WritableStream;
  /** Holds the answers back, so that all hosts that use this one together keep to its limit. */
  pace?: Pace | undefined;
}

export type Handlers<C extends Calls> = {
  [K in keyof C]: (params: z.infer<C[K]['params']>, context: Context) => Promise<z.infer<C[K]['result']>>;
};

/** In the range that JSON-RPC reserves for servers. `data` holds the actual error. */
const errorCode = -32_000;
const progressToken = z.object({ progressToken: z.string().optional() });

/** Answers a `RepositoryConnection` until the input ends. */
export async function serveCalls<C extends Calls>(
  calls: C,
  handlers: Handlers<C>,
  { input, output, pace }: Streams,
  cleanUp?: () => Promise<void>,
): Promise<void> {
  const connection = boundedConnection(input, output, { codec: withBytes });

  const gone = new AbortController();
  // Each request listens until it ends, and a host sends many at a time.
  setMaxListeners(0, gone.signal);
  for (const [name, call] of Object.entries(calls)) {
    // Each handler takes what the schema of the same name returns.
    const handle = handlers[name] as (params: unknown, context: Context) => Promise<unknown>;
    connection.onRequest(name, async (given: unknown, token: CancellationToken) => {
      const stop = new AbortController();
      const end = (): void => stop.abort();
      const cancellation = token.onCancellationRequested(end);
      gone.signal.addEventListener('abort', end, { once: true });
      try {
        const params = call.params.safeParse(given);
        if (!params.success) throw unclear(name);
        const wanted = progressToken.parse(given).progressToken;
        const onProgress = (bytes: number): void => {
          if (wanted === undefined) return;
          // The host may have disconnected, which ends this program in a moment.
          connection.sendProgress(progressType, wanted, bytes).catch(() => undefined);
        };
        const result = await handle(params.data, { signal: stop.signal, onProgress });
        await pace?.(bytesIn(given) + bytesIn(result));
        return result;
      } catch (error) {
        return new ResponseError(errorCode, 'failed', failureOf(error));
      } finally {
        cancellation.dispose();
        gone.signal.removeEventListener('abort', end);
      }
    });
  }
  const closed = new Promise<void>((resolve) => connection.onClose(resolve));
  // If an answer cannot be delivered, this program must still clean up before it exits.
  connection.onError(() => undefined);
  output.on('error', () => undefined);
  output.write(`${REPOSITORY_PREAMBLE}\n`);
  connection.listen();
  await closed;
  gone.abort();
  await cleanUp?.();
  connection.dispose();
}

function failureOf(error: unknown): Failure {
  const { code, path, message } = error as NodeJS.ErrnoException;
  if (error instanceof MinimeError || typeof code !== 'string') return { info: toErrorInfo(error) };
  return { system: { code, message, path } };
}

export async function done(work: Promise<unknown> | undefined): Promise<Record<string, never>> {
  await work;
  return {};
}

const unclear = (name: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `The parameters of ${name} are not what they should be.`,
  });
