import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove, MovePhase } from '../../../contract/host-api/kvmMove.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { holdAutostart } from '../../cluster/vmware-access/autostart.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { dropRestarts, recordRestart, updateRestart } from '../../cluster/vmware-access/restarts.ts';
import { kvmMoves } from '../../cluster/vmware-access/settings.ts';
import { type Located, locateCopies } from '../../copies/locate.ts';
import { clusterHosts } from '../../host.ts';
import { standingOf } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { registered, restart } from '../power.ts';
import { advance, dropMove, isTransient, tell } from './advance.ts';
import type { Step } from './copying.ts';
import { isKvmCopy, makeTheVm, oldCopyOf, successorOf } from './record.ts';

/* The keeper's part when a switch is cancelled or fails. */

const arrivalMs = 60_000;
/** A host that restarts its management agent is back by then. */
const patienceMs = 30_000;

/** The VM of a failed host has nowhere to return to, unless an admin says so. */
export const afterFailedArrival = ({ failover }: KvmMove): MovePhase =>
  failover === true ? 'failed' : 'returning';

/** Where the copies of the VM are. Ends the move, and rejects with `cancelled`, if an admin has made another one the VM. */
export async function locateUnlessReplaced({ host, move }: Step): Promise<Located> {
  const [entry, found] = await Promise.all([readEntry(host, move), locateCopies(host, move.uuid)]);
  const successor = successorOf(move, entry, found.copies);
  if (successor === undefined) return found;
  await dropRestarts(host, [move.uuid]);
  // Without an entry, only the list of moves says that the old files are outdated.
  if (entry?.current === undefined && isKvmCopy(successor))
    await advance(host, move, { phase: 'moved', to: successor.host, error: undefined, stuck: undefined });
  else await dropMove(host, move);
  const message = `Another copy on ${successor.host} has become the VM meanwhile.`;
  const info = { kind: 'cancelled' as const, message, remedy: 'Start it there if it is off.' };
  tell(host, `The move of ${move.name} has ended.`, info);
  throw new MinimeError(info);
}

/** Makes sure that a VM does not stay down in silence because the host that was to start it has failed. */
export async function awaitArrival(step: Step): Promise<void> {
  const { host, move, signal, show } = step;
  show(`Starting it on ${move.to}`);
  await host.clock.sleep(arrivalMs, signal);
  const { moves } = await kvmMoves.read(host.engine);
  const message = `${move.to} has not started ${move.name} within a minute.`;
  const latest = moves.find(({ uuid }) => uuid === move.uuid);
  if (latest?.claimed !== true) {
    const error = {
      kind: 'timeout' as const,
      message,
      remedy: `Check ${move.to}, and begin the move again.`,
    };
    await advance(host, move, { phase: afterFailedArrival(move), error }, ({ claimed }) => claimed !== true);
    if (move.failover !== true) tell(host, `${move.name} goes back to ${move.from}.`, error);
    return;
  }
  // A failover may have taken it to another host.
  const { copies } = await locateUnlessReplaced(step);
  const running = copies.find((copy) => isKvmCopy(copy) && copy.power === 'on');
  if (running !== undefined)
    return await advance(host, move, { phase: 'moved', to: running.host, stuck: undefined });
  if ((await clusterHosts(host))?.hosts.includes(move.to) === false)
    return await afterTargetLeft(step, latest);
  throw new MinimeError({
    kind: 'timeout',
    message,
    cause: 'It may have run there for a moment, so it does not go back by itself.',
    remedy: `Bring ${move.to} back, which continues the move. Or choose Go back, or restore the VM on another host.`,
  });
}

/** The VM returns only if the record proves that the host which has left never had it. */
async function afterTargetLeft(step: Step, { recordsCopy }: KvmMove): Promise<void> {
  const { host, move } = step;
  const entry = await readEntry(host, move);
  if (
    recordsCopy !== true ||
    entry?.order?.next !== undefined ||
    standingOf(entry, oldCopyOf(move).id) !== 'current'
  )
    return await endWithHost(step, move.to);
  const error = {
    kind: 'conflict' as const,
    message: `${move.to} has left the cluster before it had ${move.name}.`,
    remedy: 'Begin the move again, with another host.',
  };
  await advance(host, move, { phase: afterFailedArrival(move), error, stuck: undefined });
  if (move.failover !== true) tell(host, `${move.name} goes back to ${move.from}.`, error);
}

/** Ends a move whose VM may run on a host that has left the cluster. */
export async function endWithHost({ host, move }: Step, gone: string): Promise<void> {
  const error = {
    kind: 'conflict' as const,
    message: `${gone} has left the cluster with ${move.name}.`,
    remedy: `Start it there if it is off. If ${gone} is gone for good, restore the VM from a backup.`,
  };
  await advance(host, move, { phase: 'moved', error, stuck: undefined });
  tell(host, `The move of ${move.name} has ended. It may be down.`, error);
}

/** After a failed start on KVM: waits until that copy is undefined, and makes the old files the VM again. */
export async function leaveKvm(step: Step): Promise<void> {
  const { host, move, signal, show } = step;
  show('Removing it from KVM');
  const { copies } = await locateUnlessReplaced(step);
  const entry = await readEntry(host, move);
  const left = copies.find((copy) => isKvmCopy(copy) && standingOf(entry, copy.id) !== 'outdated');
  const isOverdue = host.clock.now() - move.since > patienceMs;
  if (left !== undefined && !isOverdue) return await host.clock.sleep(500, signal);
  // An admin has got it to start after all.
  if (left?.power === 'on')
    return await advance(host, move, { phase: 'moved', error: undefined, stuck: undefined });
  await makeTheVm(host, move, oldCopyOf(move), signal);
  await advance(host, move, { phase: afterFailedArrival(move), stuck: undefined });
}

/** Leaves the VM on VMware as it was before its switch, however far that came. */
export async function returnToVmware(step: Step): Promise<void> {
  const { host, move, signal, show } = step;
  show(`Starting it on ${move.from}`);
  await locateUnlessReplaced(step);
  await makeTheVm(host, move, oldCopyOf(move), signal);
  const error = await failureOf(step, () => startOldVm(step));
  if (error !== undefined) return await leaveToRestart(step, error);
  if (move.error === undefined) await dropMove(host, move);
  else await advance(host, move, { phase: 'failed', stuck: undefined });
}

/** Repeats work on the VMware host during a short outage. Resolves with its last error. */
export async function failureOf(
  { host, move, signal, watch }: Step,
  work: () => Promise<void>,
): Promise<ErrorInfo | undefined> {
  for (;;) {
    const error = await work().then(() => undefined, toErrorInfo);
    signal.throwIfAborted();
    if (error?.kind === 'cancelled') throw new MinimeError(error);
    const since = Math.min(move.since, watch?.silent?.since ?? move.since);
    if (error === undefined || !isTransient(error) || host.clock.now() - since > patienceMs) return error;
    await host.clock.sleep(2000, signal);
  }
}

export const isToRun = ({ was, back }: KvmMove): boolean => was?.running === true || back?.running === true;

/** A guest that is still shutting down is left to its pending restart. The keeper gives autostart back after the move. */
export async function startOldVm({ host, move, signal }: Step): Promise<void> {
  if (move.was?.autostart === true) await holdAutostart(host, move);
  await withHost(host, move.from, async (reached) => {
    const vm = await registered(reached, move);
    signal.throwIfAborted();
    if (!isToRun(move)) {
      // Nothing would miss its registration after a power cut.
      await reached.vmware.saveSettings();
      return await dropRestarts(host, [move.uuid]);
    }
    await recordRestart(reached, vm);
    await updateRestart(host, move.uuid, { register: true });
    if (vm.power !== 'on') await restart(reached, vm);
    else if (move.offAt !== undefined) await updateRestart(host, move.uuid, { wasOff: true });
  });
  await noteEvent(host, { kind: 'vmware', severity: 'info', text: `${move.name} is on ${move.from} again.` });
}

/** Ends a move whose host does not start the old VM. Its pending restart stays, for the keeper and the failover. */
export async function leaveToRestart({ host, move, watch }: Step, why: ErrorInfo): Promise<void> {
  const { uuid, name, from, vmx } = move;
  const lastSeen = watch?.state?.vms.find((vm) => vm.valid && vm.vmx === vmx);
  const keepRestart = (): Promise<boolean> => updateRestart(host, uuid, { register: true });
  // A switch of release 0.3.0 has recorded none.
  if (isToRun(move) && !(await keepRestart()) && watch !== undefined && lastSeen !== undefined)
    await recordRestart(watch.reached, lastSeen, watch.state);
  const isRestarted = await keepRestart();
  // Also beside a pending restart, which an admin may drop.
  const toRegister = isRestarted || isTransient(why) || undefined;
  const otherwise = toRegister
    ? `Minime registers it as soon as ${from} answers, while its move is listed. Start it if it should run.`
    : `Register ${vmx} if no host has it, and start it if it should run.`;
  const remedies = [
    isRestarted
      ? `Minime starts it as soon as ${from} can, or fails it over if ${from} is protected.`
      : otherwise,
    move.back === undefined
      ? `If ${from} is gone for good, you can restore it from a backup.`
      : `Its copy on KVM is kept. If ${from} is gone for good, you can make that the VM.`,
  ];
  const error = {
    kind: why.kind,
    message: `${from} has not taken ${name} back.`,
    cause: [...new Set([move.error?.message, why.message, why.cause])].filter(Boolean).join(' '),
    remedy: remedies.join(' '),
  };
  await advance(host, move, { phase: 'failed', error, stuck: undefined, failover: undefined, toRegister });
  tell(host, `The move of ${name} has ended. It may be down.`, error);
}

/** Once the host answers that has not taken a VM back, and nothing is left to start it. */
export async function registerAgain({ host, move }: Step): Promise<void> {
  const { copies } = await locateCopies(host, move.uuid);
  const { id } = oldCopyOf(move);
  const isDue =
    standingOf(await readEntry(host, move), id) === 'current' &&
    !copies.some((copy) => copy.id === id && copy.host !== move.from);
  if (isDue)
    await withHost(host, move.from, async (reached) => {
      await registered(reached, move);
      await reached.vmware.saveSettings();
    });
  const error = move.error && {
    ...move.error,
    remedy: `It is ${isDue ? `on ${move.from} again` : 'on another host now'}. Remove the move from the list, or begin it again.`,
  };
  await advance(host, move, { toRegister: undefined, stuck: undefined, error });
}
