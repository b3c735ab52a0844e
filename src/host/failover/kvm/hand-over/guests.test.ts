import { beforeEach, describe, expect, it } from 'vitest';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../../util/units.ts';
import { writeGuest } from '../../../cluster/quorum-disk/guests.ts';
import { changeMoved } from '../../../cluster/quorum-disk/movedVms.ts';
import { ownFailovers } from '../owner.ts';

let rig: FailoverRig;
/** Belongs to n1 and runs on n2. */
let web: string;

const setHome = (home: string): Promise<void> =>
  writeGuest(rig.diskKey('n2'), { uuid: web, home, at: rig.clock.now() });

beforeEach(async () => {
  rig = await FailoverRig.start(4, 1);
  web = await rig.vm('web', 'n2');
  await setHome('n1');
  await changeMoved(rig.diskKey('n1'), () => [{ uuid: web, name: 'web', to: 'n2', at: 1, state: 'cleared' }]);
});

/** Has n2 fail, and its VMs start on the host with the most memory. */
async function failOver(owner: string, to: string): Promise<void> {
  for (const host of rig.cluster.hosts.values()) if (host.name !== to) host.memory = 1;
  await rig.kill('n2');
  await rig.moveDisk('n2', owner);
  await rig.clock.until(ownFailovers(await rig.world(owner), new AbortController().signal));
  expect(rig.whereIs(web)).toEqual([to]);
  expect(rig.violations).toEqual([]);
}
const listOf = async (home: string) =>
  (await rig.disk(home).moved()).map((vm) => `${vm.to}${vm.home === undefined ? '' : `, of ${vm.home}`}`);

describe('a guest of another home that fails over', () => {
  it('still belongs only to its home, which notes its new host', async () => {
    await failOver('n4', 'n3');
    expect(await listOf('n1')).toEqual(['n3']);
    expect(await listOf('n2')).toEqual(['n3, of n1']);
    expect([...(await rig.disk('n3').guests())]).toEqual([[web, 'n1']]);
    expect([...rig.records.values()][0]?.vms).toMatchObject([{ name: 'web', home: 'n1' }]);
  });

  it('does so too if its home is down and nobody has its quorum disk', async () => {
    await rig.kill('n1');
    rig.pullDisk('n1');
    await failOver('n4', 'n3');
    expect(await listOf('n1')).toEqual(['n2']);
    expect(await listOf('n2')).toEqual(['n3, of n1']);
    expect([...(await rig.disk('n3').guests())]).toEqual([[web, 'n1']]);
  });

  it('is home if it starts there', async () => {
    await failOver('n4', 'n1');
    expect(await listOf('n2')).toEqual(['n1, of n1']);
    expect([...(await rig.disk('n1').guests())]).toEqual([]);
  });

  it('belongs to the failed host if its home was removed from the cluster', async () => {
    await setHome('removed');
    await failOver('n4', 'n3');
    expect(await listOf('n2')).toEqual(['n3']);
    expect([...(await rig.disk('n3').guests())]).toEqual([[web, 'n2']]);
  });

  it('belongs to its home if both failed before the handover to its second host was finished', async () => {
    await setHome('n2');
    await changeMoved(rig.diskKey('n1'), () => []);
    await rig.vm('web', 'n1', { off: true });
    // n2 saves its definition later than n1.
    await rig.program('n2').hypervisor.destroy(web);
    await rig.vm('web', 'n2', { memory: 2 * GiB });
    await rig.kill('n1');
    await rig.moveDisk('n1', 'n4');
    await failOver('n4', 'n3');
    expect(await listOf('n1')).toEqual(['n3']);
    expect(await listOf('n2')).toEqual(['n3, of n1']);
  });
});
