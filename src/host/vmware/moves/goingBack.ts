import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { BackStep, KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { Sighting } from '../../../contract/vm/copies.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { recordRestart } from '../../cluster/vmware-access/restarts.ts';
import { locateCopies } from '../../copies/locate.ts';
import { leftWithHost } from '../../copies/replaceable.ts';
import { readEntry } from '../../store/register/register.ts';
import { registered, shutdownMs } from '../power.ts';
import { advance, dropMove, tell } from './advance.ts';
import type { Step } from './copying.ts';
import { mustHaveWayBack, refuse } from './preconditions.ts';
import { isKvmCopy, kvmCopyOf, makeTheVm, oldCopyOf } from './record.ts';
import {
  endWithHost,
  failureOf,
  isToRun,
  leaveToRestart,
  locateUnlessReplaced,
  startOldVm,
} from './returning.ts';

/* The keeper's part of Go back. A step that returns without advancing is run again. */

type Back = NonNullable<KvmMove['back']>;

export async function goBack(step: Step): Promise<void> {
  const { host, move } = step;
  if (move.back !== undefined) return await steps[move.back.step](step, move.back);
  // Release 0.3.0 has begun it, and may have shut the VM down already.
  await next(step, { step: 'check', copy: await kvmCopyOf(host, move), running: move.was?.running });
}

function next({ host, move }: Step, back: Back, error?: ErrorInfo): Promise<void> {
  const phase = ['check', 'stop', 'undo'].includes(back.step) ? 'stopping' : 'returning';
  return advance(host, move, { phase, back, error, stuck: undefined });
}

async function stayOnKvm(step: Step, back: Back, error: ErrorInfo): Promise<void> {
  await next(step, { ...back, step: 'undo' }, error);
  tell(step.host, `${step.move.name} stays on KVM: it cannot go back to ${step.move.from}.`, error);
}

const runningOnKvm = (copies: readonly Sighting[]): Sighting | undefined =>
  copies.find((copy) => isKvmCopy(copy) && copy.power === 'on');

const ageOf = ({ host, move }: Step): number => host.clock.now() - move.since;

/** A Linux host that has died is fenced and failed over by then. */
const failoverMs = 60_000;

async function check(step: Step, back: Back): Promise<void> {
  step.show('Looking for its old files');
  const found = await mustHaveWayBack(step.host, step.move).catch(toErrorInfo);
  step.signal.throwIfAborted();
  if (!('copies' in found)) return await stayOnKvm(step, back, found);
  const running = back.running === true || runningOnKvm(found.copies) !== undefined;
  await next(step, { ...back, step: 'stop', running });
}

async function stop(step: Step, back: Back): Promise<void> {
  const { host, move, signal, show } = step;
  show('Shutting it down on KVM');
  const { copies, silent } = await locateUnlessReplaced(step);
  const waitsFor = runningOnKvm(copies) ?? silent[0];
  if (waitsFor === undefined) return await next(step, { ...back, step: 'register' });
  if (ageOf(step) > (silent.length > 0 ? failoverMs : shutdownMs))
    throw refuse(
      `${move.name} is not started on ${move.from} yet: ${waitsFor.host} may still run it.`,
      `Force it off there. If ${waitsFor.host} is off, confirm that. Or cancel the move, which leaves it on KVM.`,
    );
  await host.clock.sleep(1000, signal);
}

async function register(step: Step, back: Back): Promise<void> {
  const { host, move, signal, show } = step;
  show(`Registering it on ${move.from}`);
  // A failover may have started it again.
  if (runningOnKvm((await locateUnlessReplaced(step)).copies) !== undefined)
    return await next(step, { ...back, step: 'stop' });
  const error = await failureOf(step, async () => {
    await mustHaveWayBack(host, move);
    await makeTheVm(host, move, oldCopyOf(move), signal);
    await withHost(host, move.from, async (reached) => {
      const vm = await registered(reached, move);
      if (isToRun(move)) await recordRestart(reached, vm);
    });
  });
  if (error === undefined) return await next(step, { ...back, step: 'start' });
  // If the host of the copy on KVM has died meanwhile, only the old files are left.
  const found = await locateUnlessReplaced(step);
  const hasLeft = (await leftWithHost(host, move, await readEntry(host, move), found)) !== undefined;
  if (!hasLeft && !found.copies.some(({ id }) => id === back.copy)) throw new MinimeError(error);
  await unregister(step);
  await stayOnKvm(step, back, error);
}

async function start(step: Step, back: Back): Promise<void> {
  step.show(`Starting it on ${step.move.from}`);
  await locateUnlessReplaced(step);
  const error = await failureOf(step, () => startOldVm(step));
  if (error === undefined) await next(step, { ...back, step: 'remove' });
  else if (await unregister(step)) await stayOnKvm(step, back, error);
  else await leaveToRestart(step, error);
}

/** True if the host no longer has the old VM. Only that proves that a start which has failed does not take place later. */
const unregister = ({ host, move, watch }: Step): Promise<boolean> =>
  withHost(host, move.from, async ({ vmware }) => {
    const vm = (await vmware.state()).vms.find(({ vmx }) => vmx === move.vmx);
    if (vm !== undefined) await vmware.unregister(vm.id);
    await watch?.refresh();
    return true;
  }).catch(() => false);

/** A copy that its host does not remove soon is reported as outdated. The VM has no failover until its move has ended. */
async function remove(step: Step, back: Back): Promise<void> {
  const { host, move, signal, show } = step;
  show('Removing it from KVM');
  const isDone =
    ageOf(step) > 15_000 ||
    !(await locateCopies(host, move.uuid, { hurried: true })).copies.some(({ id }) => id === back.copy);
  await (isDone ? dropMove(host, move) : host.clock.sleep(250, signal));
}

/** The host that has the copy starts it, and ends this step. */
async function undo(step: Step, back: Back): Promise<void> {
  const { host, move, signal, show } = step;
  show('Returning to its copy on KVM');
  const found = await locateUnlessReplaced(step);
  const holder = found.copies.find(({ id }) => id === back.copy)?.host;
  await makeTheVm(host, move, { id: back.copy, host: holder ?? move.to }, signal);
  const gone = await leftWithHost(host, move, await readEntry(host, move), found);
  if (gone !== undefined) return await endWithHost(step, gone);
  if (ageOf(step) > (holder === undefined ? failoverMs : shutdownMs) && move.stuck === undefined)
    throw new MinimeError({
      kind: 'not-found',
      message: `No Linux host has taken ${move.name} back.`,
      remedy: `Check ${holder ?? move.to}. If that host or its copy is gone, restore the VM from a backup.`,
    });
  await host.clock.sleep(5000, signal);
}

const steps: Record<BackStep, (step: Step, back: Back) => Promise<void>> = {
  check,
  stop,
  register,
  start,
  remove,
  undo,
};
