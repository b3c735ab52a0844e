import { describe, expect, it } from 'vitest';
import { fillDisk, setDiskFault } from '../../../../embedded/breakage.ts';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../../util/units.ts';
import { ownFailovers } from '../owner.ts';
import { ids, never, record, vmOf } from './testing/steps.ts';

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
