import { describe, expect, it } from 'vitest';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { ownFailovers } from '../owner.ts';

/** Has n1 fail. Resolves with what the journal says about its VMs after a minute, with the seconds. */
async function failOver(rig: FailoverRig): Promise<string[]> {
  await rig.kill('n1');
  const begun = rig.clock.now();
  const end = new AbortController();
  const work = ownFailovers(await rig.world('n2'), end.signal);
  await rig.pass(60_000);
  end.abort();
  await rig.clock.until(work);
  expect(rig.violations).toEqual([]);
  return (await rig.disk('n1').journal()).lines.flatMap(({ event, at }) => {
    if (event.what !== 'started' && event.what !== 'handed') return [];
    return [`${event.what} ${rig.nameOf(event.uuid)} ${Math.floor((at - begun) / 1000)}`];
  });
}

describe('VMs of a failed host are handed over to the hosts that run them', () => {
  it('once no other VM is starting', async () => {
    const rig = await FailoverRig.start(2);
    for (const name of ['a', 'b', 'c']) await rig.vm(name, 'n1');
    rig.timing.vmStartMs = 4000;
    expect(await failOver(rig)).toEqual([
      ...['started a 4', 'started b 4', 'started c 8'],
      ...['handed a 8', 'handed b 8', 'handed c 8'],
    ]);
  });

  it('after a while if the start of another one hangs', async () => {
    const rig = await FailoverRig.start(2);
    await rig.vm('a', 'n1');
    rig.breakStart('n2', await rig.vm('b', 'n1'), 'hangs');
    expect((await failOver(rig)).slice(0, 2)).toEqual(['started a 1', 'handed a 21']);
  });
});
