import { minuteMs } from '../../../util/units.ts';

/** The shortest and the longest pause, by what is tried again. */
const bounds = {
  /** Costs each host one answer, and starts nothing. */
  plan: { leastMs: 15_000, mostMs: minuteMs },
  start: { leastMs: 15_000, mostMs: 5 * minuteMs },
  /** A start that first registers or restores the VM. The other hosts must get their turn meanwhile. */
  'slow-start': { leastMs: minuteMs, mostMs: 5 * minuteMs },
};

/** A VM that stays down is retried after a quarter of the time it has been down. */
export function retryPauseMs(what: keyof typeof bounds, downMs: number): number {
  const { leastMs, mostMs } = bounds[what];
  return Math.min(mostMs, Math.max(leastMs, downMs / 4));
}
