import { beforeEach, describe, expect, it } from 'vitest';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../util/units.ts';
import { ownFailovers } from './owner.ts';

const never = new AbortController().signal;
const hour = 3_600_000;
let rig: FailoverRig;

beforeEach(async () => {
  rig = await FailoverRig.start(3, 2);
});

describe('if the clock is set back by two hours, which a host with a wrong clock does soon after its boot', () => {
  it('a VM that failed to start is tried again as soon as otherwise', async () => {
    const a = await rig.vm('a', 'n1');
    for (const host of ['n2', 'n3']) rig.breakStart(host, a, 'fails');
    await rig.kill('n1');
    void ownFailovers(await rig.world('n2'), never);
    await rig.pass(10_000);
    rig.adjustClock(-2 * hour);
    for (const host of ['n2', 'n3']) rig.host(host).startFaults.clear();
    await rig.pass(60_000);
    expect(rig.whereIs(a)).toHaveLength(1);
  });

  it('a VM whose start went unanswered is looked for as soon as otherwise', async () => {
    const a = await rig.vm('a', 'n1');
    rig.host('n2').memory = 1;
    await rig.kill('n1');
    void ownFailovers(await rig.world('n2'), never);
    await rig.until(() => rig.whereIs(a).includes('n3'));
    rig.setSilent('n3', true);
    await rig.pass(5000);
    rig.adjustClock(-2 * hour);
    rig.setSilent('n3', false);
    await rig.pass(60_000);
    expect([...rig.records.values()].at(-1)?.vms).toMatchObject([{ outcome: 'running', handedOver: true }]);
  });

  it('the next tier starts as soon as otherwise, and so does the failover of another host', async () => {
    const [a, b] = [await rig.vm('a', 'n1'), await rig.vm('b', 'n1')];
    const c = await rig.vm('c', 'n3', { memory: GiB });
    const readiness = { kind: 'delay', seconds: 20 } as const;
    rig.policy = {
      ...rig.policy,
      tiers: [
        { name: 'First', vms: [a], readiness },
        { name: 'Second', vms: [b], readiness },
      ],
    };
    await rig.kill('n1');
    void ownFailovers(await rig.world('n2'), never);
    await rig.pass(10_000);
    rig.adjustClock(-2 * hour);
    await rig.kill('n3');
    await rig.pass(60_000);
    expect([a, b, c].map((uuid) => rig.whereIs(uuid))).toEqual([['n2'], ['n2'], ['n2']]);
  });

  it('the admins are told as soon as otherwise that VMs are waiting', async () => {
    await rig.vm('a', 'n1');
    await rig.moveDisk('n1', 'n2');
    rig.host('n1').fencing = 'fails';
    await rig.kill('n1');
    const told: string[] = [];
    const world = {
      ...(await rig.world('n2')),
      notify: ({ kind }: { kind: string }) => void told.push(kind),
    };
    void ownFailovers(world, never);
    await rig.pass(5000);
    rig.adjustClock(-2 * hour);
    await rig.pass(60_000);
    expect(told).toEqual(['failover-waits']);
  });
});
