import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { backoff, isTransient } from './state.ts';

it('waits longer each time, up to 15 s, with a random part', async () => {
  expect([1, 2, 3, 4, 5, 6, 100].map((attempt) => backoff(attempt, () => 1))).toEqual([
    1000, 2000, 4000, 8000, 15000, 15000, 15000,
  ]);
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 2000 }),
      fc.double({ min: 0, max: 1, noNaN: true }),
      (attempt, random) => {
        const most = backoff(attempt, () => 1);
        expect(backoff(attempt, () => random)).toBeGreaterThanOrEqual(most / 2);
        expect(backoff(attempt, () => random)).toBeLessThanOrEqual(most);
      },
    ),
  );
});

describe('after an error, tries again', () => {
  const kinds = [
    ...(['unreachable', 'timeout', 'host-key-changed', 'tool-failed', 'storage'] as const),
    ...(['auth-failed', 'host-key-unknown', 'cancelled'] as const),
  ];
  const transient = (workedBefore: boolean) =>
    kinds.filter((kind) => isTransient(new MinimeError({ kind, message: '' }), workedBefore));

  it('only if the host may come up, as long as the login has never worked', () => {
    expect(transient(false)).toEqual(['unreachable', 'timeout']);
  });

  it('unless the login was refused or declined, once it has worked', () => {
    expect(transient(true)).toEqual(kinds.slice(0, 5));
  });
});
