import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { VmwareDisk, VmwareState, VmwareVm } from '../../../../contract/vmware/vmwareState.ts';
import { removeClones } from '../../../cluster/vmware-access/cleanUp.ts';
import { mustStillBeKeeper } from '../../../cluster/vmware-access/keeperRole.ts';
import { ownName, ownSnapshots } from '../../../cluster/vmware-access/ownThings.ts';
import { type Reached, stateOnce, type VmwareRef, vmIn } from '../../../cluster/vmware-access/reach.ts';
import { withStamp } from './tracking.ts';

/** The disks of a VM at one moment. */
export interface Frozen {
  vm: VmwareVm;
  /** Undefined for a VM that is off: its disks stand still, and independent ones can be read too. */
  snapshot: string | undefined;
  disks: readonly VmwareDisk[];
  consistent: boolean;
  whyCrash?: string;
}

const removalMs = 60_000;

/** Starts the removal of this snapshot, or of all ours of this VM. Never rejects: the keeper removes what stays. */
export async function thaw({ host, vmware, prefix }: Reached, uuid: string, only?: string): Promise<void> {
  try {
    // They may be those of the next keeper.
    if (only === undefined) await mustStillBeKeeper(host);
    for (const vm of (await vmware.state()).vms.filter((each) => each.uuid === uuid))
      for (const { id } of ownSnapshots(prefix, vm))
        if (id === (only ?? id)) await vmware.removeSnapshot(vm.id, id);
  } catch (error) {
    host.log.warn({ error, uuid }, 'cannot remove a snapshot; the keeper retries');
  }
}

/** The state once the VM has no snapshot of ours. Rejects with `busy` if the host takes long to remove one. */
export async function withoutOurs(
  reached: Reached,
  which: VmwareRef,
  signal?: AbortSignal,
): Promise<VmwareState> {
  const { uuid } = which;
  const { known, prefix, vmware } = reached;
  const isFree = (state: VmwareState): boolean =>
    ownSnapshots(prefix, vmIn(state, which, known.name)).length === 0;
  const now = await vmware.state();
  if (isFree(now)) return now;
  // Most often its removal is under way.
  const soon = await stateOnce(reached, isFree, { ms: 5000, signal });
  if (soon !== undefined) return soon;
  await removeClones(reached, uuid);
  await thaw(reached, uuid);
  const later = await stateOnce(reached, isFree, { ms: removalMs, signal });
  if (later !== undefined) return later;
  throw new MinimeError({
    kind: 'busy',
    message: `${known.name} is still removing the snapshot of the last backup of ${vmIn(now, which, known.name).name}.`,
    remedy: 'Try again later. That takes long if the guest has written much.',
  });
}

/** If it rejects, the caller must `thaw`: a snapshot may exist all the same. */
export async function freeze(reached: Reached, vm: VmwareVm, mayQuiesce: boolean): Promise<Frozen> {
  if (vm.power === 'off') {
    const disks = await Promise.all(vm.disks.map((disk) => withStamp(reached, disk)));
    return { vm, snapshot: undefined, disks, consistent: true };
  }
  const take = async (quiesce: boolean): Promise<Frozen> => {
    const { id, disks, quiesced } = await reached.vmware.snapshot(
      vm.id,
      ownName(reached.prefix, vm.uuid),
      quiesce,
    );
    const frozen = { vm, snapshot: id, disks, consistent: quiesced };
    return quiesce && !quiesced
      ? { ...frozen, whyCrash: 'VMware took the snapshot without quiescing it.' }
      : frozen;
  };
  if (!mayQuiesce || !vm.hasTools || vm.power !== 'on') return await take(false);
  if (reached.known.workstation !== undefined)
    return { ...(await take(false)), whyCrash: 'Workstation cannot quiesce a guest.' };
  try {
    return await take(true);
  } catch (error) {
    const { kind, message, cause = '' } = toErrorInfo(error);
    if (!['tool-failed', 'timeout', 'unsupported'].includes(kind)) throw error;
    await mustStillBeKeeper(reached.host);
    await withoutOurs(reached, vm);
    return {
      ...(await take(false)),
      whyCrash: `VMware Tools could not quiesce it. ${message} ${cause}`.trim(),
    };
  }
}
