import { expect, it } from 'vitest';
import type { Heartbeat } from '../contract/cluster/heartbeats.ts';
import { judgeHeartbeats } from './heartbeats.ts';

const beat = (host: string, rest: Partial<Heartbeat> = {}): Heartbeat => ({
  host,
  via: 'storage',
  place: '/a',
  state: 'beating',
  ...rest,
});
const both = [beat('n1'), beat('n2')];
const unheard = 'error n1 does not hear the heartbeat of n2 in /a.';

it.each<[string, Heartbeat[] | undefined, string]>([
  ['all beat', both, 'ok n1 hears'],
  ['one has never written', [beat('n1'), beat('n2', { state: 'missing' })], unheard],
  ['one is heard only on a cable', [beat('n1'), beat('n2', { via: 'serial' })], unheard],
  [
    'one of two folders is silent',
    [...both, beat('n1', { place: '/b' })],
    'warning n1 does not hear the heartbeat of n2 in /b',
  ],
  [
    'root may not write',
    [beat('n1', { state: 'stopped', cause: 'Permission denied.' }), beat('n2')],
    'no_root_squash',
  ],
  ['the service is off', [], 'error n1 has no heartbeat'],
  ['the program is too old to say', undefined, 'warning The heartbeats on the storage were not checked'],
])('heartbeats on the storage: %s', (_, heartbeats, expected) => {
  const findings = judgeHeartbeats('n1', { heartbeats }, ['n1', 'n2']);
  expect(findings.map(({ severity, title, remedy }) => `${severity} ${title} ${remedy}`)).toEqual([
    expect.stringContaining(expected),
  ]);
});

it('a single host needs none', () => {
  expect(judgeHeartbeats('n1', { alone: true, heartbeats: [] }, ['n1'])).toEqual([]);
});
