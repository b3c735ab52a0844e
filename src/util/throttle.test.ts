import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { debounce, throttle } from './throttle.ts';

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

it('a throttle passes on the first value at once, and the newest at the end of each interval', () => {
  const seen: number[] = [];
  const values = throttle(1000, (value: number) => seen.push(value));
  for (const value of [1, 2, 3]) values.call(value);
  expect(seen).toEqual([1]);
  vi.advanceTimersByTime(1000);
  values.call(4);
  expect(seen).toEqual([1, 3]);
  values.cancel();
  vi.runAllTimers();
  values.call(5);
  expect(seen).toEqual([1, 3, 5]);
});

it('a debounce acts after each pause that follows the last call', () => {
  const act = vi.fn<() => void>();
  const rest = debounce([1000, 9000], act);
  rest.call();
  vi.advanceTimersByTime(900);
  rest.call();
  vi.advanceTimersByTime(999);
  expect(act).not.toHaveBeenCalled();
  vi.advanceTimersByTime(9001);
  expect(act).toHaveBeenCalledTimes(2);
});
