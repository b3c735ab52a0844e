import { expect, it, onTestFinished, vi } from 'vitest';
import { timeLimit } from './timeLimit.ts';

/** Nothing runs meanwhile, as if the machine stood still. */
const standStill = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

it('leaves time for an answer after the machine has stood still', async () => {
  const expired = await new Promise<boolean>((resolve) => {
    const limit = timeLimit(60, () => resolve(true));
    standStill(100);
    // An answer is read after all timers that are due.
    setTimeout(() => {
      limit.cancel();
      resolve(false);
    }, 1);
  });
  expect(expired).toBe(false);
});

it('is over in the end, unless it was cancelled', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let over = 0;
  timeLimit(20, () => over++);
  timeLimit(20, () => over++).cancel();
  vi.runAllTimers();
  expect(over).toBe(1);
});
