import type { Readable } from 'node:stream';
import type { MessageConnection } from 'vscode-jsonrpc/node';
import { dispatchCallEffects } from '../../../contract/host-api/callEffects.ts';
import {
  DISPATCH_PREAMBLE,
  type DispatchCallName,
  dispatchCalls,
} from '../../../contract/host-api/dispatchProtocol.ts';
import type { Host } from '../../host.ts';
import { boundedConnection } from '../../util/boundedConnection.ts';
import { type Call, registerCall } from '../register.ts';
import { dispatchHandlers } from './handlers.ts';

/**
 * Serves another host, `peer`, on a pair of streams until the input ends, then waits for unfinished calls:
 * the host that requested a start may be dead, but the start must still reach a known end.
 */
export async function dispatch(
  host: Host,
  peer: string,
  input: Readable,
  output: NodeJS.WritableStream,
  { withoutAgent }: { withoutAgent?: boolean } = {},
): Promise<void> {
  const connection = boundedConnection(input, output);
  const underWay = new Set<Promise<unknown>>();
  registerAll(connection, host, peer, underWay, dispatchHandlers(host, peer, withoutAgent));
  const closed = new Promise<void>((resolve) => connection.onClose(resolve));
  connection.onError(([error]) => {
    // A host that tries several addresses drops all connections but one, often before this program is up.
    const letGo = underWay.size === 0 && (error as NodeJS.ErrnoException).code === 'EPIPE';
    if (!letGo) host.log.warn({ error, peer }, 'lost the stream to another host');
  });
  // `onError` above logs this. An answer that no one reads must not end this process.
  output.on('error', () => undefined);
  output.write(`${DISPATCH_PREAMBLE}\n`);
  connection.listen();
  await closed;
  await Promise.allSettled(underWay);
  connection.dispose();
}

function registerAll(
  connection: MessageConnection,
  host: Host,
  peer: string,
  underWay: Set<Promise<unknown>>,
  handlers: ReturnType<typeof dispatchHandlers>,
): void {
  for (const name of Object.keys(handlers) as DispatchCallName[]) {
    const handler: Call['handler'] = async (params, context) => {
      const answer = handlers[name](params, context);
      underWay.add(answer);
      try {
        return await answer;
      } finally {
        underWay.delete(answer);
      }
    };
    const [schema, effect] = [dispatchCalls[name].params, dispatchCallEffects[name]];
    registerCall(connection, host, { name, schema, effect, handler, caller: { peer } });
  }
}
