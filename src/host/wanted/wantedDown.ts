import type { WantedVm } from '../../contract/host-api/survey.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { movedOrNone } from '../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord } from '../cluster/quorum-disk/runRecord.ts';
import type { DiskKey } from '../cluster/quorum-disk/signedFile.ts';
import { hasFlag } from '../cluster/run-files/flags.ts';
import { readMoves } from '../cluster/run-files/moves.ts';
import { shutDownVms, unfinishedStarts } from '../cluster/run-files/starting.ts';
import type { Host } from '../host.ts';
import type { VmRecord } from '../ports/hypervisor.ts';
import { isOutdatedOnKvm } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';

/**
 * Returns the VMs that this host has to start: the run record on its quorum disk wants them, but they
 * are down, for example after a crash. The result is empty before this host has rejoined, while it shuts
 * down, and if it has no run record that can be trusted.
 */
export async function downButWanted(host: Host): Promise<WantedVm[]> {
  if (!(await hasFlag(host, 'rejoined')) || (await hasFlag(host, 'shutting-down'))) return [];
  const disk = await ownDisk(host);
  if (disk === undefined) return [];
  const record = await trustedRunRecord(disk);
  if (record === undefined) return [];
  const [vms, moves] = await Promise.all([host.hypervisor.vms(), readMoves(host)]);

  const needNoStart = new Set(vms.filter(({ state }) => isActive(state)).map(({ uuid }) => uuid));
  // Usually all wanted VMs are active, and the checks below can be skipped.
  if (record.vms.every(({ uuid }) => needNoStart.has(uuid))) return [];
  // A VM with a process may be running, whatever libvirt reports.
  for (const uuid of await host.hypervisor.processes()) needNoStart.add(uuid);
  // An outdated copy is no longer the VM, and must not start.
  const copies = await knownCopies(host);
  for (const vm of vms) if (isOutdatedOnKvm(copies, vm)) needNoStart.add(vm.uuid);
  for (const uuid of await shutDownOrDeleted(host, disk, vms, record.vms)) needNoStart.add(uuid);
  // A VM that is being migrated right now is left to the migration.
  if (moves !== undefined && moves.endedAt === undefined)
    for (const { uuid, state } of moves.vms) if (state === 'moving') needNoStart.add(uuid);
  return record.vms.filter(({ uuid }) => !needNoStart.has(uuid));
}

/**
 * Returns the UUIDs of the VMs that someone has shut down or deleted here. The run record (`recorded`) still
 * has such a VM until the next sync can write to the disk. A start would undo the shutdown, or define the
 * deleted VM again.
 */
async function shutDownOrDeleted(
  host: Host,
  disk: DiskKey,
  vms: readonly VmRecord[],
  recorded: readonly WantedVm[],
): Promise<string[]> {
  // A `leaving` VM was sent to another host, which has not confirmed that it has the VM. The VM looks shut
  // down or deleted here, but should still run.
  const moved = await movedOrNone(disk);
  const leaving = new Set(moved.filter(({ state }) => state === 'leaving').map(({ uuid }) => uuid));
  const shutDown = (await shutDownVms(host, vms)).filter((uuid) => !leaving.has(uuid));
  // A VM whose start is in progress or was given up may not be defined either. The second argument names VMs
  // whose notes about starts are to be removed, and we remove none.
  const starting = await unfinishedStarts(host, new Set());
  const notDeleted = new Set([...vms.map(({ uuid }) => uuid), ...leaving, ...starting]);
  const deleted = recorded.map(({ uuid }) => uuid).filter((uuid) => !notDeleted.has(uuid));
  return [...shutDown, ...deleted];
}
