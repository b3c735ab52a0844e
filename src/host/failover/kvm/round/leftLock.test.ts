import { expect, it } from 'vitest';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { ownFailovers } from '../owner.ts';
import { removeLeftLock } from './clusterLock.ts';

const sweep = (rig: FailoverRig, self: string): Promise<void> => {
  const host = rig.program(self);
  return rig.clock.until(removeLeftLock(host, host.engine, self));
};

/** n2 plans the failover of n1, and stands still before its first start. */
async function planningOnN2() {
  const rig = await FailoverRig.start(4, 1);
  await rig.vm('a', 'n1');
  await rig.kill('n1');
  const world = await rig.world('n2');
  const { promise: never } = Promise.withResolvers<void>();
  let hasPlanned = false;
  rig.onAppend = async ({ what }) => {
    if (what !== 'planned' || hasPlanned) return;
    hasPlanned = true;
    await never;
  };
  void ownFailovers(world, new AbortController().signal);
  await rig.until(() => hasPlanned);
  expect(rig.documents).toEqual(['failover-lock']);
  return { rig, killProcess: () => world.life.end() };
}

it('removes the lock of a process that was killed, so that the failover of another owner starts its VMs', async () => {
  const { rig, killProcess } = await planningOnN2();
  killProcess();
  const b = await rig.vm('b', 'n4');
  await rig.kill('n4');
  await rig.moveDisk('n4', 'n3');
  const failover = ownFailovers(await rig.world('n3'), new AbortController().signal);
  await rig.pass(120_000);
  expect(rig.whereIs(b)).toEqual([]);

  await sweep(rig, 'n2');
  await rig.until(() => rig.whereIs(b).length === 1);
  await rig.clock.until(failover);
  expect(rig.documents).toEqual([]);
});

it.each(['n2', 'n3'])('the agent of %s leaves the lock to a process of n2 that is planning', async (self) => {
  const { rig } = await planningOnN2();
  await sweep(rig, self);
  expect(rig.documents).toEqual(['failover-lock']);
});

it('leaves the lock while its host has no quorum, and removes it once the quorum is back', async () => {
  const { rig, killProcess } = await planningOnN2();
  killProcess();
  await rig.kill('n3', 'n4');
  await rig.pass(5000);
  await sweep(rig, 'n2');
  // A host without quorum has a CIB of its own, which `rig.documents` does not show.
  const onN2 = await rig.clock.until(rig.program('n2').engine.documents('failover-lock'));
  expect([...onN2.keys()]).toEqual(['failover-lock']);

  await rig.boot('n3');
  await sweep(rig, 'n2');
  expect(rig.documents).toEqual([]);
});
