import {
  CancellationTokenSource,
  ErrorCodes,
  type MessageConnection,
  ResponseError,
} from 'vscode-jsonrpc/node';
import type { z } from 'zod';
import { MinimeError } from '../../../../contract/errors.ts';
import { skipToPreamble } from '../../../adapters/linux/ssh/preamble.ts';
import type { Transport } from '../../../adapters/linux/ssh/ssh.ts';
import { boundedConnection } from '../../../util/boundedConnection.ts';
import type { Failures } from './failures.ts';
import {
  type CallResult,
  type Calls,
  failureSchema,
  progressType,
  REPOSITORY_PREAMBLE,
  REPOSITORY_PROTOCOL,
  repositoryCalls,
} from './protocol.ts';
import { bytesIn, withBytes } from './withBytes.ts';

interface AskOptions {
  signal?: AbortSignal;
  /** Gets the number of bytes just read there. */
  onProgress?: (bytes: number) => void;
}

/**
 * A connection to one `vmcl backup serve`. Everything it receives is checked against the schemas of the
 * protocol.
 */
export class RepositoryConnection<C extends Calls = typeof repositoryCalls> {
  readonly #calls: C;
  readonly #failures: Failures;
  readonly #transport: Transport;
  readonly #connection: MessageConnection;
  #brokenBy: MinimeError | undefined;
  #lastToken = 0;
  /** Resolves when the connection is no longer usable. */
  readonly broken: Promise<void>;

  private constructor(calls: C, failures: Failures, transport: Transport) {
    this.#calls = calls;
    this.#failures = failures;
    this.#transport = transport;
    this.#connection = boundedConnection(transport.output, transport.input, { codec: withBytes });
    this.broken = transport.ended.then((said) => this.#break(failures.lost(said)));
    this.#connection.onError(() => this.close());
    this.#connection.onClose(() => transport.stop());
    this.#connection.listen();
  }

  /** If the other side does not answer, rejects with the reason. */
  static async open<C extends Calls>(
    calls: C,
    failures: Failures,
    transport: Transport,
  ): Promise<RepositoryConnection<C>> {
    const isThere = await Promise.race([
      skipToPreamble(transport.output, REPOSITORY_PREAMBLE),
      transport.ended.then(() => false),
    ]);
    if (isThere) return new RepositoryConnection(calls, failures, transport);
    transport.stop();
    throw failures.refusal(await transport.ended);
  }

  /** Rejects with `protocol-mismatch`, or with the reason why the repository there cannot be opened. */
  async hello(this: RepositoryConnection): Promise<CallResult<'hello'>> {
    const answer = await this.ask('hello', { protocol: REPOSITORY_PROTOCOL });
    if (answer.protocol !== REPOSITORY_PROTOCOL) throw this.#failures.otherProgram();
    return answer;
  }

  async ask<K extends keyof C & string>(
    name: K,
    params: z.infer<C[K]['params']>,
    { signal, onProgress }: AskOptions = {},
  ): Promise<z.infer<C[K]['result']>> {
    if (this.#brokenBy !== undefined) throw this.#brokenBy;
    const cancellation = new CancellationTokenSource();
    const cancel = (): void => cancellation.cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    const progressToken = String(++this.#lastToken);
    const telling =
      onProgress === undefined
        ? undefined
        : this.#connection.onProgress(progressType, progressToken, (bytes) => onProgress(Number(bytes)));
    try {
      const asked = telling === undefined ? params : { ...params, progressToken };
      const answer = await this.#connection.sendRequest<unknown>(name, asked, cancellation.token);
      // Afterwards, so that calls keep their order. Callers have only a few on their way.
      await this.#transport.pace?.(bytesIn(params) + bytesIn(answer));
      const schema = this.#calls[name]?.result as z.ZodType<z.infer<C[K]['result']>>;
      const result = schema.safeParse(answer);
      if (result.success) return result.data;
      throw this.#failures.otherProgram();
    } catch (error) {
      signal?.throwIfAborted();
      throw this.#explained(error);
    } finally {
      telling?.dispose();
      signal?.removeEventListener('abort', cancel);
    }
  }

  close(): void {
    this.#transport.stop();
    this.#break(this.#failures.lost(''));
  }

  #break(error: MinimeError): void {
    if (this.#brokenBy !== undefined) return;
    this.#brokenBy = error;
    // Rejects all pending calls.
    this.#connection.dispose();
  }

  #explained(error: unknown): unknown {
    if (error instanceof MinimeError) return error;
    if (error instanceof ResponseError && error.code === ErrorCodes.MethodNotFound)
      return this.#failures.otherProgram();
    const failure = error instanceof ResponseError ? failureSchema.safeParse(error.data).data : undefined;
    if (failure === undefined) return this.#brokenBy ?? this.#failures.lost(String(error));
    if ('info' in failure) return new MinimeError(failure.info);
    // The same error as if a file system of this host had reported it.
    const { message, ...system } = failure.system;
    return Object.assign(new Error(message), system);
  }
}
