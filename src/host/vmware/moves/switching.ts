import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { MovePhase } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { pause } from '../../../util/time.ts';
import { minuteMs } from '../../../util/units.ts';
import { hasAutostart, takeAutostart } from '../../cluster/vmware-access/autostart.ts';
import { ownSnapshots } from '../../cluster/vmware-access/ownThings.ts';
import {
  type Reached,
  stateOnce,
  type VmwareRef,
  vmIn,
  withHost,
} from '../../cluster/vmware-access/reach.ts';
import { recordRestart } from '../../cluster/vmware-access/restarts.ts';
import { isStartedByThisKeeper, isWantedByFailover } from '../keeperState.ts';
import { becomesOff, shutdownMs } from '../power.ts';
import { advance, tell } from './advance.ts';
import { mustBeWhole, pass, type Step } from './copying.ts';
import { mustBeSwitchable, refuse } from './preconditions.ts';
import { vmxToSwitch } from './record.ts';
import { awaitRehearsal } from './rehearsal.ts';

/**
 * Shuts the VM down, copies its last changes, and unregisters it. `was` is recorded before anything is changed, and `point`
 * before it is unregistered, so the next keeper can continue or undo it.
 */
export async function switchOver(step: Step): Promise<void> {
  const { host, move, signal, watch } = step;
  let { was } = move;
  /** Where a failure leads. */
  let fallback: MovePhase = was === undefined ? 'ready' : 'returning';
  try {
    await withHost(host, move.from, async (reached) => {
      const { vmware } = reached;
      const which = { uuid: move.uuid, vmx: await vmxToSwitch(host, move) };
      const vmNow = async (): Promise<VmwareVm> => vmIn(await vmware.state(), which, move.from);
      const isThere = (await vmware.state()).vms.some(({ vmx }) => vmx === move.vmx);
      if (move.point !== undefined && !isThere) return await vmware.saveSettings();
      if (was === undefined) {
        const readAll = move.trackingChecked !== true;
        fallback = 'failed';
        const isDue = readAll || (await vmNow()).power === 'on';
        const copied = isDue
          ? await pass(step, 'Copying what has changed', { freeze: false, readAll })
          : undefined;
        if (copied !== undefined) await awaitRehearsal(step, copied.point.name);
        await settled(reached, which, step);
        fallback = 'ready';
        await mustBeFreeToSwitch(step);
        const vm = await vmNow();
        if (vm.power === 'suspended') throw refuse(`${vm.name} is suspended.`, 'Resume it.');
        was = {
          running:
            vm.power === 'on' || move.ranWithoutTools === true || (await isWantedByFailover(host, vm.vmx)),
          autostart: await hasAutostart(host, vm),
        };
        await advance(host, move, { was, vmx: vm.vmx, rehearse: undefined });
        fallback = 'returning';
      }
      const before = await vmNow();
      // It may have been started while the switch was interrupted, as by autostart after a power cut.
      if (before.power === 'on' && !was.running) {
        was = { ...was, running: true };
        await advance(host, move, { was });
      }
      // From now on, a boot of its host must not start it.
      await takeAutostart(reached, before);
      signal.throwIfAborted();
      if (was.running) await recordRestart(reached, before);
      await bringDown(reached, before, step);
      const noting = advance(host, move, { offAt: move.offAt ?? host.clock.now(), stuck: undefined });
      const [last] = await Promise.all([pass(step, 'Copying the last changes'), noting]);
      mustBeWhole(last);
      // The guest may have taken hours.
      await Promise.all([mustBeFreeToSwitch(step), advance(host, move, { point: last.point.name })]);
      const vm = await vmNow();
      if (last.point.consistency !== 'clean' || vm.power !== 'off' || vm.id !== before.id)
        throw startedAgain(vm.name);
      signal.throwIfAborted();
      await vmware.unregister(vm.id);
    });
  } catch (failure) {
    signal.throwIfAborted();
    const error = toErrorInfo(failure);
    if (error.kind === 'cancelled') throw failure;
    await advance(host, move, { phase: fallback, error, rehearse: undefined, stuck: undefined });
    return tell(host, `${move.name} was not switched to KVM.`, error);
  }
  // The last poll may still list it, which would read as a second copy.
  const polled = watch?.refresh().catch(() => undefined);
  await pause(host.clock, 2000, { woken: Promise.resolve(polled).then(() => undefined) });
  await advance(host, move, { phase: 'starting', comparison: { outcome: 'pending' }, stuck: undefined });
}

/** VMware shows a VM as off while its power-on on another host waits for a lock, which can take minutes. */
async function mustBeFreeToSwitch({ host, move }: Step): Promise<void> {
  await mustBeSwitchable(host, move);
  if (await isStartedByThisKeeper(host, move.uuid))
    throw refuse(
      `A failover is starting ${move.name}, so it is not switched.`,
      'Switch it once that failover has ended.',
    );
}

/** A snapshot that is being removed would add to the downtime. */
async function settled(reached: Reached, which: VmwareRef, { move, signal, show }: Step): Promise<void> {
  show('Waiting until its snapshot is removed');
  await stateOnce(
    reached,
    (state) => ownSnapshots(reached.prefix, vmIn(state, which, move.from)).length === 0,
    { ms: 60 * minuteMs, signal },
  );
}

/** False without VMware Tools, which may have ended since the host last reported them. */
async function askToShutDown({ vmware }: Reached, vm: VmwareVm): Promise<boolean> {
  try {
    if (vm.hasTools) await vmware.shutdown(vm.id);
    return vm.hasTools;
  } catch (error) {
    if (toErrorInfo(error).kind === 'unsupported') return false;
    throw error;
  }
}

/** Waits for as long as it takes. */
async function bringDown(reached: Reached, vm: VmwareVm, { host, move, signal, show }: Step): Promise<void> {
  if (vm.power === 'off') return;
  signal.throwIfAborted();
  let isAsked = await askToShutDown(reached, vm);
  const waitUntilOff = async (ms: number): Promise<boolean> => {
    for (const end = host.clock.elapsed() + ms; host.clock.elapsed() < end;) {
      show(isAsked ? 'Shutting it down' : 'Waiting until you shut it down from within');
      if (await becomesOff(reached, vm, 10_000, signal)) return true;
      // The Tools of a guest that has just booted come later.
      isAsked ||= await askToShutDown(reached, vmIn(await reached.vmware.state(), vm, move.from));
    }
    return false;
  };
  if ((isAsked || move.force !== true) && (await waitUntilOff(shutdownMs))) return;
  if (move.force === true) return await reached.vmware.powerOff(vm.id);
  const stuck = {
    kind: 'timeout' as const,
    message: `${vm.name} has not shut down. Its move continues as soon as it is off.`,
    remedy: 'Shut it down from within, switch again and allow its power to be cut, or cancel the move.',
  };
  await advance(host, move, { stuck });
  if (move.stuck === undefined) tell(host, `The move of ${move.name} waits.`, stuck);
  await waitUntilOff(Number.POSITIVE_INFINITY);
}

const startedAgain = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was started again during its switch.`,
    remedy: 'Begin the move again.',
  });
