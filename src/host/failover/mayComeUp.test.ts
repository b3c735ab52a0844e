import { beforeEach, describe, expect, it } from 'vitest';
import type { HostSurvey } from '../../contract/host-api/survey.ts';
import type { BoardVm } from './model/board.ts';
import { newRoundState, type RoundState } from './model/roundState.ts';
import { ownFailovers } from './owner.ts';
import { apply } from './plan/apply.ts';
import { refreshMembers } from './plan/planning.ts';
import { tryAgain } from './round/tryAgain.ts';
import { FakeCluster, GB } from './testing/fakeCluster.ts';

const never = new AbortController().signal;
const times = { begunAt: 0, mountedAt: 0 };

const vmCalled = (uuid: string): BoardVm => ({
  ...{ uuid, name: uuid, homes: ['n1'], tier: 0, phase: 'to-plan' },
  figures: { uuid, name: uuid, memory: 1, vcpus: 1 },
  ...{ definition: Buffer.from(uuid), attempts: [], excluded: [], reasons: [], handed: new Set() },
});

describe('a VM whose start may still succeed on a silent host', () => {
  it('is not started elsewhere while the hypervisor there does not answer', async () => {
    const cluster = new FakeCluster('n1', 'n2', 'n3');
    const a = cluster.vm('a', 'n1');
    cluster.host('n2').starts.set(a, 'fails');
    cluster.host('n3').starts.set(a, 'hangs-for-good');
    cluster.policy = { ...cluster.policy, failover: { ...cluster.policy.failover, startTimeoutS: 10 } };
    cluster.kill('n1');
    void ownFailovers(cluster.world('n2'), never);
    const pass = (ms: number): Promise<void> => cluster.clock.until(cluster.clock.sleep(ms));
    while (!cluster.host('n3').running.has(a)) await pass(100);
    cluster.host('n3').hypervisorAnswers = false;
    cluster.host('n2').starts.clear();
    await pass(600_000);
    expect(cluster.whereIs(a)).toEqual(['n3']);
  });

  it('is not started elsewhere, even if no host had room for it at first', async () => {
    const cluster = new FakeCluster('n1', 'n2', 'n3', 'n4');
    const a = cluster.vm('a', 'n1', { memory: 20 * GB });
    cluster.host('n2').memory = 8 * GB;
    for (const host of ['n3', 'n4']) cluster.host(host).silent = true;
    cluster.policy = { ...cluster.policy, failover: { ...cluster.policy.failover, startTimeoutS: 10 } };
    cluster.kill('n1');
    void ownFailovers(cluster.world('n2'), never);
    const pass = (ms: number): Promise<void> => cluster.clock.until(cluster.clock.sleep(ms));
    await pass(5000);
    cluster.host('n3').silent = false;
    while (!cluster.host('n3').running.has(a)) await pass(100);
    cluster.host('n3').silent = true;
    await pass(2000);
    cluster.host('n4').silent = false;
    cluster.host('n2').silent = true;
    await pass(60_000);
    expect(cluster.whereIs(a)).toEqual(['n3']);
    expect(cluster.violations).toEqual([]);
  });
});

describe('a failover that has ended, but left VMs down that may be running on another host', () => {
  let cluster: FakeCluster;
  /** Hosts whose fate was looked up. */
  let asked: string[];
  let state: RoundState;
  beforeEach(async () => {
    cluster = new FakeCluster('n1', 'n2', 'n3');
    const uuids = [cluster.vm('a', 'n1'), cluster.vm('b', 'n1')];
    cluster.kill('n1');
    const world = cluster.world('n2');
    asked = [];
    const of: typeof world.fates.of = (host, options) => {
      asked.push(host);
      return world.fates.of(host, options);
    };
    const { policy } = cluster;
    const beginning = { kind: 'failover' as const, atHome: false, policy, owners: [], ...times };
    state = newRoundState({ ...world, fates: { of } }, beginning);
    for (const disk of await world.awayDisks()) state.notes.disks.set(disk.home, disk);
    state.losses.set('n1', { state: 'fenced' });
    await refreshMembers(state);
    const retry = { since: 0, at: Number.POSITIVE_INFINITY };
    state.vms = uuids.map((uuid) => ({ ...vmCalled(uuid), phase: 'down', mayComeUpOn: 'n3', retry }));
  });
  const phases = async (): Promise<string[]> => {
    await cluster.clock.until(tryAgain(state));
    return state.vms.map(({ phase }) => phase);
  };

  it('tries them at once when that host is dead, and looks only once for all of them', async () => {
    cluster.kill('n3', 'unfenced');
    expect(await phases()).toEqual(['down', 'down']);
    expect(asked).toEqual(['n3']);
    cluster.losses.set('n3', { state: 'fenced' });
    expect(await phases()).toEqual(['to-plan', 'to-plan']);
  });

  it('tries them within a minute when that host answers again', async () => {
    cluster.host('n3').silent = true;
    state.mute.add('n3');
    expect(await phases()).toEqual(['down', 'down']);
    cluster.host('n3').silent = false;
    await cluster.clock.until(cluster.clock.sleep(60_000));
    expect(await phases()).toEqual(['to-check', 'to-check']);
    expect(state.mute.size).toBe(0);
  });
});

describe('what a survey shows', () => {
  let state: RoundState;
  let vm: BoardVm;
  beforeEach(() => {
    const cluster = new FakeCluster('n1', 'n2', 'n3');
    const policy = cluster.policy;
    const world = cluster.world('n2');
    state = newRoundState(world, { kind: 'failover', atHome: false, policy, owners: [], ...times });
    vm = vmCalled('a');
  });
  const shown = (host: string, running: Partial<HostSurvey['running'][number]>[] = []) => ({
    at: 0,
    surveys: [{ host, running } as HostSurvey],
    silent: [],
    indirect: [],
    ahead: new Map(),
  });

  it('never makes a VM due that may come up on a host, unless that host is off', async () => {
    vm.mayComeUpOn = 'n3';
    await apply(state, vm, shown('n2'), new Set());
    expect(vm).toMatchObject({ phase: 'down', mayComeUpOn: 'n3', retry: {} });
    await apply(state, vm, shown('n2'), new Set(['n3']));
    expect(vm.phase).toBe('to-plan');
    expect(vm.mayComeUpOn).toBeUndefined();
  });

  it.each(['to-plan', 'planned'] as const)(
    'keeps a VM down that is %s and hangs in an earlier start',
    async (phase) => {
      Object.assign(vm, { phase, host: 'n2' });
      vm.attempts.push({ host: 'n3', startedAt: 1, endedAt: 2, outcome: 'hung' });
      await apply(state, vm, shown('n3', [{ uuid: 'a', paused: true }]), new Set());
      expect(vm).toMatchObject({ phase: 'down', mayComeUpOn: 'n3', retry: {} });
    },
  );
});
