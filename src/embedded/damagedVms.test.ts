import { expect, it } from 'vitest';
import { beginMaintenance } from '../host/actions/migration/calls.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

it('that a VM has damaged data is known on every host to which it migrates or fails over', async () => {
  const site = await ThreeHosts.start();
  try {
    const damage = 'The disk vda is <damaged> & "wrong".';
    const known = async (on: string): Promise<string | undefined> => {
      const vms = await site.outcome(site.host(on).hypervisor.vms());
      return vms.find(({ name }) => name === 'web')?.spec.damage;
    };
    await site.outcome(site.host('n1').hypervisor.noteDamage(uuidOf('web'), damage));
    expect(await known('n1')).toBe(damage);
    await site.outcome(beginMaintenance(site.host('n1')));
    await site.movesEnd('n1');
    const first = site.runsOn('web') ?? '';
    expect([first, await known(first)]).toEqual([expect.stringMatching(/n[23]/), damage]);
    site.cluster.kill(first);
    await site.until(async () => (site.runsOn('web') ?? first) !== first);
    expect(await known(site.runsOn('web') ?? '')).toBe(damage);
  } finally {
    site.cluster.close();
  }
});
