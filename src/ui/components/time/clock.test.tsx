// @vitest-environment happy-dom
import { act, cleanup, renderHook } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { useNow } from './clock.ts';

afterEach(() => {
  cleanup();
  vi.useRealTimers();
});

it('gives the first render the current time after a pause, and renders again only when it ticks', async () => {
  // An earlier file may have left a screen that keeps the clock running.
  cleanup();
  vi.useFakeTimers();
  for (const start of [5000, 90_000]) {
    vi.setSystemTime(start);
    const seen: number[] = [];
    const { unmount } = renderHook(() => seen.push(useNow()));
    await act(() => vi.advanceTimersByTimeAsync(1000));
    expect(seen).toEqual([start, start + 1000]);
    unmount();
  }
});
