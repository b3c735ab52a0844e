import { retryPauseMs } from '../../shared/retry.ts';
import type { RoundVm } from './roundVm.ts';

const soonMs = 5000;

/** True if the VM is down for now and will be retried, because no one decided that it should stay down. */
export const isWaiting = ({ phase, retry }: RoundVm): boolean => phase === 'down' && retry !== undefined;

/**
 * Schedules the next try of a VM that is down. `now` is monotonic time. Pass `soon` if what the VM waits for
 * is already in progress.
 */
export function tryLater(vm: RoundVm, now: number, soon = false): void {
  const since = vm.retry?.since ?? now;
  if (soon) {
    vm.retry = { since, at: now + soonMs };
    return;
  }
  // A start that failed has excluded its host, and one with an open result has set `mayComeUpOn`. The pause
  // depends on what is repeated, and grows with the time that the VM has been down.
  const hasTriedStart = vm.excluded.length > 0 || vm.mayComeUpOn !== undefined;
  vm.retry = { since, at: now + retryPauseMs(hasTriedStart ? 'start' : 'plan', now - since) };
}
