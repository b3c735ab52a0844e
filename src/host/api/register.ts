import {
  type CancellationToken,
  type MessageConnection,
  ProgressType,
  ResponseError,
} from 'vscode-jsonrpc/node';
import { z } from 'zod';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { EffectOf } from '../../contract/host-api/callEffects.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { type Caller, logChange } from './logChange.ts';

export interface CallContext {
  signal: AbortSignal;
  onProgress: (message: string) => void;
}

export type Handler<P, R> = (params: P, context: CallContext) => Promise<R>;

/** A call may carry a progress token beside its parameters. */
const progressTokenSchema = z.object({ progressToken: z.union([z.string(), z.number()]).optional() });
const progressType = new ProgressType<{ message: string }>();

/** In the range that JSON-RPC reserves for servers. `data` holds the kind of error. */
const errorCode = -32000;

/** A call as one caller may make it. */
export interface Call {
  name: string;
  schema: z.ZodType;
  /** This and the handler take the parameters that the schema produces. */
  effect: EffectOf<never>;
  handler: Handler<never, unknown>;
  caller: Caller;
}

/**
 * Checks the parameters of a call, logs it if it changes something, and answers it. Every call that this program
 * answers goes through here.
 */
export async function answerCall(
  host: Host,
  { name, schema, effect, handler, caller }: Call,
  given: unknown,
  context: CallContext,
): Promise<unknown> {
  const params = checkParams(name, schema, given) as never;
  // The line comes first, since a call may power this host off, or never end.
  if ((typeof effect === 'function' ? effect(params) : effect) === 'changes')
    await logChange(host, caller, { call: name }, params);
  return await handler(params, context);
}

/** Answers calls of this name on a connection, and turns anything thrown into an `ErrorInfo`. */
export function registerCall(connection: MessageConnection, host: Host, call: Call): void {
  const { name } = call;
  connection.onRequest(name, async (given: unknown, token: CancellationToken) => {
    const abort = new AbortController();
    const cancellation = token.onCancellationRequested(() => abort.abort());
    try {
      const { progressToken } = checkParams(name, progressTokenSchema, given);
      const onProgress = (message: string): void => {
        if (progressToken === undefined) return;
        logIfUnsent(host, connection.sendProgress(progressType, progressToken, { message }));
      };
      return await answerCall(host, call, given, { signal: abort.signal, onProgress });
    } catch (error) {
      const info = toErrorInfo(error, { host: await nodeNameOf(host) });
      if (info.kind === 'internal') host.log.error({ error, call: name }, 'cannot complete a call');
      return new ResponseError(errorCode, info.message, info);
    } finally {
      cancellation.dispose();
    }
  });
}

/** Throws `invalid-input` if the parameters do not match. */
export function checkParams<P>(name: string, schema: z.ZodType<P>, given: unknown): P {
  const params = schema.safeParse(given ?? {});
  if (params.success) return params.data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `The parameters of ${name} are not what they should be.`,
    details: z.prettifyError(params.error),
  });
}

/** Only logs a notification that cannot be sent: the caller is gone, and the server ends in a moment. */
export function logIfUnsent(host: Host, sending: Promise<void>): void {
  sending.catch((error: unknown) => host.log.warn({ error }, 'cannot send the answer to a call'));
}
