import { describe, expect, it, vi } from 'vitest';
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

const soon = { timeout: 30_000, interval: 1 };

describe('Refresher', () => {
  it('starts at once, and handles a burst of requests in one more run', async () => {
    const work = new Work();
    const refresher = new Refresher(work.run, 0);
    refresher.request();
    expect(work.runs).toBe(1);
    for (let index = 0; index < 50; index++) refresher.request();
    expect(work.runs).toBe(1);
    work.finish();
    await vi.waitFor(() => expect(work.runs).toBe(2), soon);
    work.finish();
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(work.runs).toBe(2);
    refresher.request();
    await vi.waitFor(() => expect(work.runs).toBe(3), soon);
    work.finish();
  });

  it('rests longer while something needs the processor more', async () => {
    let runs = 0;
    const work = async (): Promise<void> => void runs++;
    const refresher = new Refresher(work, 0, () => Promise.resolve(true));
    const began = performance.now();
    refresher.request();
    refresher.request();
    await vi.waitFor(() => expect(runs).toBe(2), soon);
    expect(performance.now() - began).toBeGreaterThan(900);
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
    await new Promise((resolve) => setTimeout(resolve, 5));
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
