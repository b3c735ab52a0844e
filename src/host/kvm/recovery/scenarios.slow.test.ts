import { describe, expect, it } from 'vitest';
import { type DispatchCallParams } from '../../../contract/host-api/dispatchProtocol.ts';
import {
  changeDefinition,
  fillDisk,
  overwrite,
  setDiskFault,
  tamperedText,
} from '../../../embedded/breakage.ts';
import { bootOf } from '../../../embedded/testing/consoleCall.ts';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../util/units.ts';
import { type Peers } from '../../ports/peers.ts';
import { clearFlag, setFlag } from '../../run-files/flags.ts';
import { type FailoverWorld } from './model/deps.ts';
import { ownFailovers } from './owner.ts';

const never = new AbortController().signal;
/**
 * Runs until nothing is left to do, or for some time after the end, since VMs that stay down are retried for
 * ever.
 */
async function run(rig: FailoverRig, world?: FailoverWorld): Promise<void> {
  const stop = new AbortController();
  const work = ownFailovers(world ?? (await rig.world('n2')), stop.signal);
  const isOver = (): boolean => [...rig.records.values()].some(({ times }) => times.ended !== undefined);
  const ended = async (): Promise<void> => {
    while (!isOver()) await rig.clock.sleep(1000);
    await rig.clock.sleep(10_000);
  };
  await rig.clock.until(Promise.race([work, ended()]));
  stop.abort();
  await rig.clock.until(work);
}
/** The world of n2, whose requests to start a VM are changed on their way. */
async function changingStarts(
  rig: FailoverRig,
  change: () => Partial<DispatchCallParams<'vm.start'>>,
): Promise<FailoverWorld> {
  const world = await rig.world('n2');
  const call: Peers['call'] = (host, name, params, options) =>
    world.peers.call(host, name, name === 'vm.start' ? { ...params, ...change() } : params, options);
  return { ...world, peers: { call, warmUp: () => world.peers.warmUp() } };
}
const record = (rig: FailoverRig) => {
  const found = [...rig.records.values()].at(-1);
  if (found === undefined) throw new Error('no record was written');
  return found;
};
const vmOf = (rig: FailoverRig, name: string) => {
  const found = record(rig).vms.find((vm) => vm.name === name);
  if (found === undefined) throw new Error(`${name} is not in the record`);
  return found;
};
const ids = (rig: FailoverRig): string[] => record(rig).findings.map(({ id }) => id);

describe('a start that fails or hangs', () => {
  it('leaves the VM down, with the reason from every host, if it fails everywhere', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    for (const host of ['n2', 'n3']) rig.breakStart(host, a, 'fails');
    await rig.kill('n1');
    await run(rig);
    const { outcome, attempts, reasons } = vmOf(rig, 'a');
    expect([outcome, attempts.length]).toEqual(['stays-down', 2]);
    expect(reasons.join('\n')).toContain('n2: its start there failed (a does not start on n2');
    expect(reasons.join('\n')).toContain('n3: its start there failed (a does not start on n3');
  });

  it('delays no VM of its tier, and later tiers only until it times out', async () => {
    const rig = await FailoverRig.start(3);
    const [hung, quick, later] = await rig.vms(['hung', 'quick', 'later'], 'n1');
    for (const host of ['n2', 'n3']) rig.breakStart(host, hung ?? '', 'hangs');
    rig.policy = {
      ...rig.policy,
      tiers: [
        { name: 'First', vms: [hung ?? '', quick ?? ''], readiness: { kind: 'started' } },
        { name: 'Second', vms: [later ?? ''], readiness: { kind: 'started' } },
      ],
      failover: { ...rig.policy.failover, startTimeoutS: 60 },
    };
    await rig.kill('n1');
    await run(rig);
    const begun = record(rig).times.begun;
    expect(Number(vmOf(rig, 'quick').runningAt) - begun).toBeLessThan(3000);
    const waited = (vmOf(rig, 'later').runningAt ?? 0) - begun;
    expect(waited).toBeGreaterThan(59_000);
    expect(waited).toBeLessThan(65_000);
    expect(vmOf(rig, 'hung')).toMatchObject({ outcome: 'stays-down' });
  });

  it('is requested again if the host, by its own clock, received the request too late', async () => {
    const rig = await FailoverRig.start(2);
    const a = await rig.vm('a', 'n1');
    let requests = 0;
    await rig.kill('n1');
    await run(rig, await changingStarts(rig, () => (requests++ === 0 ? { until: 1 } : {})));
    expect(vmOf(rig, 'a').attempts.map(({ outcome }) => outcome)).toEqual(['failed', 'running']);
    expect(rig.whereIs(a)).toEqual(['n2']);
  });

  it('is not tried elsewhere unless it is confirmed to have stopped', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    for (const host of ['n2', 'n3']) rig.breakStart(host, a, 'hangs-undying');
    await rig.kill('n1');
    await run(rig);
    expect(vmOf(rig, 'a').attempts).toHaveLength(1);
    expect(vmOf(rig, 'a').outcome).toBe('stays-down');
    expect(vmOf(rig, 'a').reasons.join(' ')).toContain('may still succeed, so it is not tried elsewhere');
    expect(await rig.saved('n1')).toContain(a);
  });

  it.each([
    [4000, 6000],
    [1_000_000, 20_000],
  ])('waits for guest agents (ready after %i ms), within bounds', async (agentAfterMs, atMost) => {
    const rig = await FailoverRig.start(3);
    const [a, b] = [await rig.vm('a', 'n1', { agent: agentAfterMs / 1000 }), await rig.vm('b', 'n1')];
    rig.policy = {
      ...rig.policy,
      tiers: [
        { name: 'First', vms: [a], readiness: { kind: 'guest-agent', timeoutS: 18 } },
        { name: 'Second', vms: [b], readiness: { kind: 'started' } },
      ],
    };
    await rig.kill('n1');
    await run(rig);
    const waited = Number(vmOf(rig, 'b').runningAt) - Number(vmOf(rig, 'a').runningAt);
    expect(waited).toBeGreaterThanOrEqual(Math.min(agentAfterMs, 18_000));
    expect(waited).toBeLessThanOrEqual(atMost + 1000);
  });

  it('respects the limit of concurrent starts per host', async () => {
    const rig = await FailoverRig.start(2);
    for (const name of ['a', 'b', 'c', 'd', 'e']) await rig.vm(name, 'n1');
    await rig.kill('n1');
    await run(rig);
    const times = record(rig).vms.map(({ attempts }) => attempts[0]?.startedAt ?? 0);
    const first = Math.min(...times);
    expect(times.filter((time) => time - first < 1000)).toHaveLength(2);
  });
});

describe('what is not started', () => {
  it('is a VM that runs elsewhere; it is handed over', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.kill('n1');
    await rig.vm('a', 'n3');
    await run(rig);
    expect(vmOf(rig, 'a').attempts).toEqual([]);
    expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'running-elsewhere', host: 'n3', handedOver: true });
    expect([(await rig.saved('n1')).includes(a), (await rig.saved('n3')).includes(a)]).toEqual([false, true]);
  });

  it.each(['tampered', 'unreadable'] as const)(
    'is a VM whose definition is %s; others start',
    async (state) => {
      const rig = await FailoverRig.start(3);
      const [a, b] = [await rig.vm('a', 'n1'), await rig.vm('b', 'n1')];
      await changeDefinition(rig.cluster, 'a', state === 'tampered' ? tamperedText : () => '{');
      const stored = (await rig.disk('n1').definitions()).find(({ uuid }) => uuid === a);
      await rig.kill('n1');
      await run(rig);
      expect([rig.whereIs(a), rig.whereIs(b).length]).toEqual([[], 1]);
      expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'refused' });
      expect(vmOf(rig, 'a').reasons.join(' ')).toContain(
        stored?.state === state ? stored.cause : 'its cause',
      );
      expect(ids(rig)).toEqual([`definition-${state}`]);
    },
  );

  it('is a VM whose definition a host refuses', async () => {
    const rig = await FailoverRig.start(3);
    await rig.vm('a', 'n1');
    await rig.kill('n1');
    await run(rig, await changingStarts(rig, () => ({ definition: btoa('{}') })));
    expect(vmOf(rig, 'a').outcome).toBe('refused');
    expect(ids(rig)).toEqual(['definition-refused']);
  });

  it('is the VM with the lowest priority if there is not enough room', async () => {
    const rig = await FailoverRig.start(2);
    const [a, b] = [
      await rig.vm('a', 'n1', { memory: 10 * GiB }),
      await rig.vm('b', 'n1', { memory: 10 * GiB }),
    ];
    rig.host('n2').memory = 15 * GiB;
    const [tier] = rig.policy.tiers;
    if (tier === undefined) throw new Error('no tier');
    rig.policy = { ...rig.policy, tiers: [{ ...tier, vms: [b, a] }] };
    await rig.kill('n1');
    await run(rig);
    expect([rig.whereIs(a), rig.whereIs(b)]).toEqual([[], ['n2']]);
    expect(vmOf(rig, 'a').reasons.join('\n')).toContain('n2: 5 GiB too little memory');
    expect(await rig.saved('n1')).toContain(a);
  });

  it('is nothing at all if the run record is unusable: one VM too many is better than one lost', async () => {
    const rig = await FailoverRig.start(3);
    const off = await rig.vm('off', 'n1', { off: true });
    await overwrite(rig.cluster, `${rig.diskKey('n1').folder}/running.json`, '{}');
    await rig.kill('n1');
    await run(rig);
    expect(rig.whereIs(off)).toHaveLength(1);
    expect(ids(rig)).toEqual(['run-record-unusable']);
  });
});

describe('a home host', () => {
  it('that was not fenced delays its failover, with an error, until it is confirmed off', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.moveDisk('n1', 'n2');
    rig.host('n1').fencing = 'fails';
    await rig.kill('n1');
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.pass(120_000);
    expect(rig.whereIs(a)).toEqual([]);
    expect(rig.shown).toMatchObject([{ id: 'failover-waits-for-fencing', severity: 'error', host: 'n1' }]);
    await rig.program('n2').engine.confirmFenced('n1');
    await rig.clock.until(work);
    expect(rig.whereIs(a)).toHaveLength(1);
    expect(record(rig).fencing).toEqual({ n1: expect.stringContaining('confirmed by hand') });
    expect(rig.shown).toEqual([]);
  });

  it('that is up keeps its VMs until it dies', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.moveDisk('n1', 'n2');
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.pass(120_000);
    expect(rig.whereIs(a)).toEqual(['n1']);
    expect(rig.shown).toMatchObject([{ id: 'failover-home-alive' }]);
    await rig.kill('n1');
    await rig.clock.until(work);
    expect(rig.whereIs(a)).toHaveLength(1);
    expect(rig.violations).toEqual([]);
  });

  it('whose cluster engine has stopped may still run its VMs', async () => {
    const rig = await FailoverRig.start(3);
    await rig.vm('a', 'n1');
    await rig.clock.until(rig.cluster.stopEngine(bootOf(rig.cluster, 'n1')));
    await rig.kill('n1');
    const stop = new AbortController();
    const work = ownFailovers(await rig.world('n2'), stop.signal);
    await rig.pass(60_000);
    expect(rig.shown).toMatchObject([{ id: 'failover-waits-for-word', severity: 'error' }]);
    stop.abort();
    await rig.clock.until(work);
    expect(rig.records.size).toBe(0);
  });

  it('that comes back during the failover gets its disk: no new starts, and those in progress are journaled', async () => {
    const rig = await FailoverRig.start(2);
    const vms = await rig.vms(['a', 'b', 'c', 'd'], 'n1');
    rig.timing.vmStartMs = 4000;
    await rig.kill('n1');
    const stop = new AbortController();
    const work = ownFailovers(await rig.world('n2'), stop.signal);
    await rig.pass(2000);
    stop.abort();
    await rig.clock.until(work);
    expect(vms.map((uuid) => rig.whereIs(uuid).length)).toEqual([1, 1, 0, 0]);
    const events = (await rig.disk('n1').journal()).lines.map(({ event }) => event.what);
    expect(events.filter((what) => what === 'started')).toHaveLength(2);
    expect(events).not.toContain('ended');
    expect(rig.documents).toEqual([]);
    expect(record(rig).times.ended).toBeUndefined();
  });
});

describe('several failures', () => {
  it('in sequence: the second joins the failover, with the VMs that were handed over to it', async () => {
    const rig = await FailoverRig.start(3, 2);
    const vms = await rig.vms(['a', 'b', 'c', 'd', 'e', 'f'], 'n1');
    const own = await rig.vm('own', 'n3');
    rig.timing.vmStartMs = 3000;
    await rig.kill('n1');
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.pass(5000);
    expect(vms.some((uuid) => rig.whereIs(uuid).includes('n3'))).toBe(true);
    await rig.kill('n3');
    await rig.clock.until(work);
    for (const uuid of [...vms, own]) expect(rig.whereIs(uuid)).toEqual(['n2']);
    expect(rig.violations).toEqual([]);
    expect([...(await rig.saved('n1')), ...(await rig.saved('n3'))]).toEqual([]);
  });

  it('with two owners: the second waits for the first', async () => {
    const rig = await FailoverRig.start(4, 1);
    const vms = [await rig.vm('a', 'n1'), await rig.vm('b', 'n4')];
    await rig.kill('n1', 'n4');
    await rig.moveDisk('n4', 'n3');
    rig.timing.vmStartMs = 5000;
    await rig.clock.until(
      Promise.all(['n2', 'n3'].map(async (self) => ownFailovers(await rig.world(self), never))),
    );
    expect(vms.map((uuid) => rig.whereIs(uuid).length)).toEqual([1, 1]);
    const spans = [...rig.records.values()].map(({ vms: [vm] }) => [
      Number(vm?.attempts[0]?.startedAt),
      Number(vm?.runningAt),
    ]);
    const [first, second] = spans.sort(([a = 0], [b = 0]) => a - b);
    expect(second?.[0]).toBeGreaterThanOrEqual(Number(first?.[1]));
    expect(rig.documents).toEqual([]);
  });
});

describe('another host', () => {
  it('that is silent gets no VM and is reported', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    rig.setSilent('n3', true);
    await rig.kill('n1');
    await run(rig);
    expect(rig.whereIs(a)).toEqual(['n2']);
    expect(record(rig).findings).toMatchObject([{ id: 'failover-peer-silent', host: 'n3' }]);
    expect(vmOf(rig, 'a').reasons.join(' ')).toContain('n3: it does not answer');
  });

  it('that answers late still gets VMs for which no other host had room', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1', { memory: 20 * GiB });
    rig.host('n2').memory = 8 * GiB;
    rig.setSilent('n3', true);
    await rig.kill('n1');
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.pass(20_000);
    expect(rig.whereIs(a)).toEqual([]);
    rig.setSilent('n3', false);
    await rig.clock.until(work);
    expect(rig.whereIs(a)).toEqual(['n3']);
    expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'running', host: 'n3', handedOver: true });
  });

  it('that falls silent while it starts a VM keeps that VM', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    rig.breakStart('n2', a, 'fails');
    await rig.kill('n1');
    rig.timing.vmStartMs = 3000;
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.until(() => rig.whereIs(a).includes('n3'));
    rig.setSilent('n3', true);
    await rig.pass(600_000);
    expect(rig.violations).toEqual([]);
    expect(rig.whereIs(a)).toEqual(['n3']);
    expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'stays-down' });
    expect(vmOf(rig, 'a').reasons.join(' ')).toContain('So it is not started anywhere else until n3 answers');
    rig.setSilent('n3', false);
    await rig.clock.until(work);
    expect(rig.whereIs(a)).toEqual(['n3']);
    expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'running', host: 'n3' });
  });
});

describe('a quorum disk', () => {
  it('that is full does not keep VMs down; what could not be written is reported', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    fillDisk(rig.cluster, 'n1');
    await rig.kill('n1');
    const stop = new AbortController();
    const work = ownFailovers(await rig.world('n2'), stop.signal);
    await rig.pass(60_000);
    expect(rig.whereIs(a)).toHaveLength(1);
    expect(await rig.saved('n1')).toContain(a);
    expect(ids(rig)).toEqual(expect.arrayContaining(['journal-not-written', 'definition-not-handed-over']));
    setDiskFault(rig.cluster, 'n1', undefined);
    await rig.clock.until(work);
    expect(await rig.saved('n1')).not.toContain(a);
    expect(vmOf(rig, 'a').handedOver).toBe(true);
  });

  it('that can be written again is no longer reported, even if a VM stays down', async () => {
    const rig = await FailoverRig.start(2);
    const a = await rig.vm('a', 'n1', { memory: 20 * GiB });
    rig.host('n2').memory = 8 * GiB;
    fillDisk(rig.cluster, 'n1');
    await rig.kill('n1');
    void ownFailovers(await rig.world('n2'), never);
    const shownAfter = async (ms: number): Promise<string[]> => {
      await rig.pass(ms);
      return rig.shown.map(({ id }) => id);
    };
    expect(await shownAfter(10_000)).toEqual(['journal-not-written', 'vms-stay-down']);
    setDiskFault(rig.cluster, 'n1', undefined);
    rig.host('n2').memory = 128 * GiB;
    rig.breakStart('n2', a, 'fails');
    expect(await shownAfter(120_000)).toEqual(['vms-stay-down']);
  });

  it('that fails during the failover: everything already read is still started', async () => {
    const rig = await FailoverRig.start(2);
    const vms = await rig.vms(['a', 'b', 'c', 'd', 'e'], 'n1');
    await rig.kill('n1');
    const stop = new AbortController();
    const work = ownFailovers(await rig.world('n2'), stop.signal);
    await rig.pass(1500);
    setDiskFault(rig.cluster, 'n1', 'unreadable');
    // The engine has not noticed it by then.
    await rig.pass(12_000);
    expect(vms.map((uuid) => rig.whereIs(uuid))).toEqual(vms.map(() => ['n2']));
    expect(rig.shown.map(({ id }) => id)).toContain('definition-not-handed-over');
    stop.abort();
    await rig.clock.until(work);
  });

  it('that cannot be read is reported and tried again', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.kill('n1');
    setDiskFault(rig.cluster, 'n1', 'unreadable');
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.pass(10_000);
    expect(rig.shown.map(({ id }) => id)).toEqual(['failover-disk-unreadable']);
    setDiskFault(rig.cluster, 'n1', undefined);
    await rig.clock.until(work);
    expect(rig.whereIs(a)).toHaveLength(1);
  });

  it('of the new host that is missing: the definition stays on the old disk until the new one is there', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    for (const home of ['n2', 'n3']) rig.pullDisk(home);
    await rig.kill('n1');
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.pass(60_000);
    expect(record(rig).times.ended).toBeDefined();
    expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'running', handedOver: false });
    expect(await rig.saved('n1')).toContain(a);
    for (const home of ['n2', 'n3']) await rig.moveDisk(home, home);
    await rig.clock.until(work);
    expect(await rig.saved('n1')).not.toContain(a);
    expect(vmOf(rig, 'a').handedOver).toBe(true);
  });
});

describe('a site that powers on without one of its hosts', () => {
  it('starts the VMs of that host once the others have started theirs', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.kill('n1');
    await clearFlag(rig.program('n3'), 'rejoined');
    const work = ownFailovers(await rig.world('n2'), never);
    await rig.pass(20_000);
    expect(rig.whereIs(a)).toEqual([]);
    expect(rig.shown).toMatchObject([{ id: 'failover-waits-for-rejoin', host: 'n3' }]);
    await setFlag(rig.program('n3'), 'rejoined');
    await rig.clock.until(work);
    expect(rig.whereIs(a)).toHaveLength(1);
  });

  it('does not wait for ever', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.kill('n1');
    await clearFlag(rig.program('n3'), 'rejoined');
    await run(rig);
    expect(rig.whereIs(a)).toHaveLength(1);
  });
});
