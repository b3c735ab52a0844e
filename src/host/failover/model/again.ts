import type { BoardVm } from './board.ts';

/** A VM that stays down is retried after a quarter of the time it has been down, within these bounds. */
const pauseMs = { least: 15_000, most: 5 * 60_000 };
/**
 * If only room is missing, the longest pause is shorter: checking for room costs each host one answer and
 * starts nothing.
 */
const lookMs = 60_000;
const soonMs = 5000;

/** True if the VM is down for now and will be retried, because no one decided that it should stay down. */
export const isWaiting = ({ phase, retry }: BoardVm): boolean => phase === 'down' && retry !== undefined;

/** Schedules the next try. `soon`: true if what the VM waits for is already in progress. */
export function tryLater(vm: BoardVm, now: number, soon = false): void {
  const since = vm.retry?.since ?? now;
  if (soon) {
    vm.retry = { since, at: now + soonMs };
    return;
  }
  const failed = vm.excluded.length > 0 || vm.mayComeUpOn !== undefined;
  const most = failed ? pauseMs.most : lookMs;
  vm.retry = { since, at: now + Math.min(most, Math.max(pauseMs.least, (now - since) / 4)) };
}
