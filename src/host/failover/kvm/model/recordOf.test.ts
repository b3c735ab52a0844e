import { describe, expect, it } from 'vitest';
import { initialPolicy } from '../../../../contract/cluster/policy.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { type RecordView, recordOf } from './recordOf.ts';

const view = (loss: HostLoss): RecordView => ({
  id: '0366602e-c780-4afd-9b4c-a2f017cd1f1b',
  clusterId: 'lab',
  kind: 'failover',
  failed: ['n3'],
  owners: [{ host: 'n1', from: 3000 }],
  losses: new Map([['n3', loss]]),
  begunAt: 3000,
  mountedAt: 1000,
  vms: [],
  unixOffset: 0,
  policy: initialPolicy,
  findings: [],
});

it('keeps starts that a previous owner reported but could not journal', () => {
  const vm = { uuid: 'u', name: 'web', homes: ['n3'], tier: 0, phase: 'elsewhere', host: 'n1' } as const;
  const state = {
    ...view({ state: 'member' }),
    vms: [{ ...vm, attempts: [], reasons: [], handed: new Set() }],
  };
  const before = recordOf(state as unknown as RecordView);
  const attempts = [{ host: 'n1', startedAt: 4000, endedAt: 5000, outcome: 'running' as const }];
  const earlier = { ...before, vms: before.vms.map((one) => ({ ...one, attempts })) };
  const after = recordOf({ ...state, earlier } as unknown as RecordView);
  expect(after.vms[0]?.attempts).toEqual(attempts);
  expect(recordOf({ ...state, earlier: after } as unknown as RecordView).vms[0]?.attempts).toEqual(attempts);
});

it.each([
  [{ phase: 'running', host: 'n2' }, ['unknown', 'unknown', 'unknown']],
  [{ phase: 'shut-down', host: 'n2' }, ['unknown', 'unknown', 'unknown']],
  [{ phase: 'down' }, ['unknown', 'unknown', 'unknown']],
  [{ phase: 'to-plan' }, ['unknown', 'unknown', 'unknown']],
  [{ phase: 'down', mayComeUpOn: 'n1' }, [undefined, 'unknown', 'unknown']],
  [{ phase: 'to-check', host: 'n2' }, ['unknown', 'unknown', undefined]],
  [{ phase: 'starting', host: 'n2' }, ['unknown', 'unknown', undefined]],
])('leaves only the start open that a VM still waits for: %j', (now, outcomes) => {
  const attempts = ['n1', 'n2', 'n2'].map((host, index) => ({ host, startedAt: 4000 + index }));
  const vm = { uuid: 'u', name: 'web', homes: ['n3'], tier: 0, attempts, reasons: [], handed: new Set() };
  const { vms } = recordOf({
    ...view({ state: 'fenced' }),
    vms: [{ ...vm, ...now }],
  } as unknown as RecordView);
  expect(vms[0]?.attempts.map(({ outcome }) => outcome)).toEqual(outcomes);
});

it('keeps VMs whose quorum disk moved to another failover', () => {
  const vm = {
    uuid: 'u',
    name: 'web',
    home: 'n2',
    tier: 0,
    tierName: 'First',
    reasons: [],
    handedOver: false,
  };
  const told = [
    { ...vm, outcome: 'pending' as const, attempts: [{ host: 'n1', startedAt: 4000 }] },
    { ...vm, uuid: 'v', outcome: 'running' as const, host: 'n1', attempts: [] },
  ];
  const goesOn: RecordView = view({ state: 'fenced' });
  const earlier = { ...recordOf(goesOn), vms: told };
  expect(recordOf({ ...goesOn, earlier }).vms).toEqual(told);
  expect(recordOf({ ...goesOn, earlier, endedAt: 9000 }).vms).toEqual([
    {
      ...told[0],
      outcome: 'stays-down',
      attempts: [{ host: 'n1', startedAt: 4000, outcome: 'unknown' }],
      reasons: ['Another failover continued with it.'],
    },
    told[1],
  ]);
});

describe('the times of a record', () => {
  it('begin with the loss of the host', () => {
    const { times } = recordOf(view({ state: 'fenced', how: 'fence-sbd', detectedAt: 200, fencedAt: 800 }));
    expect(times).toEqual({ detected: 200, fenced: 800, mounted: 1000, begun: 3000 });
  });

  it('begin with the mount of the quorum disk if the host released it before it left', () => {
    const { times } = recordOf(view({ state: 'left', detectedAt: 1400 }));
    expect(times).toEqual({ detected: 1000, mounted: 1000, begun: 3000 });
  });
});
