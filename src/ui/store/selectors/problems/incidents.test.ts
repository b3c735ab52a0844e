import { describe, expect, it } from 'vitest';
import type { Snapshot } from '../../../../contract/console-api/consoleApi.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { clusterHealth, selectConcerns } from '../../../../health/problems/concerns.ts';
import { outagesOf, selectIncidents } from '../../../../health/problems/incidents.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import type { Failover } from '../../../../health/site/failovers.ts';
import { isMissed } from '../../../../health/site/leftVms.ts';
import { selectVmRows } from '../../../../health/site/vms.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { RECORD_ID } from '../../../testing/fixtures/failoverRecords.ts';
import {
  acknowledged,
  failedOver,
  recovered,
  takingOver,
  unfenced,
} from '../../../testing/fixtures/failovers.ts';
import { vm } from '../../../testing/fixtures/hosts.ts';
import { healthy, hostDown, troubled } from '../../../testing/fixtures/scenarios.ts';
import { applySnapshot } from '../../reduce.ts';
import { initialState } from '../../state.ts';

const state = (from: Snapshot) => applySnapshot(initialState(), from);
const incidents = (from: Snapshot) => selectIncidents(state(from))[CLUSTER_ID] ?? [];
const stages = (from: Snapshot) => incidents(from).map(({ hosts, stage }) => `${hosts.join()} ${stage}`);
const without = (from: Snapshot, id: string): Snapshot => ({
  ...from,
  hosts: from.hosts.filter(({ entry }) => entry.id !== id),
});

describe('incidents', () => {
  it('last from the loss of a host until its VMs are home', () => {
    expect(stages(healthy())).toEqual([]);
    expect(stages(unfenced())).toEqual(['kvm3 waiting']);
    expect(stages(hostDown())).toEqual(['kvm3 restarting']);
    expect(stages(takingOver())).toEqual(['kvm3 restarting']);
    expect(stages(failedOver())).toEqual(['kvm3 over']);
    const home = healthy();
    const { sections } = recovered().hosts[0] ?? {};
    for (const host of home.hosts) if (sections?.history) host.sections.history = sections.history;
    expect(stages(home)).toEqual(['kvm3 over']);
    for (const host of home.hosts)
      for (const { details } of host.sections.history?.failovers ?? [])
        for (const vm of details?.vms ?? []) Object.assign(vm, { outcome: 'running', host: vm.home });
    expect(stages(home)).toEqual([]);
    expect(stages(recovered())).toEqual(['kvm3 over']);
  });

  it('count the VMs of a fenced host as waiting until its failover has a record', () => {
    const from = hostDown();
    const ran = from.hosts[2]?.sections.vms?.vms.filter((vm) => isActive(vm.state)) ?? [];
    const waiting = () =>
      incidents(from).flatMap(({ vms }) => vms.map(({ name, state: is }) => `${name} ${is}`));
    expect(waiting().sort()).toEqual(ran.map(({ name }) => `${name} waiting`).sort());
    // It was back after that fencing, and was shut down later.
    for (const { sections } of from.hosts)
      for (const fenced of sections.cluster?.fencing.history ?? []) Object.assign(fenced, { at: 1 });
    expect(stages(from)).toEqual(['kvm3 gone']);
    expect(waiting()).toEqual([]);
  });

  it('show a VM as down while another host has its definition but has not started it', () => {
    const from = failedOver();
    from.hosts[0]?.sections.vms?.vms.push(vm('print', { state: 'shut-off' }));
    const print = incidents(from)[0]?.vms.find(({ name }) => name === 'print');
    expect(print).toMatchObject({ state: 'down' });
  });

  it('are not created for a host that answers, even if the others do not see it', () => {
    expect(stages(troubled())).toEqual([]);
  });

  it('show what happened to each VM, even if the console never saw the dead host', () => {
    for (const from of [failedOver(), without(failedOver(), 'kvm3')]) {
      const [only] = incidents(from);
      expect(only?.vms.map(({ name, state: is, on, holder }) => [name, is, on ?? holder])).toEqual([
        ['files', 'away', 'kvm1'],
        ['monitoring', 'away', 'kvm1'],
        ['print', 'down', 'kvm1'],
        ['backup-proxy', 'away', 'kvm2'],
        ['data-warehouse', 'down', 'kvm1'],
        ['crm', 'down', 'kvm1'],
      ]);
    }
  });

  it('still show a VM as down whose home is up, but which ran on the failed host', () => {
    const from = failedOver();
    for (const host of from.hosts)
      for (const { details } of host.sections.history?.failovers ?? [])
        for (const vm of details?.vms ?? []) if (vm.name === 'print') vm.home = 'kvm1';
    const print = incidents(from)[0]?.vms.find(({ name }) => name === 'print');
    expect(print).toMatchObject({ state: 'down' });
  });

  it('merge failovers if the host did not return in between', () => {
    const one = (id: string, begun: number, more: Partial<Failover> = {}): Failover => ({
      ...{ id, begun, kind: 'failover', failed: ['n3'], owner: 'n1', state: 'ended' },
      counts: { total: 1, running: 1, down: 0, refused: 0 },
      details: { times: { begun }, fencing: {}, vms: [] },
      ...more,
    });
    const ids = (list: Failover[][]) => list.map((outage) => outage.map(({ id }) => id).join());
    const both = [one('b', 50), one('a', 10)];
    expect(ids(outagesOf(both, []))).toEqual(['b,a']);
    expect(ids(outagesOf(both, [{ host: 'n3', at: 30 }]))).toEqual(['b', 'a']);
    expect(ids(outagesOf(both, [{ host: 'n2', at: 30 }]))).toEqual(['b,a']);
    expect(ids(outagesOf([...both, one('r', 30, { kind: 'rejoin' })], []))).toEqual(['b', 'a']);
  });
});

describe('open problems', () => {
  const counted = (from: Snapshot) => selectConcerns(state(from)).open.map(({ finding }) => finding.title);

  it('include a dead host once, without its consequences', () => {
    expect(counted(failedOver())).toEqual([
      'kvm3 failed: 3 VMs are down',
      '1 running VM could not start on another host',
      'No VM is backed up: there is no backup job',
    ]);
    const [shown] = selectConcerns(state(failedOver())).incidents[CLUSTER_ID] ?? [];
    expect(shown?.consequences.map(({ finding }) => finding.id).sort()).toEqual([
      'host-unreachable',
      'member-offline',
    ]);
  });

  it('leave out what an admin has acknowledged, until it gets worse', () => {
    expect(counted(acknowledged())).toEqual([]);
    const known = state(acknowledged());
    const [cluster] = selectClusters(known);
    expect(cluster === undefined ? '' : clusterHealth(cluster, selectConcerns(known))).toBe('acknowledged');
    const worse = acknowledged();
    for (const { sections } of worse.hosts)
      for (const word of sections.policy?.acknowledged ?? [])
        if (word.problem.includes(RECORD_ID)) word.title = 'kvm3 failed: 2 VMs are down';
    expect(counted(worse)).toEqual(['kvm3 failed: 3 VMs are down']);
  });
});

describe('VMs while their host is down', () => {
  const row = (from: Snapshot, name: string) => selectVmRows(state(from)).find((one) => one.name === name);

  it('keep their home host and show since when they are away', () => {
    expect(row(failedOver(), 'files')).toMatchObject({ home: 'kvm3', awaySince: expect.any(Number) });
  });

  it('are listed from the quorum disk of their host if no other host has them', () => {
    const from = without(failedOver(), 'kvm3');
    const print = row(from, 'print');
    expect(print).toMatchObject({ home: 'kvm3', state: 'shut-off', live: true, runningOn: [] });
    expect(isMissed(print?.left ?? null)).toBe(true);
    expect(isMissed(row(from, 'old-wiki')?.left ?? null)).toBe(false);
  });

  it('do not count as protected if no other host could start them', () => {
    for (const from of [failedOver(), without(failedOver(), 'kvm3')]) {
      expect(row(from, 'print')).toMatchObject({ protected: false, findings: [{ id: 'vm-not-restarted' }] });
      expect(row(from, 'old-wiki')?.protected).toBe(true);
    }
  });

  it('are shown from old data until the host is confirmed to be off', () => {
    expect(row(unfenced(), 'files')).toMatchObject({ live: false, left: null });
  });
});
