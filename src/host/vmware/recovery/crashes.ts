import { hasPassed } from '../../../contract/vmware/probe.ts';
import { minuteMs } from '../../../util/units.ts';
import { nextRestartAt } from '../../recovery/crashes.ts';
import type { Observation } from './observation.ts';
import type { Ended, FailoverState, PendingVm } from './state.ts';

const rememberedMs = 60 * minuteMs;

/**
 * What becomes of a VM that went off without the mark of a clean shutdown. That means a crash only on a host whose probe
 * has shown that a hard power-off leaves the mark too. Notes the crash in the state.
 */
export function afterEnd(
  failover: FailoverState,
  { now, policy, statuses }: Observation,
  { host, vm: { vmx }, mark }: Ended,
): Pick<PendingVm, 'held' | 'crashed' | 'nextTry'> {
  if (mark === 'unread')
    return { held: `It has stopped, and Minime cannot read on ${host} whether it was shut down.` };
  if (mark === 'none') return { held: 'It has stopped, and its .vmx does not say whether it was shut down.' };
  const { known, state } = statuses.get(host) ?? {};
  if (known?.probe?.build !== state?.build || !hasPassed(known?.probe, 'mark'))
    return { held: `It has crashed, or was powered off: ${host} has not proved that it tells these apart.` };
  failover.crashes = [
    ...failover.crashes.filter(({ at }) => at > now - rememberedMs && at <= now),
    { vmx, at: now },
  ];
  const times = failover.crashes.flatMap((each) => (each.vmx === vmx ? each.at : []));
  const at = nextRestartAt(times, policy.failover.restartsPerHour);
  if (at !== undefined) return { crashed: true, nextTry: at > now ? at : undefined };
  const often = times.length === 1 ? 'once' : `${times.length} times`;
  return { held: `It has crashed ${often} within an hour, so it is no longer restarted.` };
}
