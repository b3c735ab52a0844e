import { expect, it, vi } from 'vitest';
import { writeRate } from './writeRate.ts';

it('needs few bytes to measure a slow line', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  try {
    const rate = 2 ** 17;
    let written = 0;
    const tryWriting = async ({ length }: Buffer): Promise<void> => {
      written += length;
      vi.advanceTimersByTime((1000 * length) / rate);
    };
    expect(await writeRate({ tryWriting })).toBe(rate);
    expect(written).toBeLessThan(2 ** 20);
  } finally {
    vi.useRealTimers();
  }
});
