import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CachedValue } from './cachedValue.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

it('reads again when it is outdated, too old, or its stamp has changed', async () => {
  let reads = 0;
  let stamp = 'a';
  const part = new CachedValue(() => Promise.resolve(++reads), { maximumAgeMs: 1000, stamp: () => stamp });
  expect([await part.get(), await part.get()]).toEqual([1, 1]);
  part.invalidate();
  expect(await part.get()).toBe(2);
  stamp = 'b';
  expect([await part.get(), await part.get()]).toEqual([3, 3]);
  vi.advanceTimersByTime(999);
  expect(await part.get()).toBe(3);
  vi.advanceTimersByTime(1);
  expect(await part.get()).toBe(4);
});

it('does not keep a failure', async () => {
  const answers = [Promise.reject(new Error('no')), Promise.resolve('yes')];
  const part = new CachedValue(() => answers.shift() ?? Promise.reject(new Error('asked too often')));
  await expect(part.get()).rejects.toThrow('no');
  expect(await part.get()).toBe('yes');
});
