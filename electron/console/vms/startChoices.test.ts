import { expect, it } from 'vitest';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import { readClusterState } from '../clusters/clusterState.ts';
import {
  CLUSTER,
  clusterSection,
  GB,
  hostView,
  loadOf,
  policySection,
  runningVm,
} from '../testing/clusterViews.ts';
import { startChoices } from './startChoices.ts';

const off = (name: string, memoryGb: number, more = {}) =>
  runningVm(name, memoryGb, { state: 'shut-off', ...more });
const wanted = (node: string, ...names: string[]) =>
  names.map((name) => ({ node, uuid: `uuid-${name}`, name }));
const free = (gb: number) => ({ sections: { load: loadOf(gb) } });
/** "a>n2 b>n2 | c: reason" for each choice. */
const inWords = (choices: ReturnType<typeof startChoices>) =>
  Object.fromEntries(
    choices.map(({ host, starts, refused }) => [
      host ?? 'planned',
      [
        ...starts.map((one) => `${one.uuid.slice(5)}>${one.host}`),
        ...refused.map(({ uuid, reason }) => `${uuid.slice(5)}: ${reason}`),
      ],
    ]),
  );

it('places VMs together, so that each counts with the memory that the others take', () => {
  const views = [
    hostView('n1', [off('a', 8), off('b', 8), off('c', 8)], free(12)),
    hostView('n2', [], free(12)),
    hostView('n3', [], free(1)),
  ];
  const choices = startChoices(readClusterState(views, CLUSTER), wanted('n1', 'a', 'b', 'c'));
  expect(choices.map(({ host }) => host)).toEqual([null, 'n1', 'n2', 'n3']);
  const [planned, , onN2, onN3] = choices;
  expect(planned?.starts.map(({ host }) => host).sort()).toEqual(['n1', 'n2']);
  expect(planned?.refused).toMatchObject([{ uuid: 'uuid-c', reason: 'No host can take it' }]);
  expect(onN2?.starts).toEqual([{ uuid: 'uuid-a', host: 'n2' }]);
  expect(onN3?.refused[0]).toEqual({ uuid: 'uuid-a', reason: '7 GiB too little memory' });
});

it('lets an admin override rules and thresholds, but not a disk that only one host has', () => {
  const local = [{ id: 'vm-disk-local', severity: 'error' as const, title: 'Disk vda is not shared.' }];
  const views = ['n1', 'n2', 'n3'].map((name) => {
    const vms =
      name === 'n1' ? [off('a', 4), off('b', 4, { protection: { protected: false, findings: local } })] : [];
    const rules = { vms: { 'uuid-a': { restart: 'leave-down' as const, allowedHosts: ['n1'] } }, groups: [] };
    const policy = policySection({ policy: { ...initialPolicy, rules } });
    return hostView(name, vms, { sections: { policy } });
  });
  const choices = inWords(startChoices(readClusterState(views, CLUSTER), wanted('n1', 'a', 'b')));
  expect(choices).toMatchObject({
    planned: ['a>n1', 'b>n1'],
    n1: ['a>n1', 'b>n1'],
    n2: ['a>n2', 'b: disk vda is not shared'],
  });
});

it('knows a VM of a dead host from its quorum disk', () => {
  const cluster = clusterSection({ n1: true, n2: true, n3: false });
  const disk = {
    ...{ home: 'n3', source: '/dev/x', size: 1, used: 0, readOnly: false, lastSyncAt: null, problems: [] },
    definitions: [
      {
        uuid: 'uuid-a',
        name: 'a',
        hash: '',
        savedAt: 0,
        memory: 40 * GB,
        vcpus: 2,
        state: 'current' as const,
      },
    ],
  };
  const views = [
    hostView('n1', [], { sections: { cluster, quorumDisks: { disks: [disk] } } }),
    hostView('n2', [], { sections: { cluster, load: loadOf(48) } }),
  ];
  const choices = inWords(startChoices(readClusterState(views, CLUSTER), wanted('n1', 'a')));
  expect(choices).toEqual({ planned: ['a>n2'], n1: ['a: 8 GiB too little memory'], n2: ['a>n2'] });
});
