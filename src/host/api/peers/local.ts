import type {
  DispatchCallName,
  DispatchCallParams,
  DispatchCallResult,
} from '../../../contract/host-api/dispatchProtocol.ts';
import { withTimeout } from '../../../util/time.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { PeerCallOptions } from '../../ports/peers.ts';
import { dispatchHandlers } from './handlers.ts';

/** Calls this host itself, within this process, as another host would call it. */
export async function callLocally<K extends DispatchCallName>(
  host: Host,
  name: K,
  params: DispatchCallParams<K>,
  { timeoutMs }: PeerCallOptions,
): Promise<DispatchCallResult<K>> {
  const answer = dispatchHandlers(host, await nodeNameOf(host))[name](params);
  return await withTimeout(answer, timeoutMs, {
    clock: host.clock,
    message: `${name} has not ended within ${timeoutMs / 1000} s.`,
  });
}
