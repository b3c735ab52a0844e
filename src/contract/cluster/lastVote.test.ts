import { expect, it } from 'vitest';
import { mustSpareTheOthers, needsEveryVote } from './lastVote.ts';

const cluster = (hosts, online, votes, method = 'sbd-watchdog') => ({
  quorate: true,
  members: Array.from({ length: hosts }, (_, index) => ({ online: index < online })),
  votes: { needed: Math.floor(hosts / 2) + 1 },
  witness: votes === undefined ? undefined : { address: 'pi', votes },
  fencing: { method },
});

it.each([
  [2, 2, undefined, false],
  [2, 2, true, false],
  [2, 2, false, true],
  [2, 1, true, false],
  [3, 3, undefined, false],
  [3, 2, undefined, true],
  [4, 3, undefined, true],
  [5, 4, undefined, false],
])('%i hosts, %i online, a vote of the witness: %s', (hosts, online, votes, expected) => {
  expect(needsEveryVote(cluster(hosts, online, votes))).toBe(expected);
});

it('keeps a host up only if the others would reset themselves', () => {
  expect(() => mustSpareTheOthers('n1', cluster(3, 2))).toThrow('n1 stays up');
  expect(() => mustSpareTheOthers('n1', cluster(3, 2, undefined, 'sbd-disk'))).not.toThrow();
});
