import { describe, expect, it } from 'vitest';
import type { Announced, HostSurvey } from '../../../../contract/host-api/survey.ts';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { newRoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { apply } from './apply.ts';
import { check, type Owner } from './check.ts';

const web: RoundVm = {
  uuid: 'web',
  name: 'web',
  homes: ['n1'],
  figures: { uuid: 'web', name: 'web', memory: 1, vcpus: 1 },
  tier: 0,
  phase: 'to-plan',
  attempts: [],
  excluded: [],
  reasons: [],
  handed: new Set(),
};

const answerOf = (host: string, announced: Announced, running: HostSurvey['running'] = []): HostSurvey => ({
  ...{ host, at: 0, memoryTotal: 1, memoryFree: 1, cores: 1, cpuPercent: 0 },
  ...{ running, defined: [], announced },
});

const seenBy = (self: Owner, ...surveys: HostSurvey[]) =>
  check(web, { at: 0, surveys, silent: [], indirect: [], ahead: new Map() }, new Set(), 0, self);

describe('a VM that another owner asked a silent host to start', () => {
  const asker = { ...answerOf('n1', {}), inDoubt: [{ uuid: 'web', host: 'n3' }] };
  const self: Owner = { host: 'n2', job: 'failover' };

  it('is not started elsewhere', () => {
    expect(seenBy(self, asker)).toMatchObject({ kind: 'uncertain', host: 'n3' });
  });

  it.each([
    ['is confirmed to run nothing', [], ['n4']],
    ['answers without it', [answerOf('n4', {})], []],
  ])('is not free although the host of its own earlier start %s', (_, answers, emptyHosts) => {
    const searched: RoundVm = { ...web, phase: 'to-check', host: 'n4', check: { since: 0, patientMs: 0 } };
    const verdictWith = (...surveys: HostSurvey[]) =>
      check(
        searched,
        { at: 0, surveys, silent: [], indirect: [], ahead: new Map() },
        new Set(emptyHosts),
        0,
        self,
      );
    expect(verdictWith(...answers)).toMatchObject({ kind: 'free' });
    expect(verdictWith(asker, ...answers)).toMatchObject({ kind: 'uncertain', host: 'n3' });
  });

  it('is free once that host answers, also if it still does not answer the other owner', () => {
    expect(seenBy(self, asker, answerOf('n3', {}))).toMatchObject({ kind: 'free' });
  });
});

describe('a VM that two owners have announced', () => {
  const answers = [answerOf('n1', { rejoin: ['web'] }), answerOf('n2', { failover: ['web'] })];

  it('is started by neither, and one of them checks again sooner', () => {
    const first = seenBy({ host: 'n1', job: 'rejoin' }, ...answers);
    const second = seenBy({ host: 'n2', job: 'failover' }, ...answers);
    expect(first).toMatchObject({ kind: 'announced', host: 'n2', next: 1000 });
    expect(second).toMatchObject({ kind: 'announced', host: 'n1', next: 5000 });
  });

  it('counts also if both owners are on the same host', () => {
    const answer = answerOf('n1', { rejoin: ['web'], failover: ['web'] });
    expect(seenBy({ host: 'n1', job: 'rejoin' }, answer)).toMatchObject({ kind: 'announced', next: 1000 });
    expect(seenBy({ host: 'n1', job: 'failover' }, answer)).toMatchObject({ kind: 'announced', next: 5000 });
  });

  it('is left alone once it runs', () => {
    const there = { uuid: 'web', name: 'web', memory: 1, vcpus: 1, starting: false };
    const answer = answerOf('n2', { failover: ['web'] }, [there]);
    expect(seenBy({ host: 'n1', job: 'rejoin' }, answer)).toMatchObject({ kind: 'runs', host: 'n2' });
  });

  it('may still come up on a silent host that was asked to start it before', async () => {
    const rig = await FailoverRig.start(4, 1);
    const { clock, policy } = rig;
    const state = newRoundState(await rig.world('n2'), {
      ...{ kind: 'failover', atHome: false, policy, owners: [], begunAt: 0, mountedAt: 0 },
    });
    const since = clock.elapsed() - policy.failover.startTimeoutS * 1000;
    const vm: RoundVm = {
      ...{ ...web, phase: 'to-check', host: 'n3', reasons: [] },
      check: { since, patientMs: 0 },
    };
    const surveys = [answerOf('n4', { failover: ['web'] })];
    const silent = [{ host: 'n3', unavailable: 'it does not answer' }];
    await apply(state, vm, { at: 0, surveys, silent, indirect: [], ahead: new Map() }, new Set());
    expect(vm).toMatchObject({ phase: 'down', mayComeUpOn: 'n3' });
  });
});

it('starts a VM that only this owner has announced', () => {
  const answer = answerOf('n1', { rejoin: ['web'] });
  expect(seenBy({ host: 'n1', job: 'rejoin' }, answer, answerOf('n2', { rejoin: [] })).kind).toBe('free');
});

describe('a VM that was migrating to a host whose libvirt does not answer', () => {
  const process = { uuid: 'web', name: 'web', memory: 0, vcpus: 1, starting: false };
  const blind = (...running) => ({ ...answerOf('n2', {}, running), defined: undefined });
  const vm = { ...web, phase: 'to-check', host: 'n2', hasRun: true, migratingTo: 'n2' };

  it.each([
    ['may be only half there', [blind(process)], 'uncertain'],
    ['runs if another host says so', [blind(process), answerOf('n3', {}, [process])], 'runs'],
    ['runs once libvirt says so', [answerOf('n2', {}, [process])], 'runs'],
    ['is free once its process has ended', [blind()], 'free'],
    ['is not free if that host falls silent', [], 'uncertain'],
  ])('%s', (_case, surveys, kind) => {
    expect(check(vm, { surveys, silent: [] }, new Set(), 0, { host: 'n1', job: 'failover' }).kind).toBe(kind);
  });
});
