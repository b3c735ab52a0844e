import { expect, it } from 'vitest';
import { selectOpenProblems } from '../../../../health/problems/concerns.ts';
import { healthOf, problemsOf, selectProblems } from '../../../../health/problems/problems.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { vmStorageRows } from '../../../../health/site/vmStorage.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { healthy, storageFull, troubled } from '../../../testing/fixtures/scenarios.ts';
import { applySnapshot } from '../../reduce.ts';
import { initialState } from '../../state.ts';

it('reports VMs paused on full storage as an error, with the storage and how to resume them', () => {
  const state = applySnapshot(initialState(), storageFull());
  const [cluster] = selectClusters(state);
  const problems = problemsOf(selectProblems(state), CLUSTER_ID);
  expect(cluster === undefined ? '' : healthOf(cluster, problems)).toBe('error');
  const [first, ...others] = problems;
  expect(first?.finding.title).toBe('8 VMs are paused: their storage is full (/srv/vms, 0 B free)');
  expect(first?.resume?.map(({ node, uuids }) => `${node} ${uuids.length}`)).toEqual([
    'kvm1 2',
    'kvm2 4',
    'kvm3 2',
  ]);
  // Reported once. The other finding is about a different storage.
  expect(others.map(({ finding }) => finding.title).filter((title) => title.includes('full'))).toEqual([
    '/var/lib/libvirt/images is 88 % full',
  ]);
});

it('reports no error if an admin paused the VM', () => {
  const snapshot = healthy();
  const [vm] = snapshot.hosts[0]?.sections.vms?.vms ?? [];
  if (vm !== undefined) Object.assign(vm, { state: 'paused', pause: { reason: 'admin', disks: [] } });
  const problems = selectProblems(applySnapshot(initialState(), snapshot));
  expect(problems.filter(({ finding }) => finding.severity === 'error')).toEqual([]);
});

it('lists storage shared by several hosts once', () => {
  const state = applySnapshot(initialState(), storageFull());
  const [cluster] = selectClusters(state);
  const rows = cluster === undefined ? [] : vmStorageRows(cluster, state.sections.vms);
  expect(rows.map(({ folder, hosts }) => `${folder} ${hosts.length}`)).toEqual([
    '/srv/vms 3',
    '/var/lib/libvirt/images 1',
  ]);
});

it('reports a host that gets no answer from shared storage, even if other hosts do', () => {
  const snapshot = healthy();
  for (const { entry, sections } of snapshot.hosts)
    for (const storage of sections.vms?.storage ?? [])
      if (entry.id === 'kvm2' && storage.shared) storage.space = null;
  const problems = selectProblems(applySnapshot(initialState(), snapshot));
  expect(problems.map(({ finding }) => finding.title)).toContain(
    'kvm2 gets no answer from /srv/vms, which holds disks of VMs',
  );
});

it('puts a VM that runs twice before all other open problems: its disks are being destroyed', () => {
  const [first, ...others] = selectOpenProblems(applySnapshot(initialState(), troubled()));
  expect(first?.finding.title).toBe('mail is running on kvm1 and kvm3 at the same time');
  expect(others).not.toEqual([]);
});
