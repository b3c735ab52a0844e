import { expect, it, onTestFinished, vi } from 'vitest';
import { RealClock } from './realClock.ts';

it('never calls early, however fast time passes', async () => {
  const clock = new RealClock(100);
  const early: number[] = [];
  await Promise.all(
    Array.from({ length: 300 }, (_, index) => {
      const due = clock.elapsed() + 150 + index;
      return new Promise<void>((resolve) => {
        clock.after(due - clock.elapsed(), () => {
          if (clock.elapsed() < due) early.push(due - clock.elapsed());
          resolve();
        });
      });
    }),
  );
  clock.stop();
  expect(early).toEqual([]);
});

it('continues from a given time', () => {
  const clock = new RealClock(1, 5_000);
  expect(clock.now()).toBeGreaterThanOrEqual(5_000);
});

it.each([
  [100, [100, 500, 5400], [100, 500, 5400]],
  [1, [1, 100, 400], [1, 100, 5000]],
])(
  'at speed %i, it slows down while its process is busy, so that hosts do not time out',
  (speed, elapsed, ofDay) => {
    // Time passes, but no timer gets its turn.
    let now = 0;
    const time = vi.spyOn(performance, 'now').mockImplementation(() => now);
    onTestFinished(() => time.mockRestore());
    const clock = new RealClock(speed, 0);
    const seen = (read) =>
      [1, 100, 5000].map((ms) => {
        now = ms;
        return clock[read]();
      });
    expect([seen('elapsed'), seen('now')]).toEqual([elapsed, ofDay]);
    clock.stop();
  },
);

it('is fast while nothing waits for it', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const clock = new RealClock(20);
  await vi.advanceTimersByTimeAsync(3000);
  expect(clock.elapsed()).toBe(60_000);
  clock.stop();
});
