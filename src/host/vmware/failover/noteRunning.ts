import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { isProbeVm } from '../../cluster/vmware-access/ownThings.ts';
import { isOutdatedOnVmware } from '../../store/register/entry.ts';
import { isSameBoot } from '../vmEnd.ts';
import { isUnread } from './crashes.ts';
import { type LostVm, openIncident } from './incident.ts';
import { entryIn, type HostStatus, type Observation, runsWell, twinsOf } from './observation.ts';
import { setPhase } from './phase.ts';
import { type FailoverState, type HostEntry, isMeant, isStale } from './state.ts';
import { asLost, type HostReport, isFree, isWanted, reportedFacts, verdictOn } from './vmVerdict.ts';

export const isNewBoot = (entry: HostEntry, state: VmwareState): boolean =>
  !isSameBoot(state.bootedAt, entry.bootedAt);

/**
 * Writes the run record of a host anew from its `state`, and opens an incident for the VMs that should run
 * there and do not.
 */
export function noteRunning(
  failover: FailoverState,
  observation: Observation,
  status: HostStatus,
  entry: HostEntry,
  state: VmwareState,
): void {
  const hasBooted = isNewBoot(entry, state);
  if (hasBooted) entry.bootedAt = state.bootedAt;
  const before = new Map(entry.wanted.map((vm) => [vm.vmx, vm]));
  const report: HostReport = { status, entry, state, hasBooted, before };
  // ESXi forgets a registration that it had not saved when it lost its power.
  const lost: LostVm[] = hasBooted
    ? entry.wanted
        .filter((vm) => entryIn(state, vm.vmx) === undefined && isFree(failover, observation, vm))
        .map(asLost)
    : [];
  lost.push(...rewriteWanted(failover, observation, report));
  if (hasBooted) {
    forgetShutdowns(failover, observation, report);
    entry.startsAtBoot = state.maintenance ? undefined : [...failover.autostart];
  }
  addAutostarts(failover, observation, report, lost);
  openIncident(failover, observation, entry, 'rejoin', lost);
}

/** Only adds the VMs that run to the run record. During a pause, nothing is concluded from one that does not. */
export function addRunning(
  failover: FailoverState,
  observation: Observation,
  status: HostStatus,
  entry: HostEntry,
  state: VmwareState,
): void {
  const report: HostReport = { status, entry, state, hasBooted: false, before: new Map() };
  for (const vm of state.vms)
    if (
      runsWell(state, vm) &&
      !isProbeVm(vm) &&
      isFree(failover, observation, vm) &&
      !isWanted(failover, vm.vmx)
    )
      entry.wanted.push(reportedFacts(failover, report, vm));
}

/** Acts on the verdict on each VM that the host reports. Returns the VMs that the host has lost. */
function rewriteWanted(failover: FailoverState, observation: Observation, report: HostReport): LostVm[] {
  const { entry, state, before } = report;
  const lost: LostVm[] = [];
  entry.wanted = [];
  for (const vm of state.vms) {
    // This is asked before the shutdown is forgotten, so that a VM which Minime has stopped counts as no crash.
    const isOurs = !isProbeVm(vm) && isFree(failover, observation, before.get(vm.vmx) ?? vm);
    if (vm.valid && vm.power === 'off' && standsForItsVm(failover, observation, entry, vm))
      failover.stopping = failover.stopping.filter((each) => !isMeant(each, vm));
    if (!isOurs) continue;
    const verdict = verdictOn(failover, observation, report, vm);
    if (verdict.kind === 'wanted') entry.wanted.push(verdict.vm);
    if (verdict.kind === 'lost') lost.push(verdict.vm);
    if (verdict.kind === 'ended')
      failover.ended.push({ host: entry.name, vm: verdict.vm, at: observation.now });
  }
  return lost;
}

/** Forgets the shutdowns in progress on a host that has booted, since no shutdown outlasts a boot. */
function forgetShutdowns(
  failover: FailoverState,
  observation: Observation,
  { entry, state }: HostReport,
): void {
  failover.stopping = failover.stopping.filter(
    (each) => !state.vms.some((vm) => isMeant(each, vm) && standsForItsVm(failover, observation, entry, vm)),
  );
}

/** A shutdown is noted by UUID. What a failover has left behind has that UUID too, and says nothing about the shutdown. */
const standsForItsVm = (
  failover: FailoverState,
  { copies }: Observation,
  host: HostEntry,
  vm: VmwareVm,
): boolean => !isStale(failover, host.name, vm.vmx) && !isOutdatedOnVmware(copies, vm);

/** Adds the VMs whose autostart is due to `lost`, unless they run or are already known to be down. */
function addAutostarts(
  failover: FailoverState,
  observation: Observation,
  report: HostReport,
  lost: LostVm[],
): void {
  const { entry, state } = report;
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
      lost.push({
        ...reportedFacts(failover, report, vm),
        ignoresMark: true,
        held: whyNoAutostart(observation, vm),
      });
  }
}

/**
 * Returns the VMs to start now in place of ESXi's autostart. A host that has just booted may still call some
 * VMs invalid, and these are kept for a later call.
 */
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
