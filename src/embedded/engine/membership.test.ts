import { describe, expect, it } from 'vitest';
import { newVoter, sidesOf, tally } from './membership.ts';

describe('membership', () => {
  it('includes hosts that are connected only through others', () => {
    const [a, b, c, d] = [{ name: 'a' }, { name: 'b' }, { name: 'c' }, { name: 'd' }];
    const cables = new Set(['ab', 'bc']);
    const hear = (x: { name: string }, y: { name: string }): boolean =>
      cables.has(x.name + y.name) || cables.has(y.name + x.name);
    expect(sidesOf([c, d, a, b], hear)).toEqual([[c, a, b], [d]]);
  });

  const voter = (more = {}) => ({ ...newVoter(), ...more });
  const seasoned = voter({ waits: false, isQuorate: true });

  it.each([
    ['one of two that has just started', [voter()], 2, undefined, false],
    ['one of two that has met the other', [seasoned], 2, undefined, true],
    ['two of three', [voter(), voter()], 3, undefined, true],
    ['two of four', [seasoned, seasoned], 4, undefined, false],
    ['one of three that expects one vote', [voter({ expected: 1 })], 3, undefined, true],
    ['one with the witness', [seasoned], 2, 1, true],
    ['one without the witness', [seasoned], 2, 0, false],
    ['one with the witness that has lost quorum before', [voter()], 2, 1, false],
    ['two without the witness that have just started', [voter(), voter()], 2, 0, false],
  ])('%s has quorum or not', (_what, side, hosts, witness, isQuorate) => {
    expect(tally(side, hosts, witness).isQuorate).toBe(isQuorate);
  });
});
