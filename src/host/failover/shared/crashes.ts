import type { StartAttempt } from '../../../contract/cluster/failover.ts';

/** Only crashes within this time count. */
export const rememberedMs = 3600_000;
const firstPauseMs = 15_000;

export interface PastEnds {
  /** Unix milliseconds. */
  ends: readonly number[];
  attempts: readonly Pick<StartAttempt, 'startedAt'>[];
  forgivenAt?: number;
}

/**
 * When a VM stopped by itself while its host was up, within the last hour, oldest first. `crashedAt`: when we
 * noticed the latest crash. If the VM has not been started since the last known one, it is the same crash,
 * noticed again.
 */
export function recentCrashes(
  { ends, attempts, forgivenAt = 0 }: PastEnds,
  crashedAt: number | undefined,
  now: number,
): number[] {
  const known = [...new Set(ends)].sort((a, b) => a - b);
  if (crashedAt !== undefined && !hasCrashed(known, attempts)) known.push(Math.floor(crashedAt));
  const since = Math.max(now - rememberedMs, forgivenAt);
  // If the clock was set back, a VM must not wait until it is that late again.
  return known.filter((at) => at > since && at <= now);
}

/** True if the VM has not been started since it last stopped by itself. */
export function hasCrashed(ends: readonly number[], attempts: PastEnds['attempts']): boolean {
  const last = ends.at(-1);
  return last !== undefined && attempts.every(({ startedAt }) => startedAt < last);
}

/**
 * When to restart a VM that stopped by itself at these times: at once after the first, then after pauses that
 * grow fourfold. Undefined if it must not be restarted, because it has already been restarted `most` times
 * within the hour.
 */
export function nextRestartAt(ends: readonly number[], most: number): number | undefined {
  const last = ends.at(-1);
  if (last === undefined) return 0;
  if (ends.length > most) return undefined;
  return ends.length === 1 ? last : last + firstPauseMs * 4 ** (ends.length - 2);
}
