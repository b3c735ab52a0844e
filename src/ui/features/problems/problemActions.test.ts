import { expect, it } from 'vitest';
import type { Finding } from '../../../contract/finding.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { applySnapshot } from '../../store/reduce.ts';
import { initialState } from '../../store/state.ts';
import { hostDown } from '../../testing/fixtures/scenarios.ts';
import { actionsOf } from './problemActions.ts';

const [cluster] = selectClusters(applySnapshot(initialState(), hostDown()));
const kinds = (finding: Partial<Finding>, staleSince: number | null = null) => {
  if (cluster === undefined) throw new Error('no cluster');
  const problem = {
    ...{ key: 'k', clusterKey: cluster.key, hostId: 'kvm1', staleSince },
    finding: { id: 'any', severity: 'warning' as const, title: 'It is wrong.', ...finding },
  };
  return actionsOf(problem, cluster).map(({ kind }) => kind);
};

it('offers what helps, and nothing if the admin has to go to the host', () => {
  expect(kinds({ id: 'fencing-never-tested' })).toEqual(['test-fencing']);
  expect(kinds({ id: 'silent-host-may-run-vms', host: 'kvm1' })).toEqual(['fence']);
  expect(kinds({ id: 'sync-too-old', host: 'kvm1' })).toEqual(['sync']);
  expect(kinds({ id: 'host-disconnected', host: 'kvm1' })).toEqual(['connect']);
  expect(kinds({ id: 'vms-unprotected' })).toEqual(['open']);
  expect(kinds({ id: 'resource-failed', command: 'crm_resource --cleanup' })).toEqual(['copy']);
  expect(kinds({ id: 'hypervisor-unreachable', host: 'kvm1' })).toEqual(['open']);
  expect(kinds({ id: 'clock-not-synchronised', host: 'kvm1' })).toEqual([]);
});

it('does not offer to fence a host because of an old report', () => {
  expect(kinds({ id: 'silent-host-may-run-vms', host: 'kvm1' }, 1)).toEqual([]);
});

it('offers no action on a host that is out of touch', () => {
  expect(kinds({ id: 'hypervisor-unreachable', host: 'kvm3' })).toEqual([]);
  expect(kinds({ id: 'sync-too-old', host: 'kvm3' })).toEqual([]);
});
