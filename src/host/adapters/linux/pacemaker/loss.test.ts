import { describe, expect, it } from 'vitest';
import type { Fencing, Member } from '../../../../contract/cluster/clusterState.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import type { EngineState } from '../../../ports/clusterEngine.ts';
import { noEngine } from './compose.ts';
import { type ClusterEvent, parseEvents } from './events.ts';
import { requireOffline } from './fencing.ts';
import { lossFrom } from './loss.ts';

type Known = NonNullable<Member['pacemaker']>['state'];
type History = Fencing['history'];

function seen(
  online: boolean,
  pacemaker: Known | undefined,
  history: History = [],
  quorate = true,
): EngineState {
  const known = pacemaker === undefined ? {} : { pacemaker: { state: pacemaker, dc: false } };
  return {
    ...noEngine,
    engine: 'running',
    quorate,
    members: [
      { name: 'n1', nodeId: 1, online: true },
      { name: 'n2', nodeId: 2, online, ...known },
    ],
    fencing: { ...noEngine.fencing, method: 'sbd-disk', agents: ['fence_sbd'], history },
  };
}

const fencing = (at: number, by = 'n1', client = 'pacemaker-controld'): History => [
  { target: 'n2', action: 'reboot', outcome: 'success', at, by, client },
];
const event = (kind: 'lost' | 'member', at: number, node = 'n2'): ClusterEvent => ({ kind, node, at });
const fenced = (at: number): Extract<ClusterEvent, { detail: string }> => ({
  kind: 'fenced',
  node: 'n2',
  at,
  detail: '',
});

describe('the loss of a host', () => {
  it.each<[string, EngineState, ClusterEvent[], HostLoss]>([
    ['it is online', seen(true, 'online'), [], { state: 'member' }],
    ['it came back after it was fenced', seen(true, 'pending', fencing(9000)), [], { state: 'member' }],
    ['it does not respond', seen(false, 'unclean'), [event('lost', 5)], { state: 'unfenced', detectedAt: 5 }],
    ['Pacemaker has not noticed', seen(false, 'online'), [], { state: 'unfenced' }],
    ['Pacemaker does not answer', seen(false, undefined), [], { state: 'unfenced' }],
    ['this partition has no quorum', seen(false, 'offline', fencing(9000), false), [], { state: 'unfenced' }],
    [
      'it was fenced',
      seen(false, 'offline', fencing(9000)),
      [event('member', 1), event('lost', 200_000), event('lost', 200_010), fenced(209_123)],
      { state: 'fenced', detectedAt: 200_000, fencedAt: 209_123, how: 'fence_sbd' },
    ],
    ['it left', seen(false, 'offline'), [event('lost', 5000)], { state: 'left', detectedAt: 5000 }],
    ['it is unknown', { ...seen(false, 'offline'), members: [] }, [], { state: 'unfenced' }],
  ])('%s', (_case, state, events, expected) => {
    expect(lossFrom(state, 'n2', { events })).toMatchObject(expected);
  });

  it('ignores events of another host', () => {
    expect(lossFrom(seen(false, 'unclean'), 'n2', { events: [event('lost', 5, 'n3')] })).toEqual({
      state: 'unfenced',
    });
  });

  const second = 1000;
  const day = 86_400 * second;

  describe('does not count as fencing if the host was fenced before, came back, and its engine was stopped', () => {
    it.each<[string, number, ClusterEvent[]]>([
      [
        'and was back before its fencing was reported',
        733 * second,
        [event('lost', 719_892), event('member', 729_792), fenced(733_372), event('lost', 4_333_000)],
      ],
      [
        'so soon that Corosync never reported a loss',
        463 * second,
        [fenced(463_208), event('lost', 475 * second)],
      ],
      ['while this host was down itself', 90 * day, [event('member', 0), event('lost', 104 * day)]],
      ['and the log is empty', 90 * day, []],
      [
        'and was back after its fencing was reported',
        115 * second,
        [
          event('lost', 100 * second),
          fenced(115 * second),
          event('member', 220 * second),
          event('lost', 14 * day),
        ],
      ],
      [
        'and the line of this loss is not written yet',
        733 * second,
        [event('lost', 719_892), event('member', 729_792), fenced(733_372)],
      ],
    ])('%s', (_case, fencedAt, events) => {
      const state = seen(false, 'offline', fencing(fencedAt));
      expect(lossFrom(state, 'n2', { events }).state).toBe('left');
      // No matter how long this process has seen the host gone.
      expect(lossFrom(state, 'n2', { events, goneSince: 200 * day }).state).toBe('left');
    });
  });

  describe('counts as fencing', () => {
    const lost = [event('member', 0), event('lost', 200_900)];
    it.each<[string, History, ClusterEvent[], number | undefined, Partial<HostLoss>]>([
      [
        'if only the history has it, with whole seconds',
        fencing(201_000),
        lost,
        undefined,
        { fencedAt: 201_000, how: 'fence_sbd, by n1' },
      ],
      [
        'in the second of the loss, if the log says that it came after',
        fencing(200_000),
        [...lost, fenced(200_950)],
        undefined,
        { fencedAt: 200_950, how: 'fence_sbd, by n1' },
      ],
      ['if only the log has it', [], [...lost, fenced(212_000)], undefined, { fencedAt: 212_000 }],
      [
        'if an admin confirmed it, which the host may still deny',
        fencing(900_000, 'a human', 'stonith_admin'),
        lost,
        undefined,
        { how: 'confirmed by hand', doubtful: true },
      ],
      [
        'if an admin confirmed it, and no log shows the loss',
        fencing(900_000, 'a human', 'stonith_admin'),
        [],
        500_000,
        { how: 'confirmed by hand', doubtful: true },
      ],
      [
        'if it stayed away when the others were started',
        fencing(212_000),
        [fenced(212_100)],
        900_000,
        { fencedAt: 212_100, doubtful: true },
      ],
      [
        'if an admin ordered it, perhaps before the loss',
        fencing(203_000, 'n1', 'stonith_admin'),
        lost,
        undefined,
        { doubtful: true },
      ],
      [
        'if the host had only just come back, although it may be the previous fencing',
        fencing(212_000),
        [event('member', 199_000), event('lost', 200_900), fenced(212_100)],
        undefined,
        { doubtful: true },
      ],
    ])('%s', (_case, history, events, goneSince, expected) => {
      const observed = { events, ...(goneSince === undefined ? {} : { goneSince }) };
      expect(lossFrom(seen(false, 'offline', history), 'n2', observed)).toMatchObject({
        state: 'fenced',
        ...expected,
      });
    });

    it('only if it came after the loss, which the history cannot show within the same second', () => {
      expect(lossFrom(seen(false, 'offline', fencing(200_000)), 'n2', { events: lost }).state).toBe('left');
    });

    it('if a device cut the power of a running host, and Corosync noticed seconds later', () => {
      const state = seen(false, 'offline', fencing(197_000, 'n1', 'stonith_admin'));
      const byPower = {
        ...state,
        fencing: { ...state.fencing, method: 'agent' as const, agents: ['fence_ipmilan'] },
      };
      expect(lossFrom(byPower, 'n2', { events: lost })).toMatchObject({ state: 'fenced', doubtful: true });
      const longBefore = { ...byPower.fencing, history: fencing(180_000) };
      expect(lossFrom({ ...byPower, fencing: longBefore }, 'n2', { events: lost }).state).toBe('left');
      expect(lossFrom(state, 'n2', { events: lost }).state).toBe('left');
    });

    it('not because the host was switched on again', () => {
      const on = { ...fenced(212_000), detail: 'Operation on of n2 by n1 for pacemaker-controld.7@n1: OK' };
      expect(lossFrom(seen(false, 'offline'), 'n2', { events: [...lost, on] }).state).toBe('left');
    });
  });
});

describe('confirming that a host is off', () => {
  it.each<[string, EngineState, string]>([
    ['a member', seen(true, 'online'), 'conflict'],
    ['a stranger', { ...seen(false, 'offline'), members: [] }, 'invalid-input'],
    ['anyone while the engine is stopped', { ...seen(false, 'unclean'), engine: 'stopped' }, 'unreachable'],
  ])('is refused for %s', (_case, state, kind) => {
    expect(() => requireOffline('n2', state)).toThrow(expect.objectContaining({ kind }));
  });

  it('is accepted for a host that does not respond', () => {
    expect(() => requireOffline('n2', seen(false, 'unclean'))).not.toThrow();
  });
});

describe('the events log', () => {
  it('contains lost and returned hosts, and fencings', () => {
    const log = [
      '1700000000.012345\tnode\tn2\t\tlost',
      '1700000009.5\tfencing\tn2\t0\tOperation reboot of n2 by n1 for stonith_admin.7@n1: OK (ref=1)',
      '1700000010.999999\tfencing\tn3\t-19\tOperation reboot of n3 by <anyone>: No such device (ref=2)',
      '1700000020.0\tnode\tn2\t\tmember',
      '1700000021.0\tnode\tn2\t\tsomething new',
      '17000000',
      'x\ty',
      '',
    ].join('\n');
    expect(parseEvents(log)).toEqual([
      { kind: 'lost', node: 'n2', at: 1_700_000_000_012 },
      {
        kind: 'fenced',
        node: 'n2',
        at: 1_700_000_009_000,
        detail: 'Operation reboot of n2 by n1 for stonith_admin.7@n1: OK (ref=1)',
      },
      {
        kind: 'fencing-failed',
        node: 'n3',
        at: 1_700_000_010_999,
        detail: 'Operation reboot of n3 by <anyone>: No such device (ref=2)',
      },
      { kind: 'member', node: 'n2', at: 1_700_000_020_000 },
    ]);
  });
});
