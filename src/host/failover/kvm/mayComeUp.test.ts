import { beforeEach, describe, expect, it } from 'vitest';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../util/units.ts';
import { newRoundState, type RoundState } from './model/roundState.ts';
import type { RoundVm } from './model/roundVm.ts';
import { ownFailovers } from './owner.ts';
import { apply } from './plan/apply.ts';
import { refreshMembers } from './plan/planning.ts';
import { tryAgain } from './round/tryAgain.ts';

const never = new AbortController().signal;
const times = { begunAt: 0, mountedAt: 0 };

const vmCalled = (uuid: string): RoundVm => ({
  ...{ uuid, name: uuid, homes: ['n1'], tier: 0, phase: 'to-plan' },
  figures: { uuid, name: uuid, memory: 1, vcpus: 1 },
  ...{ definition: Buffer.from(uuid), attempts: [], excluded: [], reasons: [], handed: new Set() },
});

describe('a VM whose start may still succeed on a silent host', () => {
  it('is not started elsewhere while the hypervisor there does not answer', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    rig.breakStart('n2', a, 'fails');
    rig.breakStart('n3', a, 'hangs-undying');
    rig.policy = { ...rig.policy, failover: { ...rig.policy.failover, startTimeoutS: 10 } };
    await rig.kill('n1');
    void ownFailovers(await rig.world('n2'), never);
    await rig.until(() => rig.whereIs(a).includes('n3'));
    rig.host('n3').hypervisorAnswers = false;
    rig.host('n2').startFaults.clear();
    await rig.pass(600_000);
    expect(rig.whereIs(a)).toEqual(['n3']);
  });

  it('is not started elsewhere, even if no host had room for it at first', async () => {
    const rig = await FailoverRig.start(4, 1);
    const a = await rig.vm('a', 'n1', { memory: 20 * GiB });
    rig.host('n2').memory = 8 * GiB;
    for (const host of ['n3', 'n4']) rig.setSilent(host, true);
    rig.policy = { ...rig.policy, failover: { ...rig.policy.failover, startTimeoutS: 10 } };
    await rig.kill('n1');
    void ownFailovers(await rig.world('n2'), never);
    await rig.pass(5000);
    rig.setSilent('n3', false);
    await rig.until(() => rig.whereIs(a).includes('n3'));
    rig.setSilent('n3', true);
    await rig.pass(2000);
    rig.setSilent('n4', false);
    rig.host('n2').hypervisorAnswers = false;
    await rig.pass(60_000);
    expect(rig.whereIs(a)).toEqual(['n3']);
    expect(rig.violations).toEqual([]);
  });
});

describe('a failover that has ended, but left VMs down that may be running on another host', () => {
  let rig: FailoverRig;
  /** Hosts whose fate was looked up. */
  let asked: string[];
  let state: RoundState;
  beforeEach(async () => {
    rig = await FailoverRig.start(3, 2);
    const uuids = [await rig.vm('a', 'n1'), await rig.vm('b', 'n1')];
    await rig.kill('n1');
    const world = await rig.world('n2');
    asked = [];
    const of: typeof world.fates.of = (host, options) => {
      asked.push(host);
      return world.fates.of(host, options);
    };
    const { policy } = rig;
    const beginning = { kind: 'failover' as const, atHome: false, policy, owners: [], ...times };
    state = newRoundState({ ...world, fates: { of } }, beginning);
    for (const disk of await world.awayDisks()) state.notes.disks.set(disk.home, disk);
    state.losses.set('n1', { state: 'fenced' });
    await refreshMembers(state);
    const retry = { since: 0, at: Number.POSITIVE_INFINITY };
    state.vms = uuids.map((uuid) => ({ ...vmCalled(uuid), phase: 'down', mayComeUpOn: 'n3', retry }));
  });
  const phases = async (): Promise<string[]> => {
    await rig.clock.until(tryAgain(state));
    return state.vms.map(({ phase }) => phase);
  };

  it('tries them at once when that host is dead, and looks only once for all of them', async () => {
    rig.host('n3').fencing = 'fails';
    await rig.kill('n3');
    expect(await phases()).toEqual(['down', 'down']);
    expect(asked).toEqual(['n3']);
    await rig.program('n2').engine.confirmFenced('n3');
    expect(await phases()).toEqual(['to-plan', 'to-plan']);
  });

  it('tries them within a minute when that host answers again', async () => {
    rig.setSilent('n3', true);
    state.mute.add('n3');
    expect(await phases()).toEqual(['down', 'down']);
    rig.setSilent('n3', false);
    await rig.pass(60_000);
    expect(await phases()).toEqual(['to-check', 'to-check']);
    expect(state.mute.size).toBe(0);
  });
});

describe('what a survey shows', () => {
  let state: RoundState;
  let vm: RoundVm;
  beforeEach(async () => {
    const rig = await FailoverRig.start(3);
    const policy = rig.policy;
    const world = await rig.world('n2');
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
