import { expect, it } from 'vitest';
import { GiB, MiB } from '../../../../../util/units.ts';
import { Convergence } from './convergence.ts';

interface Guest {
  memory: number;
  /** The part that it keeps changing, and how many bytes of it per second at full speed. */
  hot: number;
  writes: number;
}

const gigabit = 110 * MiB;

/** Migrates as QEMU does, and looks once a second. */
function migrate({ memory, hot, writes }: Guest) {
  const convergence = new Convergence();
  const pauses = new Set<number>();
  let [sent, seconds, throttle, tooFast] = [0, 0, 0, 0];
  const ended = (end: string) => ({
    end,
    pauses: [...pauses],
    throttle,
    hours: seconds / 3600,
    passes: convergence.passes,
  });
  for (let size = memory; size > (gigabit * (convergence.pauseMs ?? 300)) / 1000;) {
    for (let remaining = size; remaining > 0; seconds++) {
      // No look falls exactly on the beginning of a pass.
      const lag = Math.min(remaining, gigabit) * 0.9;
      convergence.see({ sent: sent + lag, remaining: remaining - lag, throttle });
      if (convergence.pauseMs !== undefined) pauses.add(convergence.pauseMs);
      if (convergence.isHopeless) return ended('given up');
      sent += Math.min(gigabit, remaining);
      remaining -= gigabit;
    }
    const changed = Math.min(hot, (size / gigabit) * writes * (1 - throttle / 100));
    if (changed > size / 2 && ++tooFast % 2 === 0) throttle = Math.min(99, throttle + 20);
    size = changed;
  }
  return ended('arrived');
}

it('lets a large VM take hours while less and less is left', () => {
  const result = migrate({ memory: 512 * GiB, hot: 512 * GiB, writes: 50 * MiB });
  expect(result).toMatchObject({ end: 'arrived', pauses: [] });
  expect(result.hours).toBeGreaterThan(2);
});

it('waits for the throttle to work', () => {
  expect(migrate({ memory: 64 * GiB, hot: 8 * GiB, writes: 2 * GiB })).toMatchObject({
    end: 'arrived',
    throttle: 99,
  });
});

it('allows a longer pause, but no longer than is needed', () => {
  expect(migrate({ memory: 8 * GiB, hot: 100 * MiB, writes: 100 * GiB })).toMatchObject({
    end: 'arrived',
    pauses: [500, 1000],
  });
});

it.each([1, 512])('gives up after a few passes over %d GiB that a throttled guest keeps changing', (gib) => {
  const result = migrate({ memory: 512 * GiB, hot: gib * GiB, writes: 100 * GiB });
  expect(result).toMatchObject({ end: 'given up', pauses: [500, 1000, 2000], throttle: 99 });
  expect(result.passes).toBeLessThan(16);
});
