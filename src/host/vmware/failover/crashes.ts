import { hasPassed } from '../../../contract/vmware/probe.ts';
import { pause } from '../../../util/time.ts';
import { nextRestartAt, rememberedMs } from '../../failover/shared/crashes.ts';
import type { HostWatch } from '../hostWatch.ts';
import { markOf } from '../vmEnd.ts';
import { entryIn, type Observation } from './observation.ts';
import { close, setPhase } from './phase.ts';
import type { Ended, FailoverState, PendingVm } from './state.ts';

/** The `.vmx` of a VM that went off is asked for this long. */
const markMs = 30_000;

export const isUnread = ({ held, unread }: PendingVm): boolean => held !== undefined && unread === true;

/**
 * What becomes of a VM that went off without the mark of a clean shutdown. That means a crash only on a host whose probe
 * has shown that a hard power-off leaves the mark too. Notes the crash in the state.
 */
export function afterEnd(
  failover: FailoverState,
  { now, policy, statuses }: Observation,
  { host, vm: { vmx }, mark }: Ended,
): Pick<PendingVm, 'held' | 'unread' | 'crashed' | 'nextTry'> {
  if (mark === 'unread')
    return {
      held: `It has stopped, and Minime cannot read on ${host} whether it was shut down.`,
      unread: true,
    };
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

/** Finds out whether a VM that went off was shut down. Never rejects. */
export async function readMark(
  failover: FailoverState,
  ended: Ended,
  watch: HostWatch,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = watch.reached.host;
  try {
    const mark = await markOf(watch, ended.vm);
    // A VM that an admin has started again has no such mark either.
    if (mark !== 'clean' && entryIn(await watch.refresh(), ended.vm.vmx)?.power === 'off') ended.mark = mark;
    else failover.ended = failover.ended.filter((each) => each !== ended);
  } catch {
    if (clock.now() - ended.at > markMs) ended.mark = 'unread';
    else await pause(clock, 5000, { signal });
  }
}

/** For a VM that is held because its mark could not be read. Rejects while that lasts. */
export async function readMarkAgain(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  watch: HostWatch,
): Promise<void> {
  const mark = await markOf(watch, vm);
  if (entryIn(await watch.refresh(), vm.vmx)?.power !== 'off' || !isUnread(vm)) return;
  if (mark === 'clean')
    return close(failover, observation, vm, 'not-wanted', { reasons: ['It was shut down.'] });
  const { held, ...restart } = afterEnd(failover, observation, { host: vm.from, vm, at: vm.since, mark });
  Object.assign(vm, restart, { unread: undefined });
  setPhase(
    observation,
    vm,
    held === undefined ? 'to-plan' : 'held',
    held ?? `${vm.from} shows that it has crashed`,
  );
}
