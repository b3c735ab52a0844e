import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Refresher, restAfter } from './refresher.ts';

/** Work that a test finishes, one run at a time. */
class Work {
  runs = 0;
  #finish: () => void = () => undefined;

  readonly run = (): Promise<void> => {
    this.runs++;
    return new Promise((resolve) => {
      this.#finish = resolve;
    });
  };

  finish(): void {
    this.#finish();
  }
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe('Refresher', () => {
  it('starts at once, and handles a burst of requests in one more run', async () => {
    const work = new Work();
    const refresher = new Refresher(work.run, 0);
    refresher.request();
    expect(work.runs).toBe(1);
    for (let index = 0; index < 50; index++) refresher.request();
    expect(work.runs).toBe(1);
    work.finish();
    await vi.runAllTimersAsync();
    expect(work.runs).toBe(2);
    work.finish();
    await vi.runAllTimersAsync();
    expect(work.runs).toBe(2);
    refresher.request();
    await vi.runAllTimersAsync();
    expect(work.runs).toBe(3);
    work.finish();
  });

  it('rests longer while something needs the processor more', async () => {
    let runs = 0;
    const work = async (): Promise<void> => void runs++;
    const refresher = new Refresher(work, 0, () => Promise.resolve(true));
    refresher.request();
    refresher.request();
    await vi.advanceTimersByTimeAsync(999);
    expect(runs).toBe(1);
    await vi.advanceTimersByTimeAsync(1);
    expect(runs).toBe(2);
    await refresher.stop();
  });

  it('does nothing more after it was stopped', async () => {
    const work = new Work();
    const refresher = new Refresher(work.run, 60_000);
    refresher.request();
    refresher.request();
    const stopped = refresher.stop();
    work.finish();
    await stopped;
    refresher.request();
    expect(work.runs).toBe(1);
  });

  it('stops without waiting for the end of its pause', async () => {
    const refresher = new Refresher(() => Promise.resolve(), 3_600_000);
    refresher.request();
    await vi.advanceTimersByTimeAsync(0);
    expect(vi.getTimerCount()).toBe(1);
    await expect(refresher.stop()).resolves.toBeUndefined();
  });
});

describe('the rest between two runs', () => {
  it('is longer the longer the work takes, within limits', () => {
    expect(restAfter(10, 250)).toBe(250);
    expect(restAfter(500, 250)).toBe(1500);
    expect(restAfter(10_000, 250)).toBe(2000);
    expect(restAfter(10_000, 10_000)).toBe(10_000);
  });
});
