import { describe, expect, it } from 'vitest';
import { bootOf } from '../../../../embedded/testing/consoleCall.ts';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../../util/units.ts';
import { clearFlag, setFlag } from '../../../cluster/run-files/flags.ts';
import { ownFailovers } from '../owner.ts';
import { never, record, run, vmOf } from './testing/steps.ts';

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
