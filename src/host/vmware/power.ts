import { MinimeError } from '../../contract/errors.ts';
import type { VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import { lockOf } from '../cluster/vmware-access/ownThings.ts';
import { type Reached, stateOnce } from '../cluster/vmware-access/reach.ts';
import { updateRestart } from '../cluster/vmware-access/restarts.ts';
import { registerOnVmware, startOnVmware } from '../copies/gate.ts';
import type { ExclusiveWork } from '../host.ts';

export const shutdownMs = 5 * minuteMs;

/** Whoever holds it restarts the VM, so the keeper does not. */
export const restartLockOf = (uuid: string): ExclusiveWork => lockOf(`restart-${uuid}`);

/** False if it is still on when the time is up. */
export async function becomesOff(
  reached: Reached,
  { id }: VmwareVm,
  ms: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const state = await stateOnce(
    reached,
    ({ vms }) => vms.some((vm) => vm.id === id && vm.valid && vm.power === 'off'),
    { ms, signal },
  );
  return state !== undefined;
}

/** Registers the VM unless the host has it. Rejects if the host cannot read it. */
export async function registered(
  reached: Reached,
  old: Pick<VmwareVm, 'uuid' | 'name' | 'vmx'>,
): Promise<VmwareVm> {
  const { vmware, known } = reached;
  const find = async (): Promise<VmwareVm | undefined> =>
    (await vmware.state()).vms.find(({ vmx }) => vmx === old.vmx);
  const before = await find();
  if (before === undefined) await registerOnVmware(reached, old);
  else if (!before.valid) await vmware.reload(before.id);
  const vm = before?.valid === true ? before : await find();
  if (vm?.valid === true && vm.uuid === old.uuid) return vm;
  throw new MinimeError({
    kind: 'not-found',
    message: `${known.name} cannot read the files of ${old.name}.`,
    remedy: `Check ${old.vmx} and its datastore, or restore the VM from a backup.`,
  });
}

/**
 * Carries out the pending restart of a VM that is off. False if an admin has withdrawn it. It stays listed until the keeper
 * sees the VM run, since only then does the failover know that the VM is wanted.
 */
export async function restart(reached: Reached, vm: VmwareVm): Promise<boolean> {
  if (!(await updateRestart(reached.host, vm.uuid, { wasOff: true }))) return false;
  await startOnVmware(reached, vm, { thorough: true });
  return true;
}
