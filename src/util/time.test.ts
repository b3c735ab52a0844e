import { expect, it, onTestFinished, vi } from 'vitest';
import { withTimeout } from './time.ts';
import { timeLimit } from './timeLimit.ts';

function fakeTime() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
}

it('a time limit expires once, after the whole time, unless it is cancelled', () => {
  fakeTime();
  const [expired, cancelled] = [vi.fn<() => void>(), vi.fn<() => void>()];
  timeLimit(5000, expired);
  timeLimit(5000, cancelled).cancel();
  vi.advanceTimersByTime(4999);
  expect(expired).not.toHaveBeenCalled();
  vi.advanceTimersByTime(60_000);
  expect(expired).toHaveBeenCalledTimes(1);
  expect(cancelled).not.toHaveBeenCalled();
});

it('a time limit leaves time for an answer after the machine has stood still', async () => {
  const seen: string[] = [];
  const ended = new Promise<void>((resolve) => timeLimit(20, () => resolve(void seen.push('gave up'))));
  setImmediate(() => seen.push('read the answer'));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  await ended;
  expect(seen).toEqual(['read the answer', 'gave up']);
});

it('work that takes too long rejects by the given clock, and work that ends stops that clock', async () => {
  const never = new Promise<void>(() => undefined);
  const late = withTimeout(never, 9000, { clock: { sleep: async () => undefined } });
  await expect(late).rejects.toMatchObject({ kind: 'timeout', message: 'No answer within 9 s.' });
  const sleep = vi.fn<(ms: number, signal?: AbortSignal) => typeof never>(() => never);
  expect(await withTimeout(Promise.resolve(1), 9000, { clock: { sleep } })).toBe(1);
  await expect.poll(() => sleep.mock.calls[0]?.[1]?.aborted).toBe(true);
});
