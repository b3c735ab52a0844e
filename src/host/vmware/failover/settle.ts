import { timeOf } from '../../../contract/backups/retention.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { Generation } from '../../../contract/vm/copies.ts';
import { generationText } from '../../copies/words.ts';
import { isClone } from '../../replicas/origins.ts';
import { isOutdatedOnVmware, vmxOfCopy } from '../../store/register/entry.ts';
import { continueAs, noteLoss } from './fromReplica.ts';
import { entryIn, hostsRunning, isMoving, kvmTurn, type Observation } from './observation.ts';
import { close, reportDown, setPhase } from './phase.ts';
import {
  endAttempt,
  type FailoverState,
  markStale,
  noteFailure,
  type PendingVm,
  recordEntryOf,
  recordOf,
} from './state.ts';

/** Only what a host shows ends a failover of a VM: the result of a call may be lost. */
export function settle(failover: FailoverState, observation: Observation, vm: PendingVm): void {
  const { moves, copies } = observation;
  const move = moves.find(({ uuid }) => uuid === vm.uuid);
  const current = copies.get(vm.uuid)?.current;
  if (isClone(observation, vm) && (isMoving(observation, vm) || isOutdatedOnVmware(copies, vm))) {
    settleClone(failover, observation, vm);
    return;
  }
  if (move?.failover === true && isMoving(observation, vm))
    setPhase(observation, vm, 'to-kvm', 'it is in the list of moves');
  if (vm.phase === 'to-kvm') settleOnKvm(failover, observation, vm, move);
  else if (move !== undefined && isMoving(observation, vm)) leaveToMove(failover, observation, vm, move);
  else if (current !== undefined && isOutdatedOnVmware(copies, vm))
    settleReplaced(failover, observation, vm, current);
  else settleOnVmware(failover, observation, vm);
}

/** What has become of the VM with its UUID says nothing about it. */
function settleClone(failover: FailoverState, observation: Observation, vm: PendingVm): void {
  const reasons = [
    'It is a clone with the UUID of a replicated VM. Give it its own in VMware, and start it.',
  ];
  if (hostsRunning(observation, vm).length > 0) settleOnVmware(failover, observation, vm);
  else close(failover, observation, vm, 'given-up', { reasons });
}

/** An admin decides when a restored copy starts. One that this failover has made on KVM is down until it runs. */
function settleReplaced(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  current: Generation,
): void {
  const host = observation.runningOnKvm.get(vm.uuid);
  const reasons = [`${generationText(current)} The old copy stays off.`];
  const vmx = vmxOfCopy(current.copy.id);
  if (vmx !== undefined && current.lostS !== undefined) {
    if (!observation.busy.has(vm.vmx)) continueAs(failover, observation, vm, current, vmx);
  } else if (current.cause !== 'failover') close(failover, observation, vm, 'not-wanted', { reasons });
  else if (host !== undefined) close(failover, observation, vm, 'elsewhere', { host, reasons });
}

/** Until it has arrived, the move may still fail, and leave the VM to the failover. */
function leaveToMove(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  { phase, error, to }: KvmMove,
): void {
  const cause = error?.message ?? 'It is in the list of moves to KVM.';
  if (phase !== 'moved') reportDown(failover, vm, { cause });
  else if (error === undefined) close(failover, observation, vm, 'elsewhere', { host: to, reasons: [cause] });
  else close(failover, observation, vm, 'given-up', { reasons: [cause] });
}

function settleOnVmware(failover: FailoverState, observation: Observation, vm: PendingVm): void {
  const { now, statuses, busy } = observation;
  const { vmx, from, target } = vm;
  const home = statuses.get(from);
  // A VM may count as on while its start still waits for locks.
  const host = hostsRunning(observation, vm).find((name) => name !== target || !busy.has(vmx));
  if (host !== undefined) {
    const reasons = vm.crashed === true ? ['It had crashed.'] : [];
    close(failover, observation, vm, host === target ? 'running' : 'elsewhere', { host, reasons });
    if (host === from) return;
    markStale(failover, from, vm);
    if (entryIn(home?.state, vmx)?.autostart === true && !failover.autostart.includes(vmx))
      failover.autostart.push(vmx);
  } else if (target !== undefined && statuses.get(target)?.isQuiet !== false) {
    // It may run there, so that host counts like the one that failed.
    const reason = `${target} has fallen silent.`;
    endAttempt(recordEntryOf(failover, vm), 'unknown', now, reason);
    if (target !== from) markStale(failover, target, vm);
    setPhase(observation, vm, 'to-plan', reason);
    vm.nextTry = undefined;
  } else if (vm.phase === 'held' && home?.live !== undefined && entryIn(home.live, vmx) === undefined)
    close(failover, observation, vm, 'not-wanted', { reasons: [`It was removed from ${from}.`] });
}

/** It stays among the VMs that are down until it runs on KVM. After a start that has failed there, any host may get it. */
function settleOnKvm(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  move: KvmMove | undefined,
): void {
  const { now, busy, runningOnKvm } = observation;
  if (move?.failover !== true) {
    // The list of moves may be older than its entry.
    if (!busy.has(kvmTurn) && (vm.nextTry ?? 0) <= now)
      setPhase(observation, vm, 'to-plan', 'it is not in the list of moves');
    return;
  }
  const { to, phase, error, stuck, notes = [] } = move;
  const reason = `${error?.message ?? ''} ${error?.cause ?? ''}`.trim();
  if (phase === 'moved') {
    markStale(failover, vm.from, vm, true);
    const current = observation.copies.get(vm.uuid)?.current;
    if (current?.lostS !== undefined) noteLoss(failover, vm, current);
    else if (move.point !== undefined) {
      // A host that was only cut off has run it until it was fenced.
      const endedAt = recordOf(failover, vm)?.times.fenced ?? move.since;
      const lostS = Math.max(0, (endedAt - timeOf(move.point)) / 1000);
      Object.assign(recordEntryOf(failover, vm).attempts.at(-1) ?? {}, { lostS, fromBackup: true });
    }
    const host = error === undefined ? to : runningOnKvm.get(vm.uuid);
    if (host !== undefined) close(failover, observation, vm, 'running', { host, reasons: notes });
    else
      reportDown(failover, vm, {
        cause: `It is on ${to}, but has not started. ${reason}`,
        remedy: 'Start it there.',
      });
  } else if (phase === 'failed') {
    const cause = `It has not started on ${to}. ${reason}`;
    endAttempt(recordEntryOf(failover, vm), 'failed', now, reason);
    noteFailure(vm, to, reason, now);
    reportDown(failover, vm, { cause, remedy: error?.remedy });
    setPhase(observation, vm, 'to-plan', cause);
    vm.nextTry = undefined;
  } else if (phase !== 'starting' && error === undefined)
    close(failover, observation, vm, 'given-up', { reasons: ['An admin has sent it back from KVM.'] });
  else if (stuck !== undefined) reportDown(failover, vm, { cause: stuck.message, remedy: stuck.remedy });
}
