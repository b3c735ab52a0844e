import { expect, it } from 'vitest';
import { selectOpenProblems } from '../../src/health/problems/concerns.ts';
import { selectUnfenced } from '../../src/health/site/failovers.ts';
import { selectVmRows } from '../../src/health/site/vms.ts';
import { selectVmware } from '../../src/health/site/vmware.ts';
import { applySnapshot } from '../../src/ui/store/reduce.ts';
import { initialState } from '../../src/ui/store/state.ts';
import { CLUSTER_ID } from '../../src/ui/testing/fixtures/cluster.ts';
import { unfenced } from '../../src/ui/testing/fixtures/failovers.ts';
import { T0, vm } from '../../src/ui/testing/fixtures/hosts.ts';
import { vmware } from '../../src/ui/testing/fixtures/vmware.ts';

const stateOf = (snapshot) => applySnapshot(initialState(), snapshot);

/** The first hosts were last heard so many seconds after T0. */
function withDeadHosts(seconds, change) {
  const snapshot = JSON.parse(JSON.stringify(vmware()));
  for (const [index, second] of seconds.entries()) {
    const host = snapshot.hosts[index];
    host.connection.state = 'failed';
    host.lastHeardAt = T0 + second * 1000;
    change(host.sections, index);
  }
  return stateOf(snapshot);
}

it.each([
  [[0, 60], 'running', ['kvm2']],
  [[60, 0], 'running', ['kvm1']],
  [[0, 120, 60], 'running', ['kvm2']],
  [[0, 60], 'shut-off', []],
  [[0, 2], 'shut-off', ['kvm1']],
  [[0, 2], 'running', ['kvm1', 'kvm2']],
])('of hosts lost after %j s, the last knows best: %s on the second', (seconds, second, on) => {
  const state = withDeadHosts(seconds, ({ vms }, index) =>
    vms.vms.push(vm('moved', { state: index === 1 ? second : 'running' })),
  );
  const { runningOn } = selectVmRows(state).find(({ name }) => name === 'moved');
  expect(runningOn.map(({ name }) => name)).toEqual(on);
});

it.each([
  [[0, 60], 1],
  [[60, 0], 0],
  [[0, 60, 120], 2],
])('of keepers lost after %j s, the last tells of the VMware hosts', (seconds, last) => {
  const state = withDeadHosts(seconds, (sections, index) => {
    sections.vmware = structuredClone(vmware().hosts[0].sections.vmware);
    sections.vmware.keeper.points = { keeper: index };
  });
  expect(selectVmware(state)[CLUSTER_ID].points).toEqual({ keeper: last });
});

it.each([
  ['no fencing yet', (cluster) => cluster.fencing.history.splice(0), 'no-quorum'],
  ['a failed fencing', () => undefined, 'no-quorum'],
  ['a partner that is awaited', (cluster) => Object.assign(cluster, { waitsFor: 'kvm3' }), 'awaited'],
])('without quorum, nobody is being fenced: %s', (_case, change, fencing) => {
  const snapshot = structuredClone(unfenced());
  for (const { sections } of snapshot.hosts) change(Object.assign(sections.cluster, { quorate: false }));
  expect(selectUnfenced(stateOf(snapshot))[CLUSTER_ID]).toEqual([{ name: 'kvm3', fencing }]);
});

it('does not say that a partner has failed which is only awaited after a boot', () => {
  const snapshot = structuredClone(unfenced());
  for (const { sections } of snapshot.hosts)
    Object.assign(sections.cluster, { quorate: false, waitsFor: 'kvm3' });
  const incident = selectOpenProblems(stateOf(snapshot)).find(({ finding }) => finding.id === 'host-failed');
  expect(incident?.finding.title).toBe('kvm3 is not back yet');
});
