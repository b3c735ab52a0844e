import { MinimeError } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import type { PowerAction } from '../../../contract/vm/vmPower.ts';
import { powerVms } from '../../actions/vms/power.ts';
import { autostartOnKvm } from '../../copies/gate.ts';
import { removeOutdated } from '../../copies/removeOutdated.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { kvmCopyId, standingOf } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { advance } from './advance.ts';
import { successorOf } from './record.ts';

/* What a Linux host does to its copy of a VM that is being moved. */

const copyHere = async (host: Host, { uuid }: KvmMove): Promise<VmRecord | undefined> =>
  (await host.hypervisor.vms()).find((vm) => vm.uuid === uuid);

/** An outdated copy is left from an earlier move or restore. */
export async function currentCopyHere(host: Host, move: KvmMove): Promise<VmRecord | undefined> {
  const vm = await copyHere(host, move);
  return vm && standingOf(await readEntry(host, move), kvmCopyId(vm.spec.copyMark)) !== 'outdated'
    ? vm
    : undefined;
}

export async function power(
  host: Host,
  { uuid, by }: KvmMove,
  action: PowerAction,
  signal: AbortSignal,
): Promise<MinimeError | undefined> {
  const [result] = await powerVms(host, { uuids: [uuid], action, by }, signal);
  return result?.problem && new MinimeError(result.problem);
}

/** This host's part of the way back. It deletes no disk. */
export async function leaveHere(host: Host, move: KvmMove, signal: AbortSignal): Promise<void> {
  const { uuid, back } = move;
  const vm = await copyHere(host, move);
  if (vm === undefined) return;
  const id = kvmCopyId(vm.spec.copyMark);
  const entry = await readEntry(host, move);
  const standing = standingOf(entry, id);
  signal.throwIfAborted();
  if (successorOf(move, entry, []) !== undefined) return;
  if (back === undefined) {
    // Its start has failed, so it holds nothing that its restore point lacks.
    if (move.error !== undefined && standing !== 'outdated' && isOff(vm.state))
      await host.hypervisor.undefine(uuid);
    return;
  }
  if (id !== back.copy || back.step === 'check') return;
  if (back.step === 'undo') return standing === 'current' ? await resume(host, move, signal) : undefined;
  if (vm.autostart) {
    await advance(host, move, { kvmAutostart: true });
    await host.hypervisor.setAutostart(uuid, false);
  }
  if (back.step === 'remove' && standing === 'outdated' && isOff(vm.state))
    await removeOutdated(host, move, id);
  if (back.step === 'stop' && !isOff(vm.state)) {
    const problem =
      (await power(host, move, 'shut-down', signal)) && (await power(host, move, 'force-off', signal));
    if (problem !== undefined) throw problem;
  }
}

/** A shutdown cannot be taken back, so it is awaited. It is not forced, since the data of this copy count again. */
async function resume(host: Host, move: KvmMove, signal: AbortSignal): Promise<void> {
  if (move.kvmAutostart === true) await autostartOnKvm(host, move);
  if (move.back?.running === true) {
    const mayBeShuttingDown = move.stuck === undefined || move.stuck.kind === 'timeout';
    const problem =
      (mayBeShuttingDown ? await power(host, move, 'shut-down', signal) : undefined) ??
      (await power(host, move, 'start', signal));
    if (problem !== undefined) throw problem;
  }
  await advance(host, move, { phase: 'moved', kvmAutostart: undefined, stuck: undefined });
}
