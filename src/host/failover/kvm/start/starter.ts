import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { StartOutcome } from '../../../../contract/vm/startOutcome.ts';
import { withTimeout } from '../../../../util/time.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Peers } from '../../../ports/peers.ts';

/**
 * How much longer than the start's timeout we wait for the answer. The other host gives up by itself when the
 * start times out, and then needs this long to check the VM and answer.
 */
const graceMs = 20_000;
/** The extra time after which we give up a call that has not even ended by its own timeout. */
const stuckCallMs = 1000;
/** Errors of these kinds are answers too: the other host confirms that it did not start the VM. */
const refusalKinds: readonly string[] = ['invalid-input', 'not-permitted', 'unsupported'];

/** The outcome is `unknown` if the host gave no answer, so that the VM may be running there. */
export type StartResult = StartOutcome | { outcome: 'unknown'; reason: string };

export interface StartRequest {
  host: string;
  /** The host from whose quorum disk the definition comes. */
  home: string;
  /** The host that the VM belongs to, which may be neither `host` nor `home`. See `vm.start`. */
  belongsTo: string;
  definition: Buffer;
  /** Set if the VM's disks are local, so that any host but `home` can start it only from a replica. */
  replicated?: true | undefined;
  timeoutS: number;
  /** The latest time to start, in Unix milliseconds by the clock of `host`. See `vm.start`. */
  until: number;
  /** Aborted once the host is known to be dead, so that we stop waiting for it. */
  dead: AbortSignal;
}

/**
 * Asks a host to start a VM, and returns how that ended. Never rejects: an error that does not prove that the
 * VM stayed off gives the outcome `unknown`.
 */
export async function startOn(peers: Peers, clock: Clock, request: StartRequest): Promise<StartResult> {
  const { host, home, belongsTo, definition, timeoutS, until, dead } = request;
  const timeoutMs = timeoutS * 1000 + graceMs;
  try {
    const params = {
      home,
      belongsTo,
      definition: definition.toString('base64'),
      timeoutS,
      until,
      replicated: request.replicated,
    };
    const asked = peers.call(host, 'vm.start', params, { timeoutMs, signal: dead });
    return await Promise.race([withTimeout(asked, timeoutMs + stuckCallMs, { clock }), untilDead(dead)]);
  } catch (error) {
    if (dead.aborted) return { outcome: 'unknown', reason: `${host} died.` };
    const { kind, message, cause } = toErrorInfo(error, { host });
    const reason = [message, cause].filter((part) => part !== undefined).join(' ');
    if (error instanceof MinimeError && refusalKinds.includes(kind)) return { outcome: 'failed', reason };
    return { outcome: 'unknown', reason };
  }
}

/** Rejects once `dead` is aborted. */
function untilDead(dead: AbortSignal): Promise<never> {
  const died = new Promise<never>((_resolve, reject) => {
    const onDeath = (): void => reject(new Error('it died'));
    if (dead.aborted) onDeath();
    else dead.addEventListener('abort', onDeath, { once: true });
  });
  // This only keeps the rejection from counting as unhandled. The caller still gets it from `died`.
  died.catch(() => undefined);
  return died;
}
