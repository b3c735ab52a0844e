import { afterEach, beforeEach, expect, it } from 'vitest';
import { migrateVm } from '../host/actions/vms/migrate.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

let site: ThreeHosts;
const web = uuidOf('web');
const pass = (seconds: number) => site.clock.runUntil(site.clock.elapsed() + seconds * 1000);
const twiceOn = async (host: string) =>
  (await site.failover(host)).problems.filter(({ id }) => id === 'vm-runs-twice').map(({ title }) => title);

beforeEach(async () => {
  site = await ThreeHosts.start({ migrationStepMs: 20_000 });
  site.cluster.guests.locks.behaviour = 'none';
});
afterEach(() => site.cluster.close());

it.each([
  ['with', false],
  ['without', true],
])(
  'both hosts report a VM that runs twice within 30 s, %s heartbeats on the storage',
  async (_, isCutOff) => {
    if (isCutOff) for (const host of site.cluster.hosts.keys()) site.cluster.heartbeats.cutOff(host);
    const { hypervisor } = site.host('n3');
    const domain = site.cluster.host('n1').domains.get(web);
    if (domain === undefined) throw new Error('n1 does not have web');
    await site.outcome(hypervisor.define(web, domain.content));
    await site.outcome(hypervisor.start(web));
    await pass(30);
    for (const host of ['n1', 'n3']) expect(await twiceOn(host)).toEqual(['web runs on n1 and on n3.']);
    await site.outcome(hypervisor.destroy(web));
    await pass(30);
    expect(await twiceOn('n1')).toEqual([]);
  },
);

it('no host reports a VM that is being migrated', async () => {
  const waiting = { signal: new AbortController().signal, onProgress: () => undefined };
  const moved = migrateVm(site.host('n1'), { uuid: web, to: 'n3' }, waiting);
  await site.until(async () => {
    expect([...(await twiceOn('n1')), ...(await twiceOn('n3'))]).toEqual([]);
    return site.runsOn('web') === 'n3';
  });
  await site.outcome(moved);
});
