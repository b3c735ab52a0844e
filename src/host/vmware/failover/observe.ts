import { isAwaited } from './afterSiteStop.ts';
import { afterEnd } from './crashes.ts';
import { type LostVm, openIncident } from './incident.ts';
import { addRunning, isNewBoot, noteRunning } from './noteRunning.ts';
import { type HostStatus, hostsRunning, type Observation } from './observation.ts';
import { close } from './phase.ts';
import { settle } from './settle.ts';
import { entryOf, type FailoverState, type HostEntry, isStale } from './state.ts';
import { asLost, isFree, isWanted } from './vmVerdict.ts';

/** Brings the state up to date with what the hosts say, or no longer say. Changes nothing else. */
export function observe(failover: FailoverState, observation: Observation): void {
  const { statuses, now } = observation;
  const isProtected = (name: string): boolean => statuses.get(name)?.known.protected === true;
  for (const entry of failover.hosts)
    if (statuses.has(entry.name) && !isProtected(entry.name)) missStopped(failover, observation, entry);
  for (const vm of failover.down)
    if (!isProtected(vm.from))
      close(failover, observation, vm, 'given-up', {
        reasons: [`Failover was switched off for ${vm.from}.`],
      });
  failover.hosts = failover.hosts.filter(({ name }) => isProtected(name));
  failover.unheard &&= failover.unheard.filter(
    (name) => isProtected(name) && statuses.get(name)?.live === undefined,
  );
  failover.stale = failover.stale.filter(({ host }) => statuses.has(host));
  failover.stopping = failover.stopping.filter(({ until }) => until > now);
  for (const vm of failover.down) settle(failover, observation, vm);
  for (const [name, status] of statuses) if (isProtected(name)) follow(failover, observation, status);
  if (observation.isPaused !== true) settleEnded(failover, observation);
}

/** Minime has shut these VMs down with the site, so it must report that it no longer starts them. */
function missStopped(failover: FailoverState, observation: Observation, entry: HostEntry): void {
  const stopped = entry.wanted.filter(
    (vm) =>
      vm.stopped === true && isFree(failover, observation, vm) && hostsRunning(observation, vm).length === 0,
  );
  openIncident(failover, observation, entry, 'unprotected', stopped);
}

function settleEnded(failover: FailoverState, observation: Observation): void {
  for (const ended of failover.ended.splice(0)) {
    const { host, vm, mark } = ended;
    const entry = entryOf(failover, host);
    if (entry === undefined || !isFree(failover, observation, vm) || isWanted(failover, vm.vmx)) continue;
    if (mark === undefined) failover.ended.push(ended);
    else
      openIncident(failover, observation, entry, 'end', [
        { ...vm, ...afterEnd(failover, observation, ended) },
      ]);
  }
}

function follow(failover: FailoverState, observation: Observation, status: HostStatus): void {
  const { known, state, live } = status;
  if (state === undefined) return;
  let entry = entryOf(failover, known.name);
  if (observation.isPaused === true) {
    if (entry !== undefined && live !== undefined) addRunning(failover, observation, status, entry, live);
    return;
  }
  if (entry === undefined) {
    entry = { name: known.name, bootedAt: state.bootedAt, wanted: [] };
    failover.hosts.push(entry);
    // Without a run record, the last state counts.
    if (live === undefined) noteRunning(failover, observation, status, entry, state);
  }
  if (live !== undefined || status.showsLife) entry.off = undefined;
  if (status.isQuiet || (live !== undefined && isNewBoot(entry, live))) entry.awayInStop = known.stopped?.at;
  if (live !== undefined) {
    entry.lostAt = undefined;
    entry.restarting = undefined;
    entry.siteStop = undefined;
    noteRunning(failover, observation, status, entry, live);
  } else if (
    status.isQuiet &&
    !isAwaited(entry, observation.now) &&
    (known.stopped === undefined || entry.off !== undefined)
  ) {
    entry.lostAt ??= observation.now;
    const restarts = takeRestarts(failover, observation, entry);
    const wanted = entry.wanted
      .splice(0)
      .filter((vm) => isFree(failover, observation, vm) && !restarts.some(({ vmx }) => vmx === vm.vmx));
    // These held no locks, so their start elsewhere is no reason to cut the host's power.
    if (entry.siteStop?.endedAt !== undefined)
      entry.restarting = [...(entry.restarting ?? []), ...wanted.map(({ uuid }) => uuid)];
    openIncident(failover, observation, entry, 'failover', [...wanted.map(asLost), ...restarts]);
  }
}

/** The VMs of a lost host that Minime had asked to shut down, and was to start again. Each is returned once. */
function takeRestarts(failover: FailoverState, observation: Observation, entry: HostEntry): LostVm[] {
  const { name, wanted, restarting = [] } = entry;
  const taken = observation.restarts.filter(
    (vm) =>
      vm.host === name &&
      !restarting.includes(vm.uuid) &&
      isFree(failover, observation, vm) &&
      !isStale(failover, name, vm.vmx) &&
      !isWanted({ hosts: failover.hosts.filter((other) => other !== entry) }, vm.vmx),
  );
  if (taken.length > 0) entry.restarting = [...restarting, ...taken.map(({ uuid }) => uuid)];
  return taken.map((vm) => ({ ...(wanted.find(({ vmx }) => vmx === vm.vmx) ?? vm), ignoresMark: true }));
}
