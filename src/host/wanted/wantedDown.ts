import type { WantedVm } from '../../contract/host-api/survey.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { movedOrNone } from '../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord } from '../cluster/quorum-disk/runRecord.ts';
import { hasFlag } from '../cluster/run-files/flags.ts';
import { readMoves } from '../cluster/run-files/moves.ts';
import { shutDownVms, unfinishedStarts } from '../cluster/run-files/starting.ts';
import type { Host } from '../host.ts';
import { isOutdatedOnKvm } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';

/**
 * VMs of this host that are down but should run, according to the run record on its quorum disk. Leaves out
 * VMs that are being moved. Empty before this host has rejoined, and while it shuts down.
 */
export async function downButWanted(host: Host): Promise<WantedVm[]> {
  if (!(await hasFlag(host, 'rejoined')) || (await hasFlag(host, 'shutting-down'))) return [];
  const disk = await ownDisk(host);
  if (disk === undefined) return [];
  const record = await trustedRunRecord(disk);
  if (record === undefined) return [];
  const [vms, moves] = await Promise.all([host.hypervisor.vms(), readMoves(host)]);
  const needNoStart = new Set(vms.filter(({ state }) => isActive(state)).map(({ uuid }) => uuid));
  if (record.vms.every(({ uuid }) => needNoStart.has(uuid))) return [];
  // A VM with a process may be running, whatever libvirt reports.
  for (const uuid of await host.hypervisor.processes()) needNoStart.add(uuid);
  // An outdated copy is no longer the VM, and must not start.
  const copies = await knownCopies(host);
  for (const vm of vms) if (isOutdatedOnKvm(copies, vm)) needNoStart.add(vm.uuid);
  // VMs that were shut down here need no start, even if the run record does not show that yet or the disk
  // cannot be written. A `leaving` VM is being moved, and its new host has not confirmed that it has the VM.
  // It was shut down here too, but should still run.
  const leaving = new Set(
    (await movedOrNone(disk)).flatMap(({ uuid, state }) => (state === 'leaving' ? [uuid] : [])),
  );
  for (const uuid of await shutDownVms(host, vms)) if (!leaving.has(uuid)) needNoStart.add(uuid);
  // VMs that were deleted since the last sync need no start either. A start would define them again.
  const notDeleted = new Set([
    ...vms.map(({ uuid }) => uuid),
    ...leaving,
    // The empty set makes this call remove none of the notes about starts.
    ...(await unfinishedStarts(host, new Set())),
  ]);
  for (const { uuid } of record.vms) if (!notDeleted.has(uuid)) needNoStart.add(uuid);
  if (moves !== undefined && moves.endedAt === undefined)
    for (const { uuid, state } of moves.vms) if (state === 'moving') needNoStart.add(uuid);
  return record.vms.filter(({ uuid }) => !needNoStart.has(uuid));
}
