import { isActive } from '../../../contract/vm/vm.ts';
import { awayOnly, type MovedVm } from '../../cluster/quorum-disk/movedVms.ts';
import type { RunRecord } from '../../cluster/quorum-disk/runRecord.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { type CopyRecord, wasMadeHereSince } from '../../store/register/entry.ts';

/*
 * The list of moved VMs on a host's quorum disk names the VMs that have gone to other hosts. An entry is
 * `leaving` until the new host confirms that it has the VM, then `away`, and `cleared` once the definition
 * that was left here is removed. Only the entry of a guest, which belongs to another host, has a `home`.
 */

/**
 * Compares the VMs of the hypervisor with the list of moved VMs. `home` has the UUIDs of the moved VMs that
 * have come home, and `stale` those of which only a leftover definition is here. The returned `vms` are all
 * but the stale ones.
 *
 * | recorded as moved | the hypervisor here | result |
 * |---|---|---|
 * | no, or it is just leaving | has it | an ordinary VM |
 * | yes | is receiving it | away until it has arrived |
 * | yes | runs it | it has come home |
 * | yes, its copy was cleared | has it | it has come home |
 * | yes, its copy was not cleared | has it, not running | stale: nothing of it is saved |
 */
export function splitMoved(
  vms: readonly VmRecord[],
  moved: readonly MovedVm[],
): { vms: VmRecord[]; home: ReadonlySet<string>; stale: ReadonlySet<string> } {
  const entries = new Map(awayOnly(moved).map((entry) => [entry.uuid, entry]));
  const home = new Set<string>();
  const stale = new Set<string>();
  for (const { uuid, state, persistent } of vms) {
    const entry = entries.get(uuid);
    // A VM without a definition is still being received, and may not arrive.
    if (entry === undefined || !persistent) continue;
    if (entry.state === 'cleared' || isActive(state)) home.add(uuid);
    else stale.add(uuid);
  }
  return { vms: vms.filter(({ uuid }) => !stale.has(uuid)), home, stale };
}

/**
 * Returns the guests that the list of moved VMs can forget: VMs of other hosts that were here, and of which
 * nothing is left. A guest stays on the list while the run record still has it from the last boot, because
 * only the list says that it needs no start here.
 */
export const goneGuests = (moved: readonly MovedVm[], record: RunRecord | undefined): string[] =>
  moved
    .filter(({ home, state }) => home !== undefined && state === 'cleared')
    .map(({ uuid }) => uuid)
    .filter((uuid) => record?.vms.every((vm) => vm.uuid !== uuid) === true);

/**
 * Returns the moved VMs that were restored here after they had left, or whose copy here an admin has chosen
 * since. Their entries in the list of moved VMs no longer apply.
 */
export const madeHereSinceMove = (
  record: CopyRecord,
  self: string,
  vms: readonly VmRecord[],
  moved: readonly MovedVm[],
): Set<string> =>
  new Set(
    moved
      .filter(
        ({ uuid, at }) =>
          record.has(uuid) && vms.some((vm) => vm.uuid === uuid && wasMadeHereSince(record, vm, self, at)),
      )
      .map(({ uuid }) => uuid),
  );
