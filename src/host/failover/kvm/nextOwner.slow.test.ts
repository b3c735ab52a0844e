import { beforeEach, describe, expect, it } from 'vitest';
import { fillDisk, partition } from '../../../embedded/breakage.ts';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../util/units.ts';
import { writeRunRecord } from '../../cluster/quorum-disk/runRecord.ts';
import { ownFailovers } from './owner.ts';

const never = new AbortController().signal;
let rig: FailoverRig;

/** Runs the failover on n2 for this time, then stops it as an update of the host program would. */
async function ownFor(ms: number, meanwhile: () => Promise<void> = () => Promise.resolve()): Promise<void> {
  const stop = new AbortController();
  const work = ownFailovers(await rig.world('n2'), stop.signal);
  await meanwhile();
  await rig.pass(ms);
  stop.abort();
  await rig.clock.until(work);
}

/** Until n3 starts the VM, and falls silent during that. */
const untilSilent = (uuid: string) => async (): Promise<void> => {
  await rig.until(() => rig.whereIs(uuid).includes('n3'));
  rig.setSilent('n3', true);
};

beforeEach(async () => {
  rig = await FailoverRig.start(5, 2);
  await rig.vm('other', 'n5');
  rig.host('n4').memory = 1;
  rig.host('n5').memory = 1;
});

describe('after a failover that left a VM down because it may come up on a silent host', () => {
  it('the next owner does not start it elsewhere either', async () => {
    const a = await rig.vm('a', 'n1');
    rig.breakStart('n2', a, 'fails');
    await rig.kill('n1');
    await ownFor(300_000, untilSilent(a));
    expect([...rig.records.values()].map(({ times }) => times.ended === undefined)).toEqual([false]);
    rig.host('n2').startFaults.clear();
    await ownFor(300_000);
    expect(rig.whereIs(a)).toEqual(['n3']);
    rig.setSilent('n3', false);
    await rig.clock.until(ownFailovers(await rig.world('n2'), never));
    expect(rig.whereIs(a)).toEqual(['n3']);
    expect(await rig.saved('n3')).toContain(a);
    expect(rig.violations).toEqual([]);
  });

  it('the next owner leaves VMs off that an admin has left off meanwhile', async () => {
    const [a, b] = [await rig.vm('a', 'n1'), await rig.vm('b', 'n1')];
    rig.breakStart('n2', a, 'fails');
    for (const host of ['n2', 'n3']) rig.breakStart(host, b, 'fails');
    await rig.kill('n1');
    await ownFor(300_000, untilSilent(a));
    const record = await rig.disk('n1').runRecord();
    if (record.state !== 'good') throw new Error('no run record');
    const vms = record.value.vms.filter(({ uuid }) => uuid !== b);
    await writeRunRecord(rig.diskKey('n1'), { ...record.value, vms });
    rig.host('n4').memory = 64 * GiB;
    await ownFor(300_000);
    expect(rig.whereIs(b)).toEqual([]);
  });
});

it('says what is wrong if a VM that was handed over cannot be removed from a full disk', async () => {
  const a = await rig.vm('a', 'n1');
  await rig.kill('n1');
  const world = await rig.world('n2');
  rig.onAppend = ({ what }, when) => what === 'handed' && when === 'after' && world.life.end();
  void ownFailovers(world, never);
  await rig.until(() => world.life.over);
  fillDisk(rig.cluster, 'n1');
  await ownFor(60_000);
  expect(await rig.saved('n1')).toContain(a);
  const found = [...rig.records.values()].flatMap(({ findings }) => findings.map(({ id }) => id));
  expect(found).toContain('definition-not-handed-over');
  expect(found).not.toContain('failover-disk-unreadable');
});

describe('a start that the previous owner requested', () => {
  /** db is in the first tier. It dies with the first owner, n2, while n4 is starting web. */
  const secondOwner = async (): Promise<{ web: string; work: Promise<void> }> => {
    const [db, web] = [await rig.vm('db', 'n1'), await rig.vm('web', 'n1')];
    rig.host('n4').memory = 64 * GiB;
    const { policy } = rig;
    const readiness = { kind: 'started' } as const;
    rig.policy = {
      ...policy,
      tiers: [
        { name: 'First', vms: [db], readiness },
        { name: 'Second', vms: [web], readiness },
      ],
      rules: { ...policy.rules, vms: { [db]: { allowedHosts: ['n2', 'n3'] } } },
    };
    rig.timing.vmStartMs = 30_000;
    rig.host('n3').memory = 1;
    rig.breakStart('n2', web, 'fails');
    await rig.kill('n1');
    void ownFailovers(await rig.world('n2'), never);
    await rig.until(() => rig.whereIs(web).includes('n4'));
    await rig.kill('n2');
    rig.host('n3').memory = 64 * GiB;
    const work = ownFailovers(await rig.world('n3'), never);
    await rig.until(() => rig.whereIs(db).includes('n3'));
    return { web, work };
  };

  it('is not made on another host if its host is lost and not fenced', async () => {
    const { web } = await secondOwner();
    rig.host('n4').fencing = 'fails';
    partition(rig.cluster, ['n4']);
    await rig.pass(600_000);
    expect(rig.whereIs(web)).toEqual(['n4']);
  });

  it('is not made on another host if a further host fails while its host is silent', async () => {
    const { web } = await secondOwner();
    rig.setSilent('n4', true);
    await rig.kill('n5');
    await rig.pass(600_000);
    expect(rig.whereIs(web)).toEqual(['n4']);
  });
});
