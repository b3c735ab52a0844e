import { expect, it } from 'vitest';
import type { TrialDevice } from '../../../../contract/vm/trial.ts';
import type { TriedOn } from '../../../../health/site/vmObstacles.ts';
import { judgeNeeds } from './whoHas.ts';

const on = (host: string, isProved: boolean, devices?: TrialDevice[]): TriedOn => ({
  host,
  trial: {
    ...{ uuid: 'u', name: 'web', home: 'n1', at: 0, definition: '', leftOut: [] },
    obstacles: isProved ? [] : [{ title: 'no bridge vmbr7' }],
    ...(devices === undefined ? {} : { devices }),
  },
});
const known = (...args: Parameters<typeof judgeNeeds>) =>
  judgeNeeds(...args).map(({ what, onHosts }) => [what, Object.fromEntries(onHosts)]);

it('believes what hosts publish, and takes the rest from successful trials', () => {
  const needs = [
    { kind: 'network' as const, what: 'bridge vmbr7', onHosts: { n2: true, n3: false, n4: true } },
    { kind: 'firmware' as const, what: 'UEFI' },
  ];
  expect(known(needs, { tried: [on('n2', true), on('n3', false)], untried: ['n4'] })).toEqual([
    ['bridge vmbr7', { n2: true, n3: false, n4: true }],
    ['UEFI', { n2: true, n3: null, n4: null }],
  ]);
});

it('names devices by type once a host has tried the VM', () => {
  const needs = [{ kind: 'device' as const, what: 'PCI device 0000:03:00.0' }];
  expect(known(needs, { tried: [], untried: ['n2'] })).toEqual([['PCI device 0000:03:00.0', { n2: null }]]);
  const gpu = (free: number): TrialDevice => ({ type: 'GPU 10de:1eb8', needed: 2, free });
  const tried = [on('n2', true, [gpu(2)]), on('n3', false, [gpu(1)])];
  expect(known(needs, { tried, untried: ['n4'] })).toEqual([
    ['2 × GPU 10de:1eb8', { n2: true, n3: false, n4: null }],
  ]);
});
