import { expect, it } from 'vitest';
import { nextRestartAt, recentCrashes } from './crashes.ts';

const now = 10_000_000;

it('restarts a VM at once, then after growing pauses, and then no more', () => {
  expect(nextRestartAt([], 3)).toBe(0);
  expect(nextRestartAt([now], 3)).toBe(now);
  expect(nextRestartAt([now - 9000, now], 3)).toBe(now + 15_000);
  expect(nextRestartAt([now - 90_000, now - 9000, now], 3)).toBe(now + 60_000);
  expect(nextRestartAt([now - 99_000, now - 90_000, now - 9000, now], 3)).toBeUndefined();
  expect(nextRestartAt([now], 0)).toBeUndefined();
});

it('counts a crash once, and none that is old or forgiven', () => {
  const past = { ends: [now - 3_600_000, now - 90_000], attempts: [{ startedAt: now - 80_000 }] };
  expect(recentCrashes(past, undefined, now)).toEqual([now - 90_000]);
  expect(recentCrashes(past, now, now)).toEqual([now - 90_000, now]);
  expect(recentCrashes({ ...past, attempts: [] }, now, now)).toEqual([now - 90_000]);
  expect(recentCrashes({ ...past, forgivenAt: now - 5000 }, now, now)).toEqual([now]);
  expect(recentCrashes({ ends: [], attempts: [] }, now, now)).toEqual([now]);
});

it('does not count crashes that lie in the future since the clock was set back', () => {
  const past = { ends: [now + 3_600_000], attempts: [] };
  expect(nextRestartAt(recentCrashes(past, undefined, now), 3)).toBe(0);
});
