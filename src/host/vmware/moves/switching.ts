import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../../util/units.ts';
import { becomesOff, shutdownMs } from '../actions.ts';
import { ownSnapshots } from '../hosts/ownThings.ts';
import { type Reached, stateOnce, vmIn, withHost } from '../hosts/reach.ts';
import { advance, tell } from './advance.ts';
import { mustBeWhole, pass, type Step } from './copying.ts';

/**
 * Shuts the VM down, copies its last changes, and unregisters it. `was` is recorded before anything is changed, and `point`
 * before it is unregistered, so the next keeper can continue or undo it.
 */
export async function switchOver(step: Step): Promise<void> {
  const { host, move, signal } = step;
  let { was } = move;
  try {
    await withHost(host, move.from, async (reached) => {
      const { vmware } = reached;
      const vmNow = async (): Promise<VmwareVm> => vmIn(await vmware.state(), move.uuid, move.from);
      const isThere = (await vmware.state()).vms.some(
        ({ uuid, vmx }) => uuid === move.uuid || vmx === move.vmx,
      );
      if (move.point !== undefined && !isThere) return;
      if (was === undefined) {
        if ((await vmNow()).power === 'on') await pass(step, 'Copying what has changed', false);
        await settled(reached, step);
        const { power, autostart, vmx, name } = await vmNow();
        if (power === 'suspended')
          throw new MinimeError({ kind: 'conflict', message: `${name} is suspended.`, remedy: 'Resume it.' });
        await advance(host, move, { was: { running: power === 'on', autostart }, vmx });
        was = { running: power === 'on', autostart };
      }
      let vm = await vmNow();
      // From now on, a boot of its host must not start it.
      if (vm.autostart) await vmware.setAutostart(vm.id, false);
      await bringDown(reached, vm, step);
      const offAt = move.offAt ?? host.clock.now();
      const noting = advance(host, move, { offAt, stuck: undefined });
      const [last] = await Promise.all([pass(step, 'Copying the last changes'), noting]);
      mustBeWhole(last);
      await advance(host, move, { point: last.point.name });
      const before = vm;
      vm = await vmNow();
      if (last.point.consistency !== 'clean' || vm.power !== 'off' || vm.id !== before.id)
        throw startedAgain(vm.name);
      signal.throwIfAborted();
      await vmware.unregister(vm.id);
    });
  } catch (error) {
    signal.throwIfAborted();
    if (toErrorInfo(error).kind === 'cancelled') throw error;
    await advance(host, move, {
      phase: was === undefined ? 'failed' : 'returning',
      error: toErrorInfo(error),
      stuck: undefined,
    });
    tell(host, `${move.name} could not be moved to KVM. It stays on ${move.from}.`, toErrorInfo(error));
    return;
  }
  await advance(host, move, { phase: 'starting', stuck: undefined });
}

/** A snapshot that is being removed would add to the downtime. */
async function settled(reached: Reached, { move, signal, show }: Step): Promise<void> {
  show('Waiting until its snapshot is removed');
  await stateOnce(
    reached,
    (state) => ownSnapshots(reached.prefix, vmIn(state, move.uuid, move.from)).length === 0,
    { ms: 60 * minuteMs, signal },
  );
}

/** Waits for as long as it takes: a guest that shuts down after its move was given up would stay down. */
async function bringDown(reached: Reached, vm: VmwareVm, { host, move, signal, show }: Step): Promise<void> {
  if (vm.power === 'off') return;
  show(vm.hasTools ? 'Shutting it down' : 'Waiting until you shut it down from within');
  signal.throwIfAborted();
  if (vm.hasTools) await reached.vmware.shutdown(vm.id);
  const mayWait = vm.hasTools || move.force !== true;
  if (mayWait && (await becomesOff(reached, vm, shutdownMs, signal))) return;
  if (move.force === true) return await reached.vmware.powerOff(vm.id);
  const stuck = {
    kind: 'timeout' as const,
    message: `${vm.name} has not shut down. Its move continues as soon as it is off.`,
    remedy: 'Shut it down from within, switch again and allow its power to be cut, or cancel the move.',
  };
  await advance(host, move, { stuck });
  if (move.stuck === undefined) tell(host, `The move of ${move.name} waits.`, stuck);
  await becomesOff(reached, vm, Number.POSITIVE_INFINITY, signal);
}

const startedAgain = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was started again during its switch.`,
    remedy: 'Begin the move again.',
  });
