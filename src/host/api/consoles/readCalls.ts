import pLimit, { type LimitFunction } from 'p-limit';
import { MinimeError } from '../../../contract/errors.ts';
import type { HostCallName } from '../../../contract/host-api/hostProtocol.ts';
import { limits } from '../../../contract/limits.ts';
import type { Host } from '../../host.ts';
import type { Handler } from '../register.ts';

/**
 * What `vmcl serve --read-only` answers. None of these calls changes anything, and none gives away a key or the
 * content of a VM.
 */
const readCalls: ReadonlySet<HostCallName> = new Set([
  ...(['hello', 'status', 'subscribe', 'load.history', 'logbook.read', 'failover.get'] as const),
  ...(['vm.needs', 'vm.snapshots', 'vm.targets', 'vm.startTargets'] as const),
  ...(['fence.devices', 'manifest.verify'] as const),
]);

/** One for all connections to a host, since an account can open any number of them. */
const turns = new WeakMap<Host, LimitFunction>();

/**
 * A handler that refuses if the call could change something. Other calls take turns, so that they leave the agent time
 * for the other hosts.
 */
export function readOnlyHandler<P, R>(host: Host, name: HostCallName, handler: Handler<P, R>): Handler<P, R> {
  if (!readCalls.has(name)) return () => Promise.reject(new MinimeError(onlyLooks));
  // Costs nothing, and a console without an answer to it takes the host program for broken.
  if (name === 'hello') return handler;
  const turn = turns.get(host) ?? pLimit(limits.readOnlyCallsAtOnce.value);
  turns.set(host, turn);
  return (params, context) =>
    turn.pendingCount < limits.readOnlyCallsWaiting.value
      ? turn(() => handler(params, context))
      : Promise.reject(new MinimeError(tooMany));
}

const tooMany = {
  kind: 'busy' as const,
  message: 'Read-only accounts ask this host too much at once.',
  cause: `${limits.readOnlyCallsWaiting.value} of their calls are waiting.`,
  remedy: 'Try again. If it stays so, look for a program that calls "vmcl serve --read-only".',
};

const onlyLooks = {
  kind: 'not-permitted' as const,
  message: 'This host lets you look, but not change anything.',
  cause: 'It was added to Minime as read-only.',
  remedy: 'Remove it from the console, and add it again with an account that has root access.',
};
