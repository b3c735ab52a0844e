import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import type { ClusterReadiness, HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { Sections } from '../../../src/contract/host-api/hostState.ts';
import { createEventHub } from '../events.ts';
import {
  CLUSTER,
  clusterSection,
  GB,
  hostView,
  loadOf,
  policySection,
  runningVm,
} from '../testing/clusterViews.ts';
import { manualClock } from '../testing/manualClock.ts';
import { keepReadiness } from './readiness.ts';

const tight = { ...loadOf(4) };

function setUp(first: HostView[]) {
  let views = first;
  const records: FailoverRecord[] = [];
  const clock = manualClock(1000);
  const events = createEventHub(true);
  const told: ClusterReadiness[] = [];
  const removed: string[] = [];
  events.onEvent((event) => {
    if (event.name === 'cluster.readiness') told.push(event.data);
    if (event.name === 'cluster.readinessRemoved') removed.push(event.data.clusterId);
  });
  const logger = pino({ level: 'silent' });
  const keeper = keepReadiness({ views: () => views, events, clock, logger, records: () => records });
  const touch = (section: keyof Sections = 'load') =>
    events.emit('host.section', { hostId: 'h-n1', section, at: 0, data: {} });
  return {
    records,
    clock,
    told,
    removed,
    keeper,
    touch,
    /** Changes the state and advances the clock by `ms`. */
    become: async (next: HostView[], ms = 1500, section: keyof Sections = 'load') => {
      views = next;
      touch(section);
      clock.advance(ms);
      await vi.advanceTimersByTimeAsync(ms);
      // Between two hosts, the code waits for `setImmediate`, which the fake timers do not advance.
      for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
    },
  };
}

const three = (n1: Partial<Sections> = {}, vms = [runningVm('a', 8), runningVm('b', 8)]) => [
  hostView('n1', vms, { sections: n1 }),
  hostView('n2', [], { sections: { load: loadOf(12) } }),
  hostView('n3', [], { sections: { load: tight } }),
];
const down = (readiness: ClusterReadiness | undefined) =>
  Object.fromEntries(
    (readiness?.hosts ?? []).map(({ host, plan }) => [
      host,
      plan.vms.filter((vm) => vm.outcome === 'stays-down').map((vm) => vm.name),
    ]),
  );

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

describe('readiness', () => {
  test('reports for each host which VMs would stay down', async () => {
    const { become, told, keeper } = setUp([]);
    await become(three());
    expect(told).toHaveLength(1);
    expect(down(told[0])).toEqual({ n1: ['b'], n2: [], n3: [] });
    expect(told[0]).toMatchObject({ clusterId: CLUSTER, problems: [] });
    expect(keeper.list()).toEqual(told);
  });

  test('covers the protected ESXi hosts that answer, also beside a single Linux host', async () => {
    const state = {
      ...{ product: '', version: '8', build: '', freeLicence: true, bootedAt: 0, maintenance: false },
      ...{ hardwareVersion: 21, datastores: [], networks: [], memory: { total: 64 * GB, used: 0 } },
      cpu: { model: '', cores: 8, mhz: 8000, usedMhz: 0 },
      vms: [],
    };
    const crm = {
      ...{ uuid: 'u', name: 'crm', vmx: '/crm.vmx', power: 'on' as const, valid: true, memory: GB, vcpus: 1 },
      ...{ cpuMhz: 0, hasTools: true, tracksChanges: true, networks: [], size: 0, findings: [] },
    };
    const silent = { since: 0, error: { kind: 'unreachable' as const, message: '' } };
    const hosts = ['e1', 'silent', 'unprotected'].map((name) => ({
      ...{ name, address: name, sshPort: 22, apiPort: 443, hostKey: '' },
      protected: name !== 'unprotected' || undefined,
    }));
    const seen = [
      { name: 'e1', state: { ...state, vms: [crm] } },
      { name: 'silent', state, silent },
      { name: 'unprotected', state },
    ];
    const vmware = {
      ...{ settings: { home: 'n1', hosts, networks: {} }, moves: [], problems: [] },
      keeper: { hosts: seen, progress: {}, points: { u: 1 } },
    };
    const { become, told } = setUp([]);
    await become(three({ vmware }), 1500, 'vmware');
    expect(down(told[0])).toEqual({ n1: ['b'], n2: [], n3: [], e1: ['crm'] });
    expect(told[0]?.toKvm).toEqual(['u']);
    await become([
      hostView('n1', [], { sections: { vmware, cluster: clusterSection({}, { alone: true }) } }),
    ]);
    expect(down(told.at(-1))).toEqual({ e1: ['crm'] });
  });

  test('does not fail for all clusters because of a host that names none', async () => {
    const { name: _, ...nameless } = clusterSection({}, { id: 'odd' });
    const { become, told } = setUp([]);
    await become([hostView('odd', [], { sections: { cluster: nameless } }), ...three()]);
    expect(told).toMatchObject([
      { clusterId: 'odd', hosts: [], problems: [{ id: 'readiness-failed' }] },
      { clusterId: CLUSTER, problems: [] },
    ]);
    await become(three({}, []));
    expect(down(told.at(-1))).toEqual({ n1: [], n2: [], n3: [] });
  });

  test('warns if past starts nearly took the maximum time', async () => {
    const { become, told, records } = setUp([]);
    records.push({
      format: 1,
      id: '11111111-1111-4111-8111-111111111111',
      clusterId: CLUSTER,
      kind: 'failover',
      failed: ['n1'],
      owners: [{ host: 'n2', from: 1 }],
      times: { begun: 1 },
      fencing: {},
      vms: [
        {
          uuid: 'uuid-a',
          name: 'a',
          home: 'n1',
          tier: 0,
          tierName: 'Normal',
          attempts: [{ host: 'n2', startedAt: 1000, endedAt: 58_000, outcome: 'running' }],
          outcome: 'running',
          reasons: [],
          handedOver: true,
        },
      ],
      findings: [],
    });
    await become(three());
    expect(told[0]?.problems).toMatchObject([{ id: 'start-timeout-short', severity: 'warning' }]);
  });

  test('omits why started VMs are not on other hosts, but keeps why others stay down', async () => {
    const { become, told } = setUp([]);
    await become(three());
    const vms = told[0]?.hosts[0]?.plan.vms;
    expect(vms?.map((vm) => vm.refused.length)).toEqual([0, 2]);
  });

  test('ignores normal fluctuation until some time has passed', async () => {
    const { become, told } = setUp([]);
    await become(three());
    const moved = { load: { ...loadOf(32), cpuPercent: 11.5, memoryFree: 32 * GB - 1 } };
    await become(three(moved));
    expect(told).toHaveLength(1);
    await become(three(moved), 30_000);
    await become(three(moved));
    expect(told).toHaveLength(2);
    await become(three(moved), 60_000);
    expect(told).toHaveLength(2);
  });

  test.each<[string, HostView[]]>([
    ['load', three({ load: { ...loadOf(32), cpuPercent: 14 } })],
    ['memory', three({ load: loadOf(30) })],
    ['VMs', three({}, [runningVm('a', 8)])],
    ['policy', three({ policy: policySection({ policy: { ...initialPolicy, revision: 1 } }) })],
    ['maintenance', three({ policy: policySection({ maintenance: { n2: { since: 1 } } }) })],
    ['membership', three({ cluster: clusterSection({ n1: true, n2: true, n3: false }) })],
  ])('follows a change of %s', async (_, next) => {
    const { become, told } = setUp([]);
    await become(three());
    await become(next);
    expect(told).toHaveLength(2);
  });

  test('calculates at most once per second, however many changes arrive', async () => {
    const { become, told } = setUp([]);
    await become(three(), 200);
    for (let step = 1; step <= 18; step++) await become(three({ load: loadOf(32 - step) }), 100);
    expect(told.length).toBeLessThanOrEqual(3);
    expect(told.length).toBeGreaterThan(1);
  });

  test('pauses nineteen times as long as the last calculation took', async () => {
    const { become, told } = setUp([]);
    // The time is read before and after each of four parts, three hosts and the end, which adds up to 400 ms.
    let passed = 0;
    let perAnswer = 100;
    const now = performance.now.bind(performance);
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + (passed += perAnswer));
    onTestFinished(() => clock.mockRestore());
    // The calculation starts at the very end of this period and finishes before more time passes.
    await become(three(), 100);
    perAnswer = 0;
    expect(told).toHaveLength(1);
    await become(three({ load: loadOf(20) }), 7000);
    expect(told).toHaveLength(1);
    await become(three({ load: loadOf(20) }), 1000);
    expect(told).toHaveLength(2);
  });

  test('ignores changes that do not affect any plan', async () => {
    const { become, told } = setUp([]);
    await become(three(), 1500, 'history');
    expect(told).toEqual([]);
  });

  test('reports a missing quorum and a contradictory policy', async () => {
    const { become, told } = setUp([]);
    const policy = {
      ...initialPolicy,
      rules: { vms: {}, groups: [{ name: 'one', kind: 'keep-apart' as const, vms: ['uuid-a'] }] },
    };
    const sections = {
      cluster: clusterSection({ n1: true, n2: false, n3: false }, { quorate: false }),
      policy: policySection({ policy }),
    };
    await become([hostView('n1', [], { sections })]);
    expect(told[0]?.problems.map(({ id }) => id)).toEqual(['readiness-no-quorum', 'policy-group-too-small']);
    expect(told[0]?.hosts.map(({ host }) => host)).toEqual(['n1']);
  });

  test('reports nothing about the failure of a host whose VMs are unknown', async () => {
    const { become, told } = setUp([]);
    await become([hostView('n1'), hostView('n2')]);
    expect(told[0]?.hosts.map(({ host }) => host)).toEqual(['n1', 'n2']);
    expect(told[0]?.hosts[0]?.plan.hosts.map(({ host }) => host)).toEqual(['n2']);
    expect(told[0]?.problems).toMatchObject([{ id: 'host-figures-unknown', host: 'n3' }]);
  });

  test('is removed when no host of the cluster is online', async () => {
    const { become, removed, keeper } = setUp([]);
    await become(three());
    await become(three().map((view) => ({ ...view, connection: { state: 'failed', since: 0 } })));
    expect(removed).toEqual([CLUSTER]);
    expect(keeper.list()).toEqual([]);
  });

  test('ends with the core', async () => {
    const { become, told, keeper, touch } = setUp([]);
    touch();
    keeper.dispose();
    await become(three());
    expect(told).toEqual([]);
    expect(vi.getTimerCount()).toBe(0);
  });
});
