import { beforeEach, describe, expect, it } from 'vitest';
import { VirtualClock } from '../../embedded/testing/virtualClock.ts';
import { PeriodicLoop, type PeriodicLoopOptions } from './periodicLoop.ts';
import { RetryLoop } from './retryLoop.ts';

let clock: VirtualClock;
let failures: string[];
let runs: number[];
let stuckAt: number | undefined;
let startedAt: number;
beforeEach(() => {
  clock = new VirtualClock();
  startedAt = clock.now();
  failures = [];
  runs = [];
  stuckAt = undefined;
});

const seconds = (): number => (clock.now() - startedAt) / 1000;
const common = {
  onFailure: (error: unknown): void => void failures.push((error as Error).message),
  onStuck: (): void => {
    stuckAt = seconds();
  },
};
const untilAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve()));

describe('a kept job', () => {
  const job = (run: (signal: AbortSignal) => Promise<unknown>): RetryLoop =>
    new RetryLoop({
      ...common,
      clock,
      run: (signal) => {
        runs.push(seconds());
        return run(signal);
      },
    });

  it('is retried until it succeeds, after growing pauses', async () => {
    job(() => (runs.length < 9 ? Promise.reject(new Error('no luck')) : Promise.resolve())).start();
    await clock.until(clock.sleep(500_000));
    expect(runs).toEqual([0, 1, 3, 7, 15, 31, 63, 123, 183]);
    expect(failures).toEqual(Array(8).fill('no luck'));
  });

  it('is reported if it does not end in time after being stopped', async () => {
    const stuck = job(() => new Promise(() => undefined));
    stuck.start();
    void stuck.stop();
    await clock.until(clock.sleep(100_000));
    expect(stuckAt).toBe(75);
  });

  it('runs once more if it is started again while stopping', async () => {
    const moves = job(untilAborted);
    moves.start();
    const stopped = moves.stop();
    moves.start();
    await stopped;
    expect(runs).toEqual([0, 0]);
    await moves.stop();
    await clock.until(clock.sleep(100_000));
    expect(runs).toEqual([0, 0]);
  });

  it('is not retried after it was stopped', async () => {
    const failing = job(() => Promise.reject(new Error('no luck')));
    failing.start();
    await clock.until(clock.sleep(500));
    await failing.stop();
    await clock.until(clock.sleep(100_000));
    expect(runs).toEqual([0]);
  });
});

describe('a repeated job', () => {
  const job = (run: () => Promise<unknown>, options: Partial<PeriodicLoopOptions> = {}): PeriodicLoop =>
    new PeriodicLoop({
      ...common,
      ...options,
      clock,
      run: () => {
        runs.push(seconds());
        return run();
      },
      firstMs: 20_000,
      everyMs: 120_000,
      requestMs: 1000,
      limitMs: 100_000,
    });

  it('runs once for several requests, and once more for a request that arrives during a run', async () => {
    const sync = job(() => clock.sleep(5000));
    sync.request();
    sync.request();
    await clock.until(clock.sleep(3000));
    sync.request();
    await clock.until(clock.sleep(130_000));
    expect(runs).toEqual([1, 6, 131]);
    sync.stop();
  });

  it('runs for a request only after more urgent work, but does not wait for long', async () => {
    const isUrgentWork = () => Promise.resolve(seconds() < 4 || seconds() > 100);
    const sync = job(() => Promise.resolve(), { isUrgentWork });
    sync.request();
    await clock.until(clock.sleep(110_000));
    sync.request();
    sync.request();
    await clock.until(clock.sleep(20_000));
    expect(runs).toEqual([4, 124, 126]);
    sync.stop();
  });

  it('is reported if a run hangs', async () => {
    const sync = job(() => new Promise(() => undefined));
    await clock.until(clock.sleep(250_000));
    expect(runs).toEqual([20]);
    expect(stuckAt).toBe(120);
    sync.stop();
  });
});
