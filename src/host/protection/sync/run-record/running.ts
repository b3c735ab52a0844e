import { memoryNeeded, type WantedVm } from '../../../../contract/host-api/survey.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import type { UsageSample } from '../../../cluster/load/usage.ts';
import type { RunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { ordinaryMemory, type VmRecord } from '../../../ports/hypervisor.ts';
import { shouldRun } from '../../../wanted/rules.ts';
import { judgePortability, type PortabilityView, usesReplica } from '../../portability/findings.ts';
import { requirementsOf } from '../../portability/requirements.ts';

/*
 * This file has the pure rules of the run record. `wantedOf` makes its entries, and `hasChanged` says whether
 * a new record differs enough from the last to be written.
 */

/** All that `wantedOf` needs to make the entries of a run record. */
export interface RunningView {
  vms: readonly VmRecord[];
  usage: UsageSample;
  /** What decides whether other hosts could start a VM, such as what each of them (`peers`) offers. */
  portability: PortabilityView;
  /** The VMs of the previous record. */
  before: readonly WantedVm[];
  /**
   * UUIDs of VMs that stay wanted even if the hypervisor shows them as shut down on purpose: their last start
   * here is in progress or was given up, they are leaving but not yet secured elsewhere, or an order has shut
   * them down and wishes them to start again.
   */
  unfinished: ReadonlySet<string>;
}

/**
 * The VMs for the run record: those that should run. Leaves out transient VMs, because no host can start them
 * without a definition.
 */
export function wantedOf({ vms, usage, portability, before, unfinished }: RunningView): WantedVm[] {
  const previousEntries = new Map(before.map((vm) => [vm.uuid, vm]));
  const isWanted = (vm: VmRecord): boolean =>
    shouldRun(vm, { wasWanted: previousEntries.has(vm.uuid), isUnfinished: unfinished.has(vm.uuid) });
  return vms
    .filter((vm) => vm.persistent && isWanted(vm))
    .map((vm) => {
      const previous = previousEntries.get(vm.uuid);
      const canBeMeasured = vm.unreadable === undefined && isActive(vm.state);
      return previous !== undefined && !canBeMeasured ? previous : newEntry(vm, usage, portability);
    });
}

/** Makes a VM's entry: what the VM needs on another host, and what keeps it from starting there. */
function newEntry(vm: VmRecord, usage: UsageSample, portability: PortabilityView): WantedVm {
  const measured = usage.vms[vm.uuid];
  const entry: WantedVm = {
    uuid: vm.uuid,
    name: vm.name,
    memory: memoryNeeded(ordinaryMemory(vm.spec), measured?.memoryUsed),
    vcpus: vm.spec.vcpus,
  };
  if (measured?.cpuPercent !== undefined) entry.cpuPercent = measured.cpuPercent;
  Object.assign(entry, fitness(vm, portability));
  if (usesReplica(vm, portability)) entry.replicated = true;
  return entry;
}

/** Says why no other host can start the VM (`unprotected`), or else which hosts cannot, and why (`unfit`). */
function fitness(vm: VmRecord, view: PortabilityView): Pick<WantedVm, 'unprotected' | 'unfit'> {
  // A VM that cannot be read cannot be judged. A failover checks the definition that was saved earlier, which
  // may well start elsewhere.
  if (vm.unreadable !== undefined) return {};
  /** Returns the reasons why none of `peers` could start the VM, each without its final full stop. */
  const obstaclesOn = (peers: PortabilityView['peers']): string[] =>
    judgePortability(vm, { ...view, peers })
      .findings.filter(({ severity }) => severity === 'error')
      .map(({ title }) => title.replace(/\.$/, ''));
  const obstacles = obstaclesOn(view.peers);
  if (obstacles.length > 0) return { unprotected: obstacles.join('; ') };
  const needs = requirementsOf(vm.spec);
  // Each host that lacks something is judged as if it were the only other host. The reason then begins with
  // "No other host has", and is reworded to speak of that host.
  const unfit = [...view.peers]
    .filter(([, facts]) => needs.some(({ isOn: isMetBy }) => !isMetBy(facts)))
    .map(([host, facts]) => ({ host, reason: obstaclesOn(new Map([[host, facts]])).join('; ') }))
    .filter(({ reason }) => reason !== '')
    .map(({ host, reason }) => ({ host, reason: reason.replace(/^No other host has/, 'It lacks') }));
  return unfit.length === 0 ? {} : { unfit };
}

/**
 * True if the record must be written. Measured values change all the time, so they count only if they changed
 * a lot.
 */
export function hasChanged(before: RunRecord | undefined, after: RunRecord): boolean {
  if (before === undefined || before.bootId !== after.bootId) return true;
  if (JSON.stringify(before.shutdown) !== JSON.stringify(after.shutdown)) return true;
  if (before.vms.length !== after.vms.length) return true;
  return after.vms.some((vm, index) => {
    const old = before.vms[index];
    return (
      old === undefined || coarse(vm) !== coarse(old) || hasCpuChangedMuch(old.cpuPercent, vm.cpuPercent)
    );
  });
}

/** The entry as text for a comparison: without its CPU use, and with its memory rounded to 16 MiB. */
const coarse = (vm: WantedVm): string =>
  JSON.stringify({ ...vm, cpuPercent: undefined, memory: Math.round(vm.memory / 2 ** 24) });

/**
 * True if the CPU use is known for the first time, or has changed by more than 10 percentage points plus a
 * quarter of its earlier value.
 */
function hasCpuChangedMuch(before: number | undefined, after: number | undefined): boolean {
  if (after === undefined) return false;
  return before === undefined || Math.abs(after - before) > 10 + before / 4;
}
