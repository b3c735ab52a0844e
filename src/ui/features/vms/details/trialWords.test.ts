import { describe, expect, it } from 'vitest';
import type { TriedOn } from '../../../../health/site/vmObstacles.ts';
import { trialStatus, triedAt } from './trialWords.ts';

const on = (host: string, title?: string): TriedOn => ({
  host,
  trial: {
    ...{ uuid: 'u', name: 'web', home: 'n1', at: 0, definition: '', leftOut: [] },
    obstacles: title === undefined ? [] : [{ title }],
  },
});

describe('the result of trial starts', () => {
  it.each([
    [[on('n2'), on('n3')], [], 'can start on 2 hosts'],
    [[on('n2'), on('n3', 'no bridge vmbr7')], [], 'can start on n2, not on n3: no bridge vmbr7'],
    [['n2', 'n3', 'n4', 'n5'].map((host) => on(host)), [], 'can start on 4 hosts'],
    [[], ['n2'], 'not tried yet'],
    [[], [], undefined],
  ])('is short', (tried, untried, words) => {
    const status = trialStatus({ tried, untried });
    const said = [status?.word, status?.because].filter((each) => each !== undefined);
    expect(said.join(', ')).toBe(words ?? '');
  });

  it('has a time in everyday words', () => {
    const now = new Date(2026, 11, 20, 9, 0).getTime();
    expect(triedAt(new Date(2026, 11, 20, 3, 12).getTime(), now)).toBe('today 03:12');
    expect(triedAt(new Date(2026, 11, 19, 23, 5).getTime(), now)).toBe('yesterday 23:05');
    expect(triedAt(new Date(2026, 11, 12, 3, 12).getTime(), now)).toBe('Sat 12 Dec, 03:12');
  });
});
