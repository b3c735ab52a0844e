import { beforeEach, describe, expect, it } from 'vitest';
import type { VmInDoubt } from '../../../../contract/host-api/survey.ts';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import type { FailoverWorld } from '../model/deps.ts';
import { ownFailovers } from '../owner.ts';

let rig: FailoverRig;
/** The names of the VMs that the failover on n2 announces, each time. */
let announced: string[][];
let inDoubt: readonly VmInDoubt[];
beforeEach(async () => {
  rig = await FailoverRig.start(4, 1);
  announced = [];
});

async function failOver(signal: AbortSignal): Promise<void> {
  const announce: FailoverWorld['announce'] = async (_id, { vms, inDoubt: doubts }) => {
    inDoubt = doubts;
    announced.push(vms.map((uuid) => rig.nameOf(uuid)));
  };
  await ownFailovers({ ...(await rig.world('n2')), announce }, signal);
}

describe('a failover no longer announces VMs', () => {
  it('once it was stopped, even if it is still planning', async () => {
    await rig.vm('web', 'n1');
    await rig.kill('n1');
    rig.onAppend = ({ what }, when) =>
      what === 'surveyed' && when === 'before' ? rig.clock.sleep(60_000) : Promise.resolve();
    const stop = new AbortController();
    const work = failOver(stop.signal);
    await rig.pass(5000);
    expect(announced).toEqual([['web']]);
    stop.abort();
    await rig.clock.until(work);
    await rig.pass(120_000);
    expect(announced.at(-1)).toEqual([]);
  });

  it('that may be running on a silent host, and reports them as in doubt instead', async () => {
    const web = await rig.vm('web', 'n1');
    for (const name of ['n2', 'n4']) rig.host(name).memory = 1;
    await rig.kill('n1');
    void failOver(new AbortController().signal);
    await rig.until(() => rig.whereIs(web).includes('n3'));
    rig.setSilent('n3', true);
    await rig.pass(rig.timing.vmStartMs + rig.timing.connectTimeoutMs + 2000);
    expect([announced.at(-1), inDoubt]).toEqual([['web'], [{ uuid: web, host: 'n3' }]]);
    await rig.pass(20_000);
    expect([announced.at(-1), inDoubt]).toEqual([[], [{ uuid: web, host: 'n3' }]]);
  });

  it('whose quorum disk has moved to another host', async () => {
    const [slow, web] = [await rig.vm('slow', 'n4'), await rig.vm('web', 'n1')];
    const readiness = { kind: 'started' } as const;
    const tiers = [
      { name: 'First', vms: [slow], readiness },
      { name: 'Second', vms: [web], readiness },
    ];
    rig.policy = { ...rig.policy, tiers };
    rig.timing.vmStartMs = 30_000;
    await rig.kill('n1', 'n4');
    void failOver(new AbortController().signal);
    await rig.until(() => rig.whereIs(slow).length > 0);
    expect(announced.at(-1)).toEqual(['slow', 'web']);
    await rig.boot('n1');
    await rig.pass(5000);
    expect(announced.at(-1)).toEqual(['slow']);
  });
});
