import { describe, expect, it } from 'vitest';
import type { FailoverSummary } from '../../../contract/cluster/failover.ts';
import type { HostView } from '../../../contract/console-api/consoleApi.ts';
import {
  type FailoverState,
  selectFailovers,
  selectMovedVms,
  selectUnfenced,
} from '../../../health/site/failovers.ts';
import { selectVmRows } from '../../../health/site/vms.ts';
import { hear, newSentences } from '../../shell/frame/announcements.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { RECORD_ID } from '../../testing/fixtures/failoverRecords.ts';
import { failoverSection, recovered, takingOver, unfenced } from '../../testing/fixtures/failovers.ts';
import { connection, T0 } from '../../testing/fixtures/hosts.ts';
import { healthyHosts, snapshot } from '../../testing/fixtures/scenarios.ts';
import { applySnapshot } from '../reduce.ts';
import { initialState } from '../state.ts';

const summary = (more: Partial<FailoverSummary> = {}): FailoverSummary => ({
  id: RECORD_ID,
  kind: 'failover',
  failed: ['kvm3'],
  owner: 'kvm1',
  begun: T0,
  counts: { total: 3, running: 1, down: 0, refused: 0 },
  ...more,
});
const ended = summary({ ended: T0 + 9000, counts: { total: 3, running: 3, down: 0, refused: 0 } });

interface Told {
  history?: FailoverSummary[];
  /** Failovers in progress on this host. They are in its history too. */
  running?: FailoverSummary[];
  lost?: boolean;
}

/** What each of kvm1 to kvm3 has in its history, and which failovers it is running. */
function failovers(told: Told[]) {
  const hosts: HostView[] = healthyHosts();
  for (const [index, { history = [], running = [], lost = false }] of told.entries()) {
    const host = hosts[index];
    if (host === undefined) continue;
    const carriedOn = running.map(({ id }) => id);
    host.sections.history = { failovers: [...running, ...history], carriedOn, events: [] };
    if (lost) host.connection = connection({ state: 'reconnecting' });
  }
  return selectFailovers(applySnapshot(initialState(), snapshot(hosts)))[CLUSTER_ID] ?? [];
}

describe('failovers', () => {
  it('from all hosts are listed once each, in the most advanced state', () => {
    const [one, ...none] = failovers([
      { history: [summary()] },
      { history: [ended] },
      { history: [summary()] },
    ]);
    expect(one).toEqual({ ...ended, state: 'ended' });
    expect(none).toEqual([]);
  });

  it('in progress are listed first', () => {
    const old = summary({ id: RECORD_ID.replace(/1$/, '7'), begun: T0 - 1000 });
    const list = failovers([{ running: [old] }, { history: [summary({ ended: T0 + 1, begun: T0 })] }]);
    expect(list.map(({ state }) => state)).toEqual(['running', 'ended']);
  });

  it.each<[string, Told[], FailoverState]>([
    ['its owner says so', [{ running: [summary()] }], 'running'],
    ['its owner cannot be asked but is a member', [{ lost: true }, { history: [summary()] }], 'running'],
    ['its owner has not told of it yet', [{}, { history: [summary()] }], 'running'],
    ['its owner does not carry it on', [{ history: [summary()] }, { history: [summary()] }], 'interrupted'],
    [
      'nobody is connected',
      [{ history: [summary()], lost: true }, { lost: true }, { lost: true }],
      'interrupted',
    ],
    [
      'it has ended, whatever an owner that lags says',
      [{ running: [summary()] }, { history: [ended] }],
      'ended',
    ],
  ])('if %s', (_, told, state) => expect(failovers(told)[0]?.state).toBe(state));
});

describe('hosts that wait for fencing', () => {
  const of = (shown: ReturnType<typeof unfenced>) =>
    selectUnfenced(applySnapshot(initialState(), shown))[CLUSTER_ID];
  it('are lost and unclean', () => expect(of(unfenced())).toEqual([{ name: 'kvm3', fencing: 'failed' }]));
  it('were lost at a time by the clock of the console, which may be hours apart from that of the hosts', () => {
    const shown = unfenced();
    for (const host of shown.hosts) {
      host.connection = { ...host.connection, clockAheadMs: -3_600_000 };
      const member = host.sections.cluster?.members.find(({ name }) => name === 'kvm3');
      if (member !== undefined) member.lostAt = T0 - 3_600_000;
    }
    expect(of(shown)?.[0]?.lostAt).toBe(T0);
  });
  it('stay failed while fencing is retried', () => {
    const shown = unfenced();
    for (const { sections } of shown.hosts)
      sections.cluster?.fencing.history.unshift({ target: 'kvm3', action: 'reboot', outcome: 'pending' });
    expect(of(shown)).toEqual([{ name: 'kvm3', fencing: 'failed' }]);
  });
  it('disappear once fencing is done', () => expect(of(takingOver())).toEqual([]));
  it.each([
    ['failover-waits-for-word', 'left'],
    ['failover-host-runs-on', 'runs-on'],
    ['failover-waits-for-fencing', 'under-way'],
  ])('are those that a failover waits for: %s', (id, fencing) => {
    const shown = takingOver();
    const problems = [{ id, severity: 'error' as const, host: 'kvm3', title: 'It waits.' }];
    for (const { sections } of shown.hosts) sections.failover = failoverSection({ problems });
    expect(of(shown)).toEqual(
      [{ name: 'kvm3', fencing }].map((one) => expect.objectContaining({ name: one.name })),
    );
    expect(of(shown)?.[0]?.fencing).toBe(fencing);
  });
  it('include the other host of a two-node cluster that has not returned after a power cut', () => {
    const shown = unfenced();
    for (const { sections } of shown.hosts) if (sections.cluster) sections.cluster.waitsFor = 'kvm3';
    expect(of(shown)).toEqual([{ name: 'kvm3', fencing: 'awaited' }]);
  });
  it('are not shown from old data', () => {
    const shown = unfenced();
    for (const host of shown.hosts) host.connection = connection({ state: 'reconnecting' });
    expect(of(shown)).toEqual([]);
  });
});

describe('VMs away from home', () => {
  const state = applySnapshot(initialState(), recovered());
  it('are listed by home host', () => {
    expect(selectMovedVms(state)[CLUSTER_ID]?.get('uuid-files')).toMatchObject({ home: 'kvm3', to: 'kvm1' });
  });
  it('keep their home host in the list of VMs', () => {
    const row = selectVmRows(state).find(({ name }) => name === 'files');
    expect(row).toMatchObject({ home: 'kvm3', sync: 'current', awaySince: expect.any(Number) });
    expect(row?.runningOn.map(({ name }) => name)).toEqual(['kvm1']);
  });
});

describe('announcements', () => {
  const at = (shown: ReturnType<typeof unfenced>) => hear(applySnapshot(initialState(), shown));
  it('cover failed fencing, a failover, and how it ended', () => {
    expect(newSentences(at(snapshot(healthyHosts())), at(unfenced()))).toContain(
      'kvm3 has failed and could not be fenced. Its VMs restart only after you confirm that it is off.',
    );
    expect(newSentences(at(unfenced()), at(takingOver()))).toContain('Failover of kvm3 has begun.');
    expect(newSentences(at(takingOver()), at(recovered()))).toContain(
      'Failover of kvm3 has ended: 3 of 6 VMs running, 2 stay down, 1 refused.',
    );
    expect(newSentences(at(recovered()), at(recovered()))).toEqual([]);
  });
});
