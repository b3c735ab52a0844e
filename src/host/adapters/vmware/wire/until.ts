import { pause } from '../../../../util/time.ts';
import { systemClock } from '../../../ports/clock.ts';

/** Polls less often as time passes. False if the time is up. */
export async function until(
  ms: number,
  isDone: () => Promise<boolean>,
  signal?: AbortSignal,
): Promise<boolean> {
  const began = performance.now();
  while (!(await isDone())) {
    const waited = performance.now() - began;
    if (waited >= ms) return false;
    await pause(systemClock, Math.min(3000, 100 + waited / 5), signal === undefined ? {} : { signal });
  }
  return true;
}
