import { retryPauseMs } from '../../shared/retry.ts';
import type { RoundVm } from './roundVm.ts';

/*
 * A VM that a round cannot start goes to the phase `down`. If its `retry` is set, the round tries the VM
 * again at that time. This file sets the time; ../round/tryAgain.ts begins the try.
 */

/** The pause before the next try if the VM's obstacle is about to go away. */
const soonMs = 5000;

/** True if the VM is down for now and will be tried again. */
export const isWaiting = ({ phase, retry }: RoundVm): boolean => phase === 'down' && retry !== undefined;

/**
 * Schedules the next try of a VM that is down. `now` is monotonic time. Pass `soon` if the obstacle is about
 * to go away, as when hosts with room are still starting their own VMs.
 */
export function tryLater(vm: RoundVm, now: number, { soon = false } = {}): void {
  const since = vm.retry?.since ?? now;
  if (soon) {
    vm.retry = { since, at: now + soonMs };
    return;
  }
  // A failed start has added its host to `excluded`, and a start with an open result has set `mayComeUpOn`.
  const hasTriedStart = vm.excluded.length > 0 || vm.mayComeUpOn !== undefined;
  // The pause grows with the time that the VM has been down, and grows further if a start is repeated than if
  // the round only looks for a host again.
  vm.retry = { since, at: now + retryPauseMs(hasTriedStart ? 'start' : 'plan', now - since) };
}
