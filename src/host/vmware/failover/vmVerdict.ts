import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { minuteMs } from '../../../util/units.ts';
import { isOutdatedOnVmware } from '../../store/register/entry.ts';
import type { LostVm } from './incident.ts';
import {
  type HostStatus,
  hasLostLock,
  hasStorage,
  hostsRunning,
  isMoving,
  type Observation,
  runsWell,
} from './observation.ts';
import { type Facts, type FailoverState, factsOf, type HostEntry, isMeant, isStale } from './state.ts';

/* This file decides what the state of a host means for one of its VMs. Nothing here changes anything. */

type Wanted = HostEntry['wanted'][number];

/** One state of a host, with what the keeper knew of that host before. */
export interface HostReport {
  status: HostStatus;
  entry: HostEntry;
  state: VmwareState;
  /** True if the host has booted since its previous state. */
  hasBooted: boolean;
  /** The VMs that the host's run record had before this state, by the path of their `.vmx`. */
  before: ReadonlyMap<string, Wanted>;
}

type Verdict =
  /** The VM belongs in the run record of its host. */
  | { kind: 'wanted'; vm: Wanted }
  /** The VM should run, and its host has lost it. */
  | { kind: 'lost'; vm: LostVm }
  /** The VM is off, and it is not known yet whether it crashed or was shut down. */
  | { kind: 'ended'; vm: Facts }
  /** The VM need not run. */
  | { kind: 'not-wanted' };

/** A stop of the site leaves the mark of a clean shutdown, which is not the admin's will then. */
export const asLost = (vm: Wanted): LostVm => (vm.stopped === true ? { ...vm, ignoresMark: true } : vm);

/** True if the run record of any of these hosts has the VM. */
export const isWanted = ({ hosts }: Pick<FailoverState, 'hosts'>, vmx: string): boolean =>
  hosts.some(({ wanted }) => wanted.some((vm) => vm.vmx === vmx));

/** True unless the VM is being moved or stopped, is an outdated copy, or is already known to be down. */
export const isFree = (
  failover: FailoverState,
  observation: Observation,
  vm: Pick<Facts, 'uuid' | 'vmx'>,
): boolean =>
  !isMoving(observation, vm) &&
  !isOutdatedOnVmware(observation.copies, vm) &&
  !failover.stopping.some((each) => isMeant(each, vm)) &&
  !failover.down.some(({ vmx, uuid }) => vmx === vm.vmx && [uuid, ''].includes(vm.uuid));

/** Returns what a failover must know about a VM that the host reports. */
export function reportedFacts(
  failover: FailoverState,
  { status, state, before }: HostReport,
  vm: VmwareVm,
): Facts {
  const isUnlocked =
    status.unlocked.get(vm.vmx) ??
    (before.get(vm.vmx) ?? failover.stale.find((each) => each.vm.vmx === vm.vmx)?.vm)?.needs?.unlocked;
  const needs = needsOf(state, vm);
  if (isUnlocked === true) needs.unlocked = true;
  return Object.assign(factsOf(vm), { needs });
}

/** Decides what becomes of a VM that the host reports, and for which `isFree` holds. */
export function verdictOn(
  failover: FailoverState,
  observation: Observation,
  report: HostReport,
  vm: VmwareVm,
): Verdict {
  const was = report.before.get(vm.vmx);
  if (runsWell(report.state, vm)) {
    const stop = report.hasBooted ? {} : stopUnderWay(was, observation.now);
    return { kind: 'wanted', vm: { ...reportedFacts(failover, report, vm), ...stop } };
  }
  if (was !== undefined) return verdictOnWanted(observation, report, vm, was);
  // A VM that is on and does not run well has lost its storage before it was protected.
  const isCutOff = vm.valid && vm.power === 'on' && vm.question === undefined;
  return isCutOff && !isWanted(failover, vm.vmx) && !isStale(failover, report.entry.name, vm.vmx)
    ? { kind: 'wanted', vm: { ...reportedFacts(failover, report, vm), cutOff: true } }
    : { kind: 'not-wanted' };
}

/** Windows may install its updates while it shuts down. */
const slowestGuestMs = 15 * minuteMs;

/**
 * A guest whose host has outlasted a stop of the site may still be shutting down. Its end would pass for the
 * will of an admin, so it keeps the mark of the stop for a while.
 */
const stopUnderWay = (was: Wanted | undefined, now: number): Pick<Wanted, 'stopped' | 'stoppedSince'> =>
  was?.stoppedSince !== undefined && Math.abs(now - was.stoppedSince) < slowestGuestMs
    ? { stopped: true, stoppedSince: was.stoppedSince }
    : {};

/** Decides about a VM that no longer runs well. `was` is its entry in the run record. */
function verdictOnWanted(
  observation: Observation,
  { state, hasBooted }: HostReport,
  vm: VmwareVm,
  was: Wanted,
): Verdict {
  if (was.stopped === true) return { kind: 'lost', vm: asLost(was) };
  if (hasBooted) return { kind: 'lost', vm: was };
  if (hasLostLock(vm)) return { kind: 'lost', vm: { ...was, ignoresMark: true } };
  if (!hasStorage(state, vm))
    return hostsRunning(observation, was).length > 0
      ? { kind: 'lost', vm: was }
      : { kind: 'wanted', vm: { ...was, cutOff: true } };
  if (vm.valid && (vm.power === 'on' || vm.question !== undefined)) return { kind: 'wanted', vm: was };
  if (!vm.valid || was.cutOff === true) return { kind: 'lost', vm: was };
  return vm.power === 'off' ? { kind: 'ended', vm: factsOf(was) } : { kind: 'not-wanted' };
}
