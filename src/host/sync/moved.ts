import { isActive } from '../../contract/vm/vm.ts';
import { type CopyRecord, wasMadeHereSince } from '../copies/entry.ts';
import type { VmRecord } from '../ports/hypervisor.ts';
import { awayOnly, type MovedVm } from '../quorum-disk/movedVms.ts';
import type { RunRecord } from '../quorum-disk/runRecord.ts';

/**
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
 * VMs of other hosts that were here, and of which nothing is left. While the run record still has such a VM from the
 * last boot, only the list says that it needs no start here.
 */
export const goneGuests = (moved: readonly MovedVm[], record: RunRecord | undefined): string[] =>
  moved
    .filter(({ home, state }) => home !== undefined && state === 'cleared')
    .map(({ uuid }) => uuid)
    .filter((uuid) => record?.vms.every((vm) => vm.uuid !== uuid) === true);

/** VMs on the list that were restored here after they had left, or whose copy here an admin has chosen. */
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
