import { MinimeError } from '../../../contract/errors.ts';
import { noteEvent } from '../../history/note.ts';
import { vmsOnKvm } from '../../vmware-hosts/onKvm.ts';
import { withHost } from '../../vmware-hosts/reach.ts';
import { kvmMoves } from '../../vmware-hosts/settings.ts';
import { becomesOff, shutdownMs } from '../actions.ts';
import { advance } from './advance.ts';
import type { Step } from './copying.ts';

/** Waits until every Linux host says that it does not have the VM. One that is silent could start it when it is back. */
export async function leaveKvm({ host, move, signal, show }: Step): Promise<void> {
  show('Removing it from KVM');
  const end = host.clock.elapsed() + 2 * shutdownMs;
  for (;;) {
    const { defined, silent } = await vmsOnKvm(host);
    const where = defined.get(move.uuid);
    if (where === undefined && silent.length === 0)
      return await advance(host, move, { phase: 'returning', stuck: undefined });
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
