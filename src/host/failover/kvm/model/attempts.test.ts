import { expect, it } from 'vitest';
import { mergeAttempts } from './attempts.ts';

const ran = { host: 'n3', startedAt: 100, outcome: 'running' as const, endedAt: 200 };
const again = { host: 'n4', startedAt: 400, outcome: 'running' as const, endedAt: 600 };

it('counts a start once if both journals have it', () => {
  expect(mergeAttempts([ran, again], [{ ...again, startedAt: 401 }])).toEqual([ran, again]);
});

it('takes the outcome from the journal that has it', () => {
  const open = { host: 'n4', startedAt: 400 };
  expect(mergeAttempts([ran, open], [again])).toEqual([ran, again]);
  expect(mergeAttempts([again], [ran, open])).toEqual([ran, again]);
});

it('keeps consecutive starts on the same host', () => {
  const failed = { host: 'n3', startedAt: 300, outcome: 'failed' as const, endedAt: 350, reason: 'No.' };
  expect(mergeAttempts([failed], [ran])).toEqual([ran, failed]);
  expect(mergeAttempts([ran, failed], [{ host: 'n3', startedAt: 300 }])).toEqual([ran, failed]);
});
