import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { giveUpAfter } from './giveUpAfter.ts';

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

it('gives up once, after the whole time, unless it is prevented', () => {
  const giveUp = vi.fn<() => void>();
  const prevented = vi.fn<() => void>();
  giveUpAfter(5_000, giveUp);
  giveUpAfter(5_000, prevented)();
  vi.advanceTimersByTime(4_999);
  expect(giveUp).not.toHaveBeenCalled();
  vi.advanceTimersByTime(60_000);
  expect(giveUp).toHaveBeenCalledTimes(1);
  expect(prevented).not.toHaveBeenCalled();
});

it('does not give up at once after the process was suspended', async () => {
  vi.useRealTimers();
  const seen: string[] = [];
  const ended = new Promise<void>((resolve) => {
    giveUpAfter(20, () => {
      seen.push('gave up');
      resolve();
    });
  });
  setImmediate(() => seen.push('read the answer'));
  for (const end = performance.now() + 30; performance.now() < end; );
  await ended;
  expect(seen).toEqual(['read the answer', 'gave up']);
});
