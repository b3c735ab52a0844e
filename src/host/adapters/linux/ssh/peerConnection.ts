import {
  CancellationTokenSource,
  ErrorCodes,
  type MessageConnection,
  ResponseError,
} from 'vscode-jsonrpc/node';
import type { z } from 'zod';
import { errorInfoSchema, MinimeError } from '../../../../contract/errors.ts';
import {
  DISPATCH_PREAMBLE,
  DISPATCH_PROTOCOL,
  type DispatchCallName,
  type DispatchCallParams,
  type DispatchCallResult,
  dispatchCalls,
} from '../../../../contract/host-api/dispatchProtocol.ts';
import { boundedConnection } from '../../../util/boundedConnection.ts';
import { skipToPreamble } from './preamble.ts';
import type { Transport } from './ssh.ts';

/** An open connection keeps a process running on the other host, so we close it when idle. */
const idleMs = 60_000;
/** One that was opened before the agent there ran is replaced after a minute, at a pause of this length. */
const pauseMs = 2000;

/**
 * JSON-RPC with one `vmcl dispatch`. Validates the other host's answers against the schemas of the protocol.
 */
export class PeerConnection {
  readonly #host: string;
  readonly #transport: Transport;
  readonly #connection: MessageConnection;
  #brokenBy: MinimeError | undefined;
  /** Number of unanswered requests. */
  #asked = 0;
  #idleMs = idleMs;
  #idle: NodeJS.Timeout | undefined;
  #onBreak: () => void = () => undefined;
  /** Resolves when the connection can no longer be used, which may be before its process has ended. */
  readonly broken = new Promise<void>((resolve) => {
    this.#onBreak = resolve;
  });

  private constructor(host: string, transport: Transport) {
    this.#host = host;
    this.#transport = transport;
    this.#connection = boundedConnection(transport.output, transport.input);
    void transport.ended.then((said) => this.#break(noAnswer(host, said)));
    this.#connection.onError(() => this.close());
    this.#connection.onClose(() => this.close());
    this.#connection.listen();
  }

  /** Resolves when the other host has answered `hello`. Rejects with `unreachable` or `protocol-mismatch`. */
  static async open(host: string, transport: Transport): Promise<PeerConnection> {
    try {
      const isVmcl = await Promise.race([
        skipToPreamble(transport.output, DISPATCH_PREAMBLE),
        transport.ended.then(() => false),
      ]);
      if (!isVmcl) {
        transport.stop();
        // The output of ssh ends before ssh does, and only then is its message complete.
        const said = await transport.ended;
        throw noAnswer(host, said === '' ? 'What answers there is not vmcl.' : said);
      }
      const connection = new PeerConnection(host, transport);
      const { host: name, withoutAgent } = await connection.request('hello', { protocol: DISPATCH_PROTOCOL });
      if (name !== host) throw noAnswer(host, `It is ${name} that answers at its address.`);
      if (withoutAgent)
        setTimeout(() => {
          connection.#idleMs = pauseMs;
        }, idleMs).unref();
      return connection;
    } catch (error) {
      transport.stop();
      throw error;
    }
  }

  async request<K extends DispatchCallName>(
    name: K,
    params: DispatchCallParams<K>,
    signal?: AbortSignal,
  ): Promise<DispatchCallResult<K>> {
    if (this.#brokenBy !== undefined) throw this.#brokenBy;
    this.#asked++;
    clearTimeout(this.#idle);
    const cancellation = new CancellationTokenSource();
    const cancel = (): void => cancellation.cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    try {
      const answer = await this.#connection.sendRequest<unknown>(name, params, cancellation.token);
      const schema = dispatchCalls[name].result as unknown as z.ZodType<DispatchCallResult<K>>;
      const result = schema.safeParse(answer);
      if (result.success) return result.data;
      throw otherVersion(this.#host, 'protocol-mismatch', `Its answer to ${name} is not what it should be.`);
    } catch (error) {
      throw this.#asMinimeError(error, name);
    } finally {
      signal?.removeEventListener('abort', cancel);
      if (--this.#asked === 0) this.#idle = setTimeout(() => this.close(), this.#idleMs).unref();
    }
  }

  close(): void {
    this.#transport.stop();
    this.#break(noAnswer(this.#host, 'The connection was closed.'));
  }

  #break(error: MinimeError): void {
    if (this.#brokenBy !== undefined) return;
    this.#brokenBy = error;
    clearTimeout(this.#idle);
    // Rejects all pending requests.
    this.#connection.dispose();
    this.#onBreak();
  }

  #asMinimeError(error: unknown, name: string): MinimeError {
    if (error instanceof MinimeError) return error;
    if (this.#brokenBy !== undefined) return this.#brokenBy;
    if (error instanceof ResponseError && error.code === ErrorCodes.MethodNotFound)
      return otherVersion(this.#host, 'unsupported', `It does not know the request ${name}.`);
    const info = error instanceof ResponseError ? errorInfoSchema.safeParse(error.data).data : undefined;
    if (info !== undefined) return new MinimeError({ host: this.#host, ...info });
    return noAnswer(this.#host, `${name} failed there: ${String(error)}`);
  }
}

/** `unsupported`: the host did nothing. */
const otherVersion = (host: string, kind: 'unsupported' | 'protocol-mismatch', cause: string): MinimeError =>
  new MinimeError({
    kind,
    host,
    message: `${host} runs another version of the host program, and does not understand this host.`,
    cause,
    remedy: 'Update the host program of all hosts from the console.',
  });

export const noAnswer = (host: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    host,
    message: `${host} does not answer.`,
    ...(cause === '' ? {} : { cause }),
    remedy: `Look at systemctl status minime-dispatch on ${host}, and at the heartbeat networks.`,
  });
