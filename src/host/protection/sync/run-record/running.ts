import { memoryNeeded, type WantedVm } from '../../../../contract/host-api/survey.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import type { UsageSample } from '../../../cluster/load/usage.ts';
import type { RunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { ordinaryMemory, type VmRecord } from '../../../ports/hypervisor.ts';
import { shouldRun } from '../../../wanted/rules.ts';
import { judgePortability, type PortabilityView, usesReplica } from '../../portability/findings.ts';
import { requirementsOf } from '../../portability/requirements.ts';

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
  const known = new Map(before.map((vm) => [vm.uuid, vm]));
  const isWanted = (vm: VmRecord): boolean =>
    shouldRun(vm, { wasWanted: known.has(vm.uuid), isUnfinished: unfinished.has(vm.uuid) });
  return vms
    .filter((vm) => vm.persistent && isWanted(vm))
    .map((vm) => {
      const measured = usage.vms[vm.uuid];
      // A VM that is not active, or cannot be read, keeps its entry from the previous record.
      const last = vm.unreadable === undefined && isActive(vm.state) ? undefined : known.get(vm.uuid);
      if (last !== undefined) return last;
      return {
        uuid: vm.uuid,
        name: vm.name,
        memory: memoryNeeded(ordinaryMemory(vm.spec), measured?.memoryUsed),
        vcpus: vm.spec.vcpus,
        ...(measured?.cpuPercent === undefined ? {} : { cpuPercent: measured.cpuPercent }),
        ...fitness(vm, portability),
        ...(usesReplica(vm, portability) && { replicated: true as const }),
      };
    });
}

/** Says why no other host can start the VM (`unprotected`), or else which hosts cannot, and why (`unfit`). */
function fitness(vm: VmRecord, view: PortabilityView): Pick<WantedVm, 'unprotected' | 'unfit'> {
  // The definition that was saved earlier may well start elsewhere, so the failover checks it itself.
  if (vm.unreadable !== undefined) return {};
  const errors = (peers: PortabilityView['peers']): string[] =>
    judgePortability(vm, { ...view, peers })
      .findings.filter(({ severity }) => severity === 'error')
      .map(({ title }) => title.replace(/\.$/, ''));
  const overall = errors(view.peers);
  if (overall.length > 0) return { unprotected: overall.join('; ') };
  const needs = requirementsOf(vm.spec);
  // A host that lacks something is judged as if it were the only other one.
  const unfit = [...view.peers]
    .filter(([, facts]) => needs.some(({ isOn: isMetBy }) => !isMetBy(facts)))
    .map(([host, facts]) => ({ host, reason: errors(new Map([[host, facts]])).join('; ') }))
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
    return old === undefined || coarse(vm) !== coarse(old) || changedMuch(old.cpuPercent, vm.cpuPercent);
  });
}

/** The entry as text for a comparison: without its CPU use, and with its memory rounded to 16 MiB. */
const coarse = (vm: WantedVm): string =>
  JSON.stringify({ ...vm, cpuPercent: undefined, memory: Math.round(vm.memory / 2 ** 24) });

/**
 * True if the CPU use, in percent, is known for the first time, or has changed by more than 10 plus a
 * quarter.
 */
const changedMuch = (before: number | undefined, after: number | undefined): boolean =>
  after !== undefined && (before === undefined || Math.abs(after - before) > 10 + before / 4);
