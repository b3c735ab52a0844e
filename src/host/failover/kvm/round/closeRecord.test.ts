import { expect, it } from 'vitest';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { ownFailovers } from '../owner.ts';
import { closeOrphans } from './closeRecord.ts';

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

  await closeOrphans(world, 'n1', 'another', []);
  expect(await world.storedRecord(ended.id)).toMatchObject({
    times: ended.times,
    findings: ended.findings,
    vms: [{ attempts: [{ host: 'n3', outcome: 'unknown' }] }],
  });
});
