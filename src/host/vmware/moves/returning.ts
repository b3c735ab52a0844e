import { MinimeError } from '../../../contract/errors.ts';
import type { KvmMove, MovePhase } from '../../../contract/host-api/kvmMove.ts';
import { noteEvent } from '../../history/note.ts';
import { becomesOff, shutdownMs } from '../actions.ts';
import { vmsOnKvm } from '../hosts/onKvm.ts';
import { withHost } from '../hosts/reach.ts';
import { kvmMoves } from '../hosts/settings.ts';
import { advance, tell } from './advance.ts';
import type { Step } from './copying.ts';

const arrivalMs = 60_000;

/** The VM of a failed host has nowhere to return to, unless an admin says so. */
const afterKvm = ({ failover, error }: KvmMove): MovePhase =>
  failover === true && error !== undefined ? 'failed' : 'returning';

/** Makes sure that a VM does not stay down in silence because the host that was to start it has failed. */
export async function awaitArrival({ host, move, signal, show }: Step): Promise<void> {
  show(`Starting it on ${move.to}`);
  await host.clock.sleep(arrivalMs, signal);
  const { moves } = await kvmMoves.read(host.engine);
  const message = `${move.to} has not started ${move.name} within a minute.`;
  if (moves.find(({ uuid }) => uuid === move.uuid)?.claimed !== true) {
    const error = {
      kind: 'timeout' as const,
      message,
      remedy: `Check ${move.to}, and begin the move again.`,
    };
    await advance(
      host,
      move,
      { phase: afterKvm({ ...move, error }), error },
      ({ claimed }) => claimed !== true,
    );
    if (move.failover !== true) tell(host, `${move.name} goes back to ${move.from}.`, error);
    return;
  }
  // A failover may have taken it to another host.
  if ((await vmsOnKvm(host)).running.has(move.uuid))
    return await advance(host, move, { phase: 'moved', stuck: undefined });
  throw new MinimeError({
    kind: 'timeout',
    message,
    cause: 'It may have run there for a moment, so it does not go back by itself.',
    remedy: `Bring ${move.to} back, which continues the move. Or restore the VM on another host from its last restore point.`,
  });
}

/** Waits until every Linux host says that it does not have the VM. One that is silent could start it when it is back. */
export async function leaveKvm({ host, move, signal, show }: Step): Promise<void> {
  show('Removing it from KVM');
  const end = host.clock.elapsed() + 2 * shutdownMs;
  for (;;) {
    const { defined, silent } = await vmsOnKvm(host);
    const where = defined.get(move.uuid);
    if (where === undefined && silent.length === 0)
      return await advance(host, move, { phase: afterKvm(move), stuck: undefined });
    if (where === undefined || host.clock.elapsed() > end) {
      throw new MinimeError({
        kind: 'conflict',
        message: `${move.name} is not started on ${move.from} yet: ${where === undefined ? `${silent.join(', ')} may still have it` : `${where} still has it`}.`,
        remedy: 'Bring that host back, or remove it from the cluster.',
      });
    }
    await host.clock.sleep(1000, signal);
  }
}

/** Leaves the VM on VMware as it was before its switch, however far that came. */
export async function returnToVmware({ host, move, signal, show }: Step): Promise<void> {
  const { was = { running: false, autostart: false } } = move;
  show(`Starting it on ${move.from}`);
  await withHost(host, move.from, async (reached) => {
    const { vmware } = reached;
    const find = async () =>
      (await vmware.state()).vms.find(({ uuid, vmx }) => uuid === move.uuid || vmx === move.vmx);
    let vm = await find();
    if (vm?.valid !== true) {
      if (vm !== undefined) await vmware.unregister(vm.id);
      await vmware.register(move.vmx);
      vm = await find();
    }
    if (vm?.valid !== true) {
      throw new MinimeError({
        kind: 'not-found',
        message: `${move.from} cannot read the old files of ${move.name}.`,
        remedy: `Register ${move.vmx} there, or restore the VM from a backup.`,
      });
    }
    if (was.autostart && !vm.autostart) await vmware.setAutostart(vm.id, true);
    // Its guest may have been asked to shut down a moment ago.
    const mayGoOff = vm.power === 'on' && move.offAt === undefined && was.running;
    if (mayGoOff) show('Waiting whether it still shuts down');
    const isOff = mayGoOff ? await becomesOff(reached, vm, shutdownMs, signal) : vm.power === 'off';
    signal.throwIfAborted();
    if (was.running && isOff) await vmware.start(vm.id);
  });
  await noteEvent(host, { kind: 'vmware', severity: 'info', text: `${move.name} is on ${move.from} again.` });
  if (move.error !== undefined) return await advance(host, move, { phase: 'failed', stuck: undefined });
  await kvmMoves.change(host.engine, ({ moves }) => ({
    moves: moves.filter(({ uuid }) => uuid !== move.uuid),
  }));
}
