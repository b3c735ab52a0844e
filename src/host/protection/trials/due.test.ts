import { describe, expect, it } from 'vitest';
import type { KeptTrial } from '../../cluster/run-files/trials.ts';
import { dropOutdatedTrials, dueTrials, type TrialCandidate } from './due.ts';

const hour = 3600_000;
const now = 1000 * hour;
const candidate = (name: string): TrialCandidate => ({
  uuid: name,
  name,
  home: 'n1',
  addresses: [],
  definition: 'd',
});
const trial = (name: string, more: Partial<KeptTrial> = {}): KeptTrial => ({
  ...{ ...candidate(name), at: now - hour, hostFingerprint: 'm', obstacles: [], leftOut: [] },
  ...more,
});
const failed = { obstacles: [{ title: 'no bridge vmbr7' }] };
const due = (names: string[], trials: KeptTrial[], likely: string[] = []): string[] =>
  dueTrials({
    ...{ candidates: names.map(candidate), likely: new Set(likely) },
    ...{ trials, hostFingerprint: 'm', now },
  }).map(({ name }) => name);

describe('which VMs are tried next', () => {
  it.each([
    ['it was never tried', undefined, true],
    ['it started an hour ago', {}, false],
    ['it started more than a week ago', { at: now - 169 * hour }, true],
    ['its definition has changed', { definition: 'before' }, true],
    ['the host has changed', { hostFingerprint: 'before' }, true],
    ['it failed five minutes ago', { ...failed, at: now - hour / 12 }, false],
    ['it failed an hour ago', failed, true],
    [
      'it has a device for itself, and was tried an hour ago',
      { devices: [{ type: 'GPU 10de:1eb8', needed: 1, free: 1 }] },
      true,
    ],
    ['it was tried in the future, by a clock that was put back', { at: now + hour }, true],
  ])('%s', (_what, last, isDue) => {
    expect(due(['a'], last === undefined ? [] : [trial('a', last)])).toEqual(isDue ? ['a'] : []);
  });

  it('starts with VMs that would start here, then those that were never tried', () => {
    const old = { at: now - 200 * hour };
    expect(due(['a', 'b', 'c', 'd'], [trial('a', old), trial('c', old)], ['c', 'd'])).toEqual([
      'd',
      'c',
      'b',
      'a',
    ]);
  });

  it('forgets trials of VMs that are gone, but not of a host that did not answer', () => {
    const trials = [trial('a', failed), trial('b', failed), trial('c', { ...failed, home: 'n3' })];
    const kept = dropOutdatedTrials(trials, { candidates: [candidate('a')], silent: new Set(['n3']), now });
    expect(kept.map(({ name }) => name)).toEqual(['a', 'c']);
  });

  it('remembers for a week that a VM can start here, also while it runs here or is off', () => {
    const trials = [trial('a'), trial('b', { at: now - 169 * hour })];
    const kept = dropOutdatedTrials(trials, { candidates: [], silent: new Set(), now });
    expect(kept.map(({ name }) => name)).toEqual(['a']);
  });
});
