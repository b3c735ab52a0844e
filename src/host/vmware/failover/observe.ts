import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { isProbeVm } from '../../cluster/vmware-access/ownThings.ts';
import { isOutdatedOnVmware } from '../../store/register/entry.ts';
import { isSameBoot } from '../vmEnd.ts';
import { afterEnd, isUnread } from './crashes.ts';
import { type LostVm, openIncident } from './incident.ts';
import {
  entryIn,
  type HostStatus,
  hasLostLock,
  hasStorage,
  hostsRunning,
  isMoving,
  type Observation,
  runsWell,
  twinsOf,
} from './observation.ts';
import { close, setPhase } from './phase.ts';
import { settle } from './settle.ts';
import {
  entryOf,
  type Facts,
  type FailoverState,
  factsOf,
  type HostEntry,
  isMeant,
  isStale,
} from './state.ts';

/** Brings the state up to date with what the hosts say, or no longer say. Changes nothing else. */
export function observe(failover: FailoverState, observation: Observation): void {
  const { statuses, now } = observation;
  const isProtected = (name: string): boolean => statuses.get(name)?.known.protected === true;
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
  settleEnded(failover, observation);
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

const isWanted = ({ hosts }: Pick<FailoverState, 'hosts'>, vmx: string): boolean =>
  hosts.some(({ wanted }) => wanted.some((vm) => vm.vmx === vmx));

function follow(failover: FailoverState, observation: Observation, status: HostStatus): void {
  const { known, state, live } = status;
  if (state === undefined) return;
  let entry = entryOf(failover, known.name);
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
    noteRunning(failover, observation, status, entry, live);
  } else if (status.isQuiet && (known.stopped === undefined || entry.off !== undefined)) {
    entry.lostAt ??= observation.now;
    const restarts = takeRestarts(failover, observation, entry);
    const wanted = entry.wanted
      .splice(0)
      .filter((vm) => isFree(failover, observation, vm) && !restarts.some(({ vmx }) => vmx === vm.vmx));
    openIncident(failover, observation, entry, 'failover', [...wanted, ...restarts]);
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

const isNewBoot = (entry: HostEntry, state: VmwareState): boolean =>
  !isSameBoot(state.bootedAt, entry.bootedAt);

const isFree = (
  failover: FailoverState,
  observation: Observation,
  vm: Pick<Facts, 'uuid' | 'vmx'>,
): boolean =>
  !isMoving(observation, vm) &&
  !isOutdatedOnVmware(observation.copies, vm) &&
  !failover.stopping.some((each) => isMeant(each, vm)) &&
  !failover.down.some(({ vmx, uuid }) => vmx === vm.vmx && [uuid, ''].includes(vm.uuid));

function noteRunning(
  failover: FailoverState,
  observation: Observation,
  status: HostStatus,
  entry: HostEntry,
  state: VmwareState,
): void {
  const hasBooted = isNewBoot(entry, state);
  if (hasBooted) entry.bootedAt = state.bootedAt;
  const before = new Map(entry.wanted.map((vm) => [vm.vmx, vm]));
  // ESXi forgets a registration that it had not saved when it lost its power.
  const lost: LostVm[] = hasBooted
    ? entry.wanted.filter((vm) => entryIn(state, vm.vmx) === undefined && isFree(failover, observation, vm))
    : [];
  const facts = (vm: VmwareVm): Facts => {
    const isUnlocked =
      status.unlocked.get(vm.vmx) ??
      (before.get(vm.vmx) ?? failover.stale.find((each) => each.vm.vmx === vm.vmx)?.vm)?.needs?.unlocked;
    const needs = needsOf(state, vm);
    if (isUnlocked === true) needs.unlocked = true;
    return Object.assign(factsOf(vm), { needs });
  };
  entry.wanted = [];
  for (const vm of state.vms) {
    const was = before.get(vm.vmx);
    const isOurs = !isProbeVm(vm) && isFree(failover, observation, was ?? vm);
    if (vm.valid && vm.power === 'off')
      failover.stopping = failover.stopping.filter((each) => !isMeant(each, vm));
    if (!isOurs) continue;
    if (runsWell(state, vm)) entry.wanted.push(facts(vm));
    else if (was === undefined) {
      // It has lost its storage before it was protected.
      const isCutOff = vm.valid && vm.power === 'on' && vm.question === undefined;
      if (isCutOff && !isWanted(failover, vm.vmx) && !isStale(failover, entry.name, vm.vmx))
        entry.wanted.push({ ...facts(vm), cutOff: true });
    } else if (hasBooted) lost.push(was);
    else if (hasLostLock(vm)) lost.push({ ...was, ignoresMark: true });
    else if (!hasStorage(state, vm)) {
      if (hostsRunning(observation, was).length > 0) lost.push(was);
      else entry.wanted.push({ ...was, cutOff: true });
    } else if (vm.valid && (vm.power === 'on' || vm.question !== undefined)) entry.wanted.push(was);
    else if (!vm.valid || was.cutOff === true) lost.push(was);
    else if (vm.power === 'off')
      failover.ended.push({ host: entry.name, vm: factsOf(was), at: observation.now });
  }
  // No shutdown outlasts a boot.
  if (hasBooted)
    failover.stopping = failover.stopping.filter(
      (each) =>
        !state.vms.some(
          (vm) =>
            isMeant(each, vm) &&
            !isStale(failover, entry.name, vm.vmx) &&
            !isOutdatedOnVmware(observation.copies, vm),
        ),
    );
  if (hasBooted) entry.startsAtBoot = state.maintenance ? undefined : [...failover.autostart];
  for (const vm of takeAutostarts(entry, state)) {
    const unread = failover.down.find((each) => each.vmx === vm.vmx && isUnread(each));
    if (unread !== undefined && whyNoAutostart(observation, vm) === undefined)
      setPhase(observation, unread, 'to-plan', 'it has autostart');
    // The shutdown of its host has left the mark of a clean shutdown.
    const known = [...lost, ...failover.down].find(({ vmx }) => vmx === vm.vmx);
    if (known !== undefined) known.ignoresMark = true;
    else if (
      isFree(failover, observation, vm) &&
      !isStale(failover, entry.name, vm.vmx) &&
      !isWanted(failover, vm.vmx)
    )
      lost.push({ ...facts(vm), ignoresMark: true, held: whyNoAutostart(observation, vm) });
  }
  openIncident(failover, observation, entry, 'rejoin', lost);
}

/** The VMs to start now in place of ESXi's autostart. A host that has just booted may still call some invalid. */
function takeAutostarts(entry: HostEntry, state: VmwareState): VmwareVm[] {
  const owed = (entry.startsAtBoot ?? []).flatMap((vmx) => entryIn(state, vmx) ?? []);
  const later = owed.filter(({ valid }) => !valid).map(({ vmx }) => vmx);
  entry.startsAtBoot = later.length === 0 ? undefined : later;
  return owed.filter(({ valid }) => valid);
}

/** An admin who has copied a VM sees no autostart on its old files, and so leaves them registered. */
function whyNoAutostart(observation: Observation, vm: VmwareVm): string | undefined {
  const [twin] = twinsOf(observation, vm);
  return twin && `It has autostart, but ${twin.name} has the same UUID, and may have replaced it.`;
}
