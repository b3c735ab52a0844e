import type { Why } from '../../../contract/cluster/failover.ts';
import type { Result } from './attempt.ts';
import { entryIn, type HostStatus, hasStorage } from './observation.ts';
import { close, type Moment, retryAt, setPhase } from './phase.ts';
import {
  endAttempt,
  entryOf,
  type FailoverState,
  markStale,
  noteFailure,
  type PendingVm,
  recordEntryOf,
} from './state.ts';

const openStartMs = 15_000;
const lockRetryMs = 30_000;

/** Enters what came of a start on this host. Only what a host shows makes a VM count as running. */
export function noteResult(
  failover: FailoverState,
  moment: Moment,
  vm: PendingVm,
  { known, state }: Pick<HostStatus, 'known' | 'state'>,
  result: Result,
): void {
  const { now } = moment;
  const target = known.name;
  const endStart = (phase: PendingVm['phase'], reason: string, obstacle?: PendingVm['obstacle']): void => {
    endAttempt(recordEntryOf(failover, vm), 'failed', now, reason);
    if (target !== vm.from) markStale(failover, target, vm);
    vm.obstacle = obstacle;
    setPhase(moment, vm, phase, reason);
  };
  if (vm.obstacle === 'damage') vm.obstacle = undefined;
  switch (result.kind) {
    case 'shut-down':
      if (vm.doubtsMark === true)
        return endStart(
          'held',
          'Its .vmx says that it was shut down, but a start that failed may have written that.',
        );
      return close(failover, moment, vm, 'not-wanted', {
        reasons: ['Its .vmx says that it was shut down, so it stays off.'],
      });
    case 'on-kvm':
      return close(failover, moment, vm, 'elsewhere', { host: result.host, reasons: [] });
    case 'started': {
      const entry = entryIn(state, vm.vmx);
      const isCutOff = state !== undefined && entry !== undefined && !hasStorage(state, entry);
      const why = {
        cause: `${target} has lost its storage.`,
        remedy: `Bring the storage back, or cut the power of ${target}.`,
      };
      return retryAt(failover, vm, now + openStartMs, isCutOff ? why : undefined);
    }
    case 'open':
      return retryAt(failover, vm, now + openStartMs, {
        cause: `Its start on ${target} has not ended. ${result.reason}`,
        remedy: `Look at it in VMware on ${target}. If that host hangs, cut its power.`,
      });
    case 'unlocked':
      vm.needs &&= { ...vm.needs, unlocked: true };
      return endStart('to-plan', 'Its disks have no lock.');
    case 'invalid':
    case 'damaged':
      if (result.kind === 'damaged') endStart('down', result.reason, 'damage');
      else endStart('waits-for-lock', result.reason, 'lock');
      return retryAt(failover, vm, now + lockRetryMs, {
        cause: `${target} calls it invalid. ${result.reason}`,
        remedy: 'Unless it still runs somewhere, repair that file: "vmcl vmware vmx" prints its last copy.',
      });
    case 'locked':
      endStart('waits-for-lock', result.reason, 'lock');
      return retryAt(failover, vm, now + lockRetryMs, whyLocked(failover, vm, known, result.reason));
    case 'failed':
      endStart('to-plan', result.reason);
      if (result.mark === 'clean') vm.ignoresMark = true;
      if (result.mark === 'unread') vm.doubtsMark = true;
      return noteFailure(vm, target, result.reason, now);
  }
}

function whyLocked(
  failover: FailoverState,
  { from }: PendingVm,
  target: HostStatus['known'],
  reason: string,
): Why {
  if (target.workstation !== undefined)
    return {
      cause: `${reason} Minime removes only the locks of hosts that are proved to be off.`,
      remedy: 'Find out where it runs or is open. If nowhere, remove the folders *.lck beside it.',
    };
  if (entryOf(failover, from)?.off !== undefined)
    return {
      cause: `Its files are still locked, although ${from} is off. Minime never breaks a lock.`,
      remedy: 'Wait: on NFS, locks can take many minutes to lapse.',
    };
  return {
    cause: `Its files are locked, so it most likely still runs on ${from}. Minime never breaks a lock.`,
    remedy: `Repair the network of ${from}, or cut its power.`,
  };
}
