import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { clusterSectionSchema } from '../../../../contract/cluster/clusterState.ts';
import { clusterProblems } from '../../../api/sections/clusterProblems.ts';
import type { EngineState } from '../../../ports/clusterEngine.ts';
import { type Answers, composeState, noEngine } from './compose.ts';
import { parseConfiguration } from './configuration.ts';
import { parseCmap } from './corosync/cmap.ts';
import { parseQuorumtool } from './corosync/quorumtool.ts';
import { parseWitnessClient } from './corosync/witnessClient.ts';
import { parseCrmMon } from './crmMon.ts';

const fixture = (name: string): string => readFileSync(new URL(`fixtures/${name}`, import.meta.url), 'utf8');
const answers: Answers = {
  conf: undefined,
  cmap: parseCmap(fixture('cmap.txt')),
  stats: parseCmap(fixture('cmap-stats.txt')),
  quorum: parseQuorumtool(fixture('quorumtool.txt')),
  witnessClient: undefined,
  pacemaker: parseCrmMon(fixture('crm-mon.xml')),
  fenceHistory: [],
  poisonPills: [{ path: '/dev/sbd', readable: true, slots: [{ host: 'n1', message: 'clear' }] }],
  watchdog: {},
  configuration: undefined,
  sbdTimes: {},
  fencingMethod: 'sbd-disk',
  trouble: [],
};
const ids = (state: EngineState): string[] => clusterProblems(state, 'n1').map(({ id }) => id);

describe('the engine state composed from tool output', () => {
  it('matches the contract and has no problems if the cluster is healthy', () => {
    const { failures: _, trouble: __, localNode, clusterName, ...state } = composeState(answers);
    expect(clusterSectionSchema.parse({ ...state, problems: [] })).toBeTruthy();
    expect([localNode, clusterName, state.transport]).toEqual(['n1', 'lab', 'knet']);
    expect(state.links.map(({ link, localAddress, peers }) => [link, localAddress, peers.length])).toEqual([
      [0, '10.100.1.11', 2],
      [1, '10.100.2.11', 2],
    ]);
    expect(ids(composeState(answers))).toEqual([]);
  });

  it('names the host that it waits for after a power cut, if only one is missing', () => {
    const waiting = (...missing: number[]): EngineState => {
      const text = missing.reduce(
        (all, id) => all.replace(`members.${id}.status (str) = joined`, `members.${id}.status (str) = left`),
        `${fixture('cmap.txt')}\nruntime.votequorum.wait_for_all_status (u8) = 1`,
      );
      return composeState({ ...answers, cmap: parseCmap(text), quorum: { quorate: false } });
    };
    expect(waiting(2).waitsFor).toBe('n2');
    expect(clusterProblems(waiting(2), 'n1')[0]?.title).toContain('waits for n2');
    expect(waiting(2, 3).waitsFor).toBeUndefined();
    expect(composeState(answers).waitsFor).toBeUndefined();
  });

  it.each([
    ['answers', 'LMS', 'Connected', 'lastrcv:2300', []],
    ['has answered in this millisecond', 'LMS', 'Connected', 'lastsnd:4', []],
    ['is silent, while TCP keeps trying', 'LMS', 'Connected', 'lastrcv:4900', ['witness-lost']],
    ['refuses connections', 'LMS', 'Connect failed', '', ['witness-lost']],
    ['was set up by an earlier release', 'Fifty-Fifty split', 'Connected', '', ['witness-rule-outdated']],
  ])('judges a witness whose vote is cast, and which %s', (_, algorithm, state, socket, problems) => {
    const status = `QNetd host:\t\tw:5403\nAlgorithm:\t\t${algorithm}\nState:\t\t\t${state}\n`;
    const withWitness = composeState({
      ...answers,
      cmap: parseCmap(`${fixture('cmap.txt')}\nquorum.device.net.host (str) = w`),
      quorum: { quorate: true, votes: { expected: 4, total: 4, needed: 3 } },
      witnessClient: parseWitnessClient(status, socket),
    });
    expect(ids(withWitness)).toEqual(problems);
  });

  it('names both ends of a link that is down', () => {
    const stats = parseCmap(
      fixture('cmap-stats.txt').replace('node2.link1.connected (u8) = 1', 'node2.link1.connected (u8) = 0'),
    );
    const [problem] = clusterProblems(composeState({ ...answers, stats }), 'n1');
    expect(problem).toMatchObject({ id: 'link-down', severity: 'warning', host: 'n1', subject: 'link 1' });
    expect(problem?.title).toBe('Heartbeat link 1 between n1 and n2 is down.');
  });

  it('reports a host that left, but not each link to it', () => {
    const cmap = parseCmap(
      fixture('cmap.txt').replace('members.2.status (str) = joined', 'members.2.status (str) = left'),
    );
    const stats = parseCmap(
      fixture('cmap-stats.txt').replaceAll(/(node2.link\d.connected \(u8\) =) 1/g, '$1 0'),
    );
    expect(ids(composeState({ ...answers, cmap, stats }))).toEqual(['member-offline']);
  });

  it('keeps the configured members while Corosync is stopped', () => {
    const nodes = [{ name: 'n1', nodeId: 1, addresses: new Map<number, string>() }];
    const conf = { transport: 'knet' as const, nodes };
    const state = composeState({
      ...answers,
      conf,
      cmap: undefined,
      stats: undefined,
      quorum: undefined,
      pacemaker: undefined,
    });
    expect(state).toMatchObject({
      engine: 'stopped',
      quorate: false,
      members: [{ name: 'n1', online: false }],
    });
    expect(ids(state)).toEqual(['engine-stopped']);
  });

  it('reports disabled fencing, a pending poison pill and an unreadable disk', () => {
    const pacemaker = { ...parseCrmMon(fixture('crm-mon.xml')), fencingEnabled: false };
    const poisonPills = [
      { path: '/dev/a', readable: false, slots: [] },
      {
        path: '/dev/b',
        readable: true,
        slots: [
          { host: 'n2', message: 'reset' },
          { host: 'stranger', message: 'off' },
        ],
      },
    ];
    expect(ids(composeState({ ...answers, pacemaker, poisonPills }))).toEqual([
      'fencing-disabled',
      'poison-pill-unreadable',
      'poison-pill-pending',
    ]);
  });

  it('reports each failed operation and each quorum disk that is not mounted', () => {
    const state = composeState({ ...answers, pacemaker: parseCrmMon(fixture('crm-mon-failed.xml')) });
    expect(ids(state).filter((id) => id === 'resource-failed')).toHaveLength(9);
    expect(ids(state).filter((id) => id === 'quorum-disk-not-mounted')).toHaveLength(3);
  });

  it('reports only the lack of quorum and the absent hosts after a boot alone', () => {
    const state = composeState(answers);
    const problems = clusterProblems(
      {
        ...state,
        quorate: false,
        members: state.members.map((one) => ({
          ...one,
          online: one.name === 'n1',
          pacemaker: { state: 'unclean' },
        })),
        quorumDisks: state.quorumDisks.map(({ home }) => ({ home, mountedOn: null, state: 'stopped' })),
      },
      'n1',
    );
    expect(problems.map(({ id, host = '' }) => `${id} ${host}`)).toEqual([
      'not-quorate ',
      'member-unclean n2',
      'member-unclean n3',
    ]);
  });

  it('reports a quorum disk that is not on its home host', () => {
    const pacemaker = parseCrmMon(fixture('crm-mon.xml'));
    pacemaker.quorumDisks = [{ home: 'n2', mountedOn: 'n3', state: 'mounted' }];
    const [problem] = clusterProblems(composeState({ ...answers, pacemaker }), 'n1');
    expect(problem).toMatchObject({ id: 'quorum-disk-not-home', severity: 'warning', host: 'n2' });
  });

  it('reports that fencing has failed, even while it is retried', () => {
    const reboot = { target: 'n2', action: 'reboot' };
    const failed = { ...reboot, outcome: 'failed' as const, at: 2000 };
    const problems = (...fenceHistory: Answers['fenceHistory']) =>
      ids(composeState({ ...answers, fenceHistory }));
    expect(problems({ ...reboot, outcome: 'pending' }, failed)).toEqual(['fencing-failed']);
    expect(problems({ ...reboot, outcome: 'success', at: 3000 }, failed)).toEqual([]);
    expect(problems({ ...reboot, outcome: 'pending' })).toEqual([]);
  });

  it('has an admin confirm that a host is off where that is checked and noted, and only if it is gone', () => {
    const fenceHistory = [{ target: 'n2', action: 'reboot', outcome: 'failed' as const, at: 2000 }];
    const cmap = parseCmap(
      fixture('cmap.txt').replace('members.2.status (str) = joined', 'members.2.status (str) = left'),
    );
    const remedy = (state: EngineState) =>
      clusterProblems(state, 'n1').find(({ id }) => id === 'fencing-failed')?.remedy;
    expect(remedy(composeState({ ...answers, cmap, fenceHistory }))).toContain('vmcl confirm-off n2');
    expect(remedy(composeState({ ...answers, fenceHistory }))).not.toContain('confirm');
  });

  it('reports the maintenance mode of Pacemaker, in which no host is fenced', () => {
    const text = fixture('crm-mon.xml').replace('maintenance-mode="false"', 'maintenance-mode="true"');
    const state = composeState({ ...answers, pacemaker: parseCrmMon(text) });
    expect(clusterProblems(state, 'n1')).toMatchObject([{ id: 'engine-in-maintenance', severity: 'error' }]);
  });

  it('reports the line of an error in corosync.conf', () => {
    const trouble = [{ part: 'corosync.conf' as const, message: 'Line 3: nonsense.' }];
    expect(clusterProblems(composeState({ ...answers, trouble }), 'n1')).toMatchObject([
      { id: 'corosync-conf-unparsable', host: 'n1', cause: 'Line 3: nonsense.' },
    ]);
  });

  it('reports no problems if there is no cluster', () => {
    expect(clusterProblems(noEngine, 'n1')).toEqual([]);
  });
});

it('the new name of a property wins, but only in a Pacemaker that knows it', () => {
  const configuration = parseConfiguration(`<configuration><crm_config><cluster_property_set id="a">
    <nvpair name="fencing-watchdog-timeout" value="3s"/><nvpair name="stonith-watchdog-timeout" value="10s"/>
    </cluster_property_set></crm_config></configuration>`);
  const pacemaker = parseCrmMon(fixture('crm-mon.xml').replaceAll(' stonith-', ' fencing-'));
  expect(pacemaker).toEqual({ ...answers.pacemaker, hasNewNames: true });
  expect(composeState({ ...answers, configuration }).timing?.stonithWatchdogTimeoutS).toBe(10);
  expect(composeState({ ...answers, configuration, pacemaker }).timing?.stonithWatchdogTimeoutS).toBe(3);
});
