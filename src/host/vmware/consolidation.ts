import { datastoreOf, type VmwareState, type VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import { removeClones } from '../cluster/vmware-access/cleanUp.ts';
import { mustStillBeKeeper } from '../cluster/vmware-access/keeperRole.ts';
import { obstacleOf } from '../cluster/vmware-access/obstacles.ts';
import { isProbeVm, lockOf, ownName, ownSnapshots } from '../cluster/vmware-access/ownThings.ts';
import type { Reached } from '../cluster/vmware-access/reach.ts';
import { mustHaveRoom, reserveOf } from '../cluster/vmware-access/room.ts';

/** Minutes before each try. They are few, since each that fails adds a delta. */
const pauses = [1, 4, 8, 16, 32, 64, 128, 256];
/** A host may not show the need while it works on a try. */
const forgetMs = 30 * minuteMs;

/**
 * Merges the deltas that a removed snapshot has left on running VMs, as it does while the host still has the session of a
 * dead reader. `vim-cmd` has no command for that, but the removal of another snapshot merges them too.
 */
export class Consolidation {
  readonly #reached: Reached;
  /** By `.vmx`. Times by `clock.elapsed`. */
  readonly #pending = new Map<string, { tries: number; triedAt: number; seenAt: number }>();

  constructor(reached: Reached) {
    this.#reached = reached;
  }

  /** Never rejects: the VM has a finding for as long as it needs this. */
  async retry(state: VmwareState): Promise<void> {
    const { host, prefix } = this.#reached;
    const now = host.clock.elapsed();
    for (const [vmx, { seenAt }] of this.#pending) if (now - seenAt > forgetMs) this.#pending.delete(vmx);
    for (const vm of state.vms) {
      if (!vm.needsConsolidation || !vm.valid || vm.power !== 'on' || isProbeVm(vm)) continue;
      const pending = this.#pending.get(vm.vmx) ?? { tries: 0, triedAt: now, seenAt: now };
      pending.seenAt = now;
      this.#pending.set(vm.vmx, pending);
      const isDue = now - pending.triedAt >= (pauses[pending.tries] ?? Number.POSITIVE_INFINITY) * minuteMs;
      if (!isDue || ownSnapshots(prefix, vm).length > 0 || obstacleOf(state, vm) !== undefined) continue;
      pending.triedAt = now;
      await host
        .exclusively(lockOf(vm.uuid), () => this.#consolidate(state, vm, () => pending.tries++), 0)
        .catch((error: unknown) =>
          host.log.warn({ error, vm: vm.name }, 'cannot consolidate the disks of a VM'),
        );
    }
  }

  async #consolidate(state: VmwareState, vm: VmwareVm, onTry: () => void): Promise<void> {
    const { host, vmware, prefix } = this.#reached;
    await mustStillBeKeeper(host);
    for (const datastore of vm.disks.flatMap(({ file }) => datastoreOf(state, file) ?? []))
      mustHaveRoom(datastore, reserveOf(datastore), `The disks of ${vm.name} are not consolidated`);
    await removeClones(this.#reached, vm.uuid);
    onTry();
    const { id } = await vmware.snapshot(vm.id, ownName(prefix, vm.uuid), false);
    await vmware.removeSnapshot(vm.id, id);
  }
}
