import type { Duplex } from 'node:stream';
import {
  CancellationTokenSource,
  createMessageConnection,
  ErrorCodes,
  ProgressType,
  ResponseError,
  StreamMessageWriter,
} from 'vscode-jsonrpc/node';
import { z } from 'zod';
import { errorInfoSchema, MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { findingSchema } from '../../../src/contract/finding.ts';
import {
  type HostCallName,
  type HostCallParams,
  type HostCallResult,
  hostCalls,
  hostEvents,
} from '../../../src/contract/host-api/hostProtocol.ts';
import { timeLimit } from '../../../src/util/timeLimit.ts';
import { BoundedMessageReader } from './messageReader.ts';

const progressSchema = z.object({ message: z.string() });

const uncheckedStatusSchema = z.object({
  /** Unix milliseconds, by the clock of the host. */
  at: z.number(),
  sections: z.record(z.string(), z.unknown()),
  errors: z.array(findingSchema),
});
export type UncheckedStatus = z.infer<typeof uncheckedStatusSchema>;

export interface HostCallOptions {
  signal?: AbortSignal;
  /** Milliseconds until the call rejects with `timeout`. Default: never. */
  timeoutMs?: number | undefined;
  onProgress?: (message: string) => void;
}

export type SectionNotice = z.infer<(typeof hostEvents)['section']>;

/**
 * JSON-RPC with one `vmcl serve`. Everything the host sends is validated against the schemas of the protocol.
 */
export interface VmclClient {
  /**
   * Rejects with the host's own MinimeError, `timeout`, `cancelled`, or `unreachable` if the stream ended.
   */
  call<K extends HostCallName>(
    name: K,
    params: HostCallParams<K>,
    options?: HostCallOptions,
  ): Promise<HostCallResult<K>>;
  /** Like the call of the same name, but an invalid section does not invalidate the others. */
  subscribe(options?: HostCallOptions): Promise<UncheckedStatus>;
  /** Resolves when the calls that were made so far have ended. */
  settled(): Promise<unknown>;
  dispose(): void;
}

export interface VmclClientEvents {
  /** Called for every complete message, whatever it contains. */
  onHeard: () => void;
  onSection: (notice: SectionNotice) => void;
  /** Called when the stream is unusable: it has ended, or the data violates the protocol. */
  onBroken: (error: MinimeError) => void;
}

const messageProgress = new ProgressType<unknown>();

export function createVmclClient(stream: Duplex, label: string, events: VmclClientEvents): VmclClient {
  let brokenBy: MinimeError | null = null;
  let lastToken = 0;
  const underWay = new Map<number, Promise<unknown>>();

  // Must be registered before the listeners of reader and writer, which cannot distinguish a broken stream
  // from an invalid message. Never removed, since an error of a stream without a listener would end the
  // process.
  stream.on('error', () => broken(ended(label)));

  const connection = createMessageConnection(
    new BoundedMessageReader(stream),
    new StreamMessageWriter(stream),
    undefined,
    {
      messageStrategy: {
        handleMessage(message, next) {
          events.onHeard();
          return next(message);
        },
      },
    },
  );

  const broken = (error: MinimeError) => {
    if (brokenBy !== null) return;
    brokenBy = error;
    connection.dispose();
    events.onBroken(error);
  };

  // With a message, sending that message failed. Without one, the received data was invalid.
  connection.onError(([error, message]) =>
    broken(message === undefined ? notTheProtocol(label, error.message) : ended(label)),
  );
  connection.onClose(() => broken(ended(label)));
  connection.onNotification('section', (params: unknown) => {
    const notice = hostEvents.section.safeParse(params);
    if (notice.success) events.onSection(notice.data);
    else broken(notTheProtocol(label, z.prettifyError(notice.error)));
  });
  connection.listen();

  const request = async <T>(
    name: HostCallName,
    params: object,
    result: z.ZodType<T>,
    options: HostCallOptions,
  ): Promise<T> => {
    if (brokenBy !== null) throw brokenBy;
    // The host could begin before it learns that the call was cancelled.
    if (options.signal?.aborted === true) throw cancelled(label);
    const cancellation = new CancellationTokenSource();
    const end = endOf(options, label, name);
    const token = ++lastToken;
    const progress =
      options.onProgress === undefined
        ? null
        : connection.onProgress(messageProgress, token, (value) => {
            const parsed = progressSchema.safeParse(value);
            if (parsed.success) options.onProgress?.(parsed.data.message);
          });
    try {
      const sent = connection.sendRequest<unknown>(
        name,
        progress === null ? params : { ...params, progressToken: token },
        cancellation.token,
      );
      const answer = Promise.race([sent, end.promise]);
      underWay.set(token, answer);
      return result.parse(await answer);
    } catch (thrown) {
      cancellation.cancel();
      throw brokenBy ?? asMinimeError(thrown, label, name);
    } finally {
      underWay.delete(token);
      end.clear();
      progress?.dispose();
    }
  };

  return {
    call: <K extends HostCallName>(name: K, params: HostCallParams<K>, callOptions: HostCallOptions = {}) =>
      // The type of the map pairs each name with its result, but TypeScript cannot express that when indexing
      // by a type parameter.
      request(name, params, hostCalls[name].result as unknown as z.ZodType<HostCallResult<K>>, callOptions),
    subscribe: (callOptions = {}) => request('subscribe', {}, uncheckedStatusSchema, callOptions),
    settled: () => Promise.allSettled(underWay.values()),
    dispose() {
      brokenBy ??= ended(label);
      connection.dispose();
    },
  };
}

/** A promise that rejects on cancellation or timeout. Otherwise it stays pending and is discarded. */
function endOf(options: HostCallOptions, label: string, name: string) {
  let clear: () => void = () => undefined;
  const promise = new Promise<never>((_, reject) => {
    const cancel = () => reject(cancelled(label));
    const expire = () =>
      reject(
        new MinimeError({
          kind: 'timeout',
          host: label,
          message: `${label} did not answer in time.`,
          cause: `vmcl gave no answer to ${name} within ${options.timeoutMs} ms.`,
        }),
      );
    const limit = options.timeoutMs === undefined ? undefined : timeLimit(options.timeoutMs, expire);
    options.signal?.addEventListener('abort', cancel, { once: true });
    clear = () => {
      limit?.cancel();
      options.signal?.removeEventListener('abort', cancel);
    };
  });
  promise.catch(() => undefined); // It may reject before the race starts. The race then reports it.
  return { promise, clear: () => clear() };
}

function asMinimeError(thrown: unknown, label: string, name: string): MinimeError {
  if (thrown instanceof MinimeError) return thrown;
  if (thrown instanceof ResponseError && thrown.code === ErrorCodes.MethodNotFound) {
    return new MinimeError({
      kind: 'unsupported',
      host: label,
      message: `The host program on ${label} is too old for this.`,
      cause: `It does not know the request ${name}.`,
      remedy: 'Update the host program on the Overview.',
    });
  }
  if (thrown instanceof ResponseError) {
    const info = errorInfoSchema.safeParse(thrown.data);
    return new MinimeError(
      info.success
        ? { host: label, ...info.data }
        : { kind: 'tool-failed', host: label, message: `vmcl failed at ${name}.`, cause: thrown.message },
      { cause: thrown },
    );
  }
  if (thrown instanceof z.ZodError) {
    return notTheProtocol(label, `The answer to ${name}: ${z.prettifyError(thrown)}`);
  }
  return new MinimeError(toErrorInfo(thrown, { host: label }), { cause: thrown });
}

function notTheProtocol(label: string, cause: string): MinimeError {
  return new MinimeError({
    kind: 'protocol-mismatch',
    host: label,
    message: `What vmcl on ${label} says cannot be understood.`,
    cause,
    remedy: 'Update the host program on the Overview.',
  });
}

const cancelled = (label: string): MinimeError =>
  new MinimeError({ kind: 'cancelled', host: label, message: 'The operation was cancelled.' });

function ended(label: string): MinimeError {
  return new MinimeError({
    kind: 'unreachable',
    host: label,
    message: `The session with vmcl on ${label} has ended.`,
  });
}
