import { MinimeError } from '../../../contract/errors.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import type { SnapshotChange } from '../../../contract/vm/vmSnapshot.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { mustBeStartable } from '../../copies/gate.ts';
import { mustHaveNoOrder } from '../../copies/order.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { renewGeneration } from '../../replicas/generation.ts';
import { disksInUse, disksLock, goingFirst } from '../../replicas/locks.ts';
import { isReplicated } from '../../replicas/settings.ts';
import { mustHaveOwnDisks, readSending } from '../../replicas/status.ts';
import { circumstancesOf } from './circumstances.ts';
import { beingMigrated, notOurs } from './obstacles.ts';
import { start } from './start.ts';

const doneWords: Record<SnapshotChange['what'], (vm: string, snapshot: string) => string> = {
  take: (vm, snapshot) => `Snapshot ${snapshot} of ${vm} was taken`,
  revert: (vm, snapshot) => `${vm} was returned to its snapshot ${snapshot}`,
  delete: (vm, snapshot) => `Snapshot ${snapshot} of ${vm} was deleted`,
};

/**
 * Takes, reverts to or deletes a snapshot of a VM of this host. A VM that was running runs afterwards, even
 * if this fails.
 */
export async function changeSnapshot(
  host: Host,
  { uuid, change, by }: { uuid: string; change: SnapshotChange; by?: string | undefined },
): Promise<void> {
  const vm = await vmOf(host, uuid);
  const {
    self,
    leaving,
    start: ifOff,
  } = await circumstancesOf(host, vm !== undefined && !isActive(vm.state) ? [vm.uuid] : undefined);
  if (vm === undefined) throw new MinimeError({ kind: 'not-found', message: `${self} has no VM ${uuid}.` });
  if (vm.incoming === true || leaving.has(uuid)) throw new MinimeError(beingMigrated(vm, self));
  // The snapshots are in the disks, and returning to one may start the VM.
  const obstacle = ifOff && notOurs(vm, 'changed', self, ifOff);
  if (obstacle !== undefined) throw new MinimeError(obstacle);
  await mustHaveNoOrder(host, vm);
  if (change.what === 'revert' && ifOff !== undefined) await mustBeStartable(host, vm, { thorough: true });
  try {
    await betweenPasses(host, vm, change);
  } catch (error) {
    await keepMark(host, vm).catch((failure: unknown) =>
      host.log.error(
        { error: failure, vm: vm.name },
        'cannot keep the mark of a copy after a failed snapshot',
      ),
    );
    await startAgain(host, vm);
    throw error;
  }
  await keepMark(host, vm);
  const text = `${doneWords[change.what](vm.name, change.name)} on ${self}.`;
  await noteEvent(host, { kind: 'vm-power', severity: 'info', host: self, text, by });
}

async function betweenPasses(host: Host, vm: VmRecord, change: SnapshotChange): Promise<void> {
  const work = (): Promise<void> => host.hypervisor.snapshots.change(vm.uuid, change);
  if (!(await isReplicated(host, vm.uuid))) return await work();
  await goingFirst(host, disksLock(vm.uuid), disksInUse(vm.name), async () => {
    if (
      change.what === 'revert' &&
      (await host.hypervisor.snapshots.list(vm.uuid)).some(({ name }) => name === change.name)
    ) {
      mustHaveOwnDisks(vm, await nodeNameOf(host), await readSending(host));
      await renewGeneration(host, vm, 'return to a snapshot');
    }
    await work();
    await keepMark(host, vm);
  });
}

/** A snapshot has the mark of its time. To return to it makes no other copy of the VM. */
async function keepMark(host: Host, { uuid, spec: { copyMark } }: VmRecord): Promise<void> {
  if (copyMark !== undefined && (await vmOf(host, uuid))?.spec.copyMark !== copyMark)
    await host.hypervisor.setCopyMark(uuid, copyMark);
}

/** The hypervisor stops a VM before it reverts to a snapshot, and may find out only then that it cannot. */
async function startAgain(host: Host, before: VmRecord): Promise<void> {
  const after = await vmOf(host, before.uuid).catch(() => undefined);
  if (after === undefined || !isActive(before.state) || isActive(after.state)) return;
  const problem = (await start(host, [after])).get(before.uuid);
  if (problem !== undefined)
    host.log.error({ problem, vm: before.name }, 'cannot restart a VM after a failed snapshot');
}

const vmOf = async (host: Host, uuid: string): Promise<VmRecord | undefined> =>
  (await host.hypervisor.vms()).find((vm) => vm.uuid === uuid);
