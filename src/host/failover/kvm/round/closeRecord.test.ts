import { join } from 'node:path';
import { expect, it } from 'vitest';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { rm } from '../../../util/files.ts';
import { ownFailovers } from '../owner.ts';
import { closeOrphans, findRecord } from './closeRecord.ts';

it('closes a start after the end of a failover that no owner continues', async () => {
  const rig = await FailoverRig.start(3);
  await rig.vm('a', 'n1');
  await rig.kill('n1');
  const world = await rig.world('n2');
  await rig.clock.until(ownFailovers(world, new AbortController().signal));
  const [ended] = await world.records();
  if (ended === undefined) throw new Error('The failover left no record.');
  const attempts = [{ host: 'n3', startedAt: Math.floor(world.clock.now()) }];
  await world.saveRecord({ ...ended, vms: ended.vms.map((vm) => ({ ...vm, attempts })) });

  await closeOrphans(world, 'n1', ended.id, []);
  expect((await world.storedRecord(ended.id))?.vms[0]?.attempts).toEqual(attempts);

  await rig.clock.until(closeOrphans(world, 'n1', 'another', []));
  expect(await world.storedRecord(ended.id)).toMatchObject({
    times: ended.times,
    findings: ended.findings,
    vms: [{ attempts: [{ host: 'n3', outcome: 'unknown' }] }],
  });
});

/** n2 has ended the failover of n1. n3 was down meanwhile, and has only the record's first version. */
async function missedByN3() {
  const rig = await FailoverRig.start(4);
  await rig.vm('a', 'n1');
  await rig.kill('n1');
  const owner = await rig.world('n2');
  await rig.clock.until(ownFailovers(owner, new AbortController().signal));
  const [ended] = await owner.records();
  if (ended === undefined) throw new Error('The failover left no record.');
  const { ended: _, ...times } = ended.times;
  const vms = ended.vms.map((vm) => ({ ...vm, outcome: 'pending' as const, attempts: [] }));
  const { paths } = rig.program('n3');
  await rm(join(paths.history, `${ended.id}.json`));
  const world = await rig.world('n3');
  await world.saveRecord({ ...ended, times, vms, stamp: 1 });
  return { rig, world, ended };
}

it('continues from the newest record that a member has, not from its own older one', async () => {
  const { rig, world, ended } = await missedByN3();
  expect(await rig.clock.until(findRecord(world, ended.id))).toEqual(ended);
});

it('does not call a failover interrupted that has ended while this host was down', async () => {
  const { rig, world, ended } = await missedByN3();
  await rig.clock.until(closeOrphans(world, 'n1', undefined, ['n2', 'n3', 'n4']));
  expect(await world.records()).toEqual([ended]);
  expect(await (await rig.world('n2')).records()).toEqual([ended]);
});
