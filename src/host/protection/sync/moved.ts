import { isActive } from '../../../contract/vm/vm.ts';
import { awayOnly, type MovedVm } from '../../cluster/quorum-disk/movedVms.ts';
import type { RunRecord } from '../../cluster/quorum-disk/runRecord.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { type CopyRecord, wasMadeHereSince } from '../../store/register/entry.ts';

/*
 * The list of moved VMs on a host's quorum disk names the VMs that have gone to other hosts. An entry is
 * `leaving` until the new host confirms that it has the VM, then `away`, and `cleared` once the definition
 * that was left here is removed. An entry has a `home` if the VM was a guest here: a VM of another host.
 *
 * The pure functions of this file tell a sync what the entries mean for the VMs that are here now.
 */

/**
 * Compares the VMs of the hypervisor with the list of moved VMs. `cameHome` has the UUIDs of the moved VMs
 * that are back. `stale` has the UUIDs of the moved VMs that have only left a definition here. The returned
 * `vms` are all VMs that are not stale.
 *
 * | entry in the list | the VM on this hypervisor | result |
 * |---|---|---|
 * | none, or `leaving` | any | an ordinary VM |
 * | `away` or `cleared` | is still being received | neither back nor stale yet |
 * | `away` | is active | it came home |
 * | `cleared` | is defined | it came home |
 * | `away` | is defined, but not active | stale: a sync saves nothing of it |
 */
export function splitMoved(
  vms: readonly VmRecord[],
  moved: readonly MovedVm[],
): { vms: VmRecord[]; cameHome: ReadonlySet<string>; stale: ReadonlySet<string> } {
  const entries = new Map(awayOnly(moved).map((entry) => [entry.uuid, entry]));
  const cameHome = new Set<string>();
  const stale = new Set<string>();
  for (const { uuid, state, persistent } of vms) {
    const entry = entries.get(uuid);
    // A moved VM that is here but not `persistent` is still being received, and may not arrive.
    if (entry === undefined || !persistent) continue;
    if (entry.state === 'cleared' || isActive(state)) cameHome.add(uuid);
    else stale.add(uuid);
  }
  return { vms: vms.filter(({ uuid }) => !stale.has(uuid)), cameHome, stale };
}

/**
 * Returns the guests that the list of moved VMs can forget: VMs of other hosts that were here, and of which
 * nothing is left. A guest stays on the list while the run record still has it from the last boot, because
 * only the list says that it needs no start here.
 */
export function goneGuests(moved: readonly MovedVm[], record: RunRecord | undefined): string[] {
  // If there is no run record to check, every guest stays on the list.
  if (record === undefined) return [];
  return moved
    .filter(({ home, state }) => home !== undefined && state === 'cleared')
    .map(({ uuid }) => uuid)
    .filter((uuid) => !record.vms.some((vm) => vm.uuid === uuid));
}

/**
 * Returns the moved VMs that were restored here after they had left, or whose copy here an admin has chosen
 * since. Their entries in the list of moved VMs no longer apply.
 */
export function madeHereSinceMove(
  copies: CopyRecord,
  self: string,
  vms: readonly VmRecord[],
  moved: readonly MovedVm[],
): Set<string> {
  const isMadeHere = ({ uuid, at: movedAt }: MovedVm): boolean =>
    copies.has(uuid) && vms.some((vm) => vm.uuid === uuid && wasMadeHereSince(copies, vm, self, movedAt));
  return new Set(moved.filter(isMadeHere).map(({ uuid }) => uuid));
}
