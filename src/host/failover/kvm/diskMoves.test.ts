import { expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../util/units.ts';
import { ownFailovers } from './owner.ts';

let rig: FailoverRig;
let a: string;

/** n1 and n4 fail together. A VM of n4 finds no room, so the failover on n2 continues while n4 is down. */
async function failTogether(): Promise<void> {
  rig = await FailoverRig.start(4, 1);
  a = await rig.vm('a', 'n1');
  rig.host('n4').memory = 128 * GiB;
  await rig.vm('big', 'n4', { memory: 65 * GiB });
  rig.host('n2').memory = GiB;
  rig.timing.vmStartMs = 5000;
  await rig.kill('n1', 'n4');
}

it('starts no VM whose quorum disk moved to another host just before', async () => {
  await failTogether();
  rig.onAppend = ({ what }) => what === 'starting' && rig.pullDisk('n1', 'n3');
  void ownFailovers(await rig.world('n2'), new AbortController().signal);
  await rig.pass(60_000);
  expect(rig.mountedOn('n1')).toBe('n3');
  expect(rig.whereIs(a)).toEqual([]);
});

it('leaves a VM alone whose quorum disk moved to another host during its start', async () => {
  await failTogether();
  void ownFailovers(await rig.world('n2'), new AbortController().signal);
  await rig.until(() => rig.whereIs(a).includes('n3'));
  await rig.boot('n1');
  await rig.pass(60_000);
  expect(rig.whereIs(a)).toEqual(['n3']);
  expect(rig.shown.map(({ id }) => id)).toEqual(['vms-stay-down']);
  // It moves home, where its owner shuts it down.
  await rig.program('n3').hypervisor.destroy(a);
  await rig.pass(600_000);
  expect(rig.whereIs(a)).toEqual([]);
});

it('adds a host that came back, and fails again before the failover has ended', async () => {
  rig = await FailoverRig.start(4, 1);
  a = await rig.vm('a', 'n1', { off: true });
  await rig.vm('b', 'n4');
  rig.timing.vmStartMs = 30_000;
  await rig.kill('n1', 'n4');
  const work = ownFailovers(await rig.world('n2'), new AbortController().signal);
  await rig.pass(5000);
  await rig.boot('n1');
  rig.timing.vmStartMs = 1000;
  await rig.vm('a', 'n1');
  await rig.pass(5000);
  await rig.kill('n1');
  await rig.clock.until(work);
  expect(rig.whereIs(a)).toHaveLength(1);
  const [record, ...others] = rig.records.values();
  expect(others).toEqual([]);
  expect(record?.vms.map(({ name, outcome }) => `${name} ${outcome}`).sort()).toEqual([
    'a running',
    'b running',
  ]);
});

it('writes another record for the other host if the first of two failed hosts comes back', async () => {
  rig = await FailoverRig.start(4, 1);
  await rig.vm('a', 'n1');
  const b = await rig.vm('b', 'n4');
  rig.timing.vmStartMs = 10_000;
  await rig.kill('n1', 'n4');
  const work = ownFailovers(await rig.world('n2'), new AbortController().signal);
  await rig.pass(5000);
  await rig.boot('n1');
  await rig.clock.until(work);
  expect(rig.whereIs(b)).toHaveLength(1);
  // n1 continues the record that its own disk names.
  const ofHome = (await rig.disk('n1').journal()).lines[0]?.id;
  expect([...rig.records.values()].filter(({ times }) => times.ended !== undefined)).toMatchObject([
    { id: expect.not.stringMatching(ofHome ?? ''), failed: ['n4'], vms: [{ name: 'b', outcome: 'running' }] },
  ]);
});

it('still tries its VMs again while the quorum disk of another failed host cannot be read', async () => {
  rig = await FailoverRig.start(4, 1);
  a = await rig.vm('a', 'n1', { memory: 20 * GiB });
  await rig.vm('b', 'n4');
  for (const host of ['n2', 'n3', 'n4']) rig.host(host).memory = 8 * GiB;
  await rig.kill('n1');
  const world = await rig.world('n2');
  const failSlowly = async (): Promise<never> => {
    await rig.clock.sleep(5000);
    throw new MinimeError({ kind: 'storage', message: 'Input/output error' });
  };
  const awayDisks: typeof world.awayDisks = async () => {
    const disks = await world.awayDisks();
    for (const disk of disks) if (disk.home === 'n4') disk.definitions = failSlowly;
    return disks;
  };
  void ownFailovers({ ...world, awayDisks }, new AbortController().signal);
  await rig.pass(60_000);
  await rig.kill('n4');
  await rig.pass(10_000);
  rig.host('n3').memory = 64 * GiB;
  await rig.pass(300_000);
  expect(rig.whereIs(a)).toEqual(['n3']);
});
