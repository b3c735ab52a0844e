import { beforeEach, describe, expect, it } from 'vitest';
import { initialPolicy, type Policy } from '../contract/cluster/policy.ts';
import { beginMaintenance, endMaintenance } from '../host/actions/migration/calls.ts';
import { powerVms } from '../host/actions/vms/power.ts';
import { offerStart, startVmOn } from '../host/actions/vms/startOn.ts';
import { listRecords } from '../host/cluster/history/store.ts';
import { setPolicy } from '../host/cluster/policy/policy.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

const GiB = 2 ** 30;
const waiting = { signal: new AbortController().signal, onProgress: () => undefined };
let site: ThreeHosts;

beforeEach(async () => {
  site = await ThreeHosts.start();
});

const edit = (policy: Partial<Policy>) =>
  site.outcome(setPolicy(site.host('n2'), { ...initialPolicy, ...policy }, 'test'));
const thresholds = (minFreeMemory: number): Policy['thresholds'] => ({
  ...initialPolicy.thresholds,
  cluster: { minFreeMemory, maxCpuPercent: 90 },
});
/**
 * Kills n1, and waits until another host has its quorum disk and the failover has ended. Resolves with that
 * host.
 */
async function lose(): Promise<string> {
  site.cluster.kill('n1');
  await site.until(async () => (await records()).some(({ times }) => times.ended !== undefined));
  const { quorumDisks } = await site.outcome(site.host('n2').engine.state());
  return quorumDisks.find(({ home }) => home === 'n1')?.mountedOn ?? '';
}
async function shutDownDb(): Promise<string> {
  await site.outcome(site.host('n1').hypervisor.shutdown(uuidOf('db')));
  await site.clock.runUntil(site.clock.elapsed() + 150_000);
  return 'n1';
}
const records = () => site.outcome(listRecords(site.host('n2').paths));
const start = (holder: string, vm: string, to: string) =>
  site.outcome(startVmOn(site.host(holder), { uuid: uuidOf(vm), to, by: 'ann' }, waiting), 300_000);

it('starts a VM that fits on no host on the chosen one, as part of the failover', async () => {
  await edit({ thresholds: thresholds(500 * GiB) });
  const holder = await lose();
  expect([site.runsOn('web'), site.runsOn('db')]).toEqual([undefined, undefined]);
  const offer = await site.outcome(offerStart(site.host(holder), uuidOf('web')));
  expect(offer).toMatchObject({ name: 'web', home: 'n1', savedAt: expect.any(Number) });
  expect(offer.targets.map(({ host, obstacle }) => [host, obstacle])).toEqual([
    ['n2', undefined],
    ['n3', undefined],
  ]);
  expect(offer.targets[0]?.concern).toMatch(/minimum 500 GiB/);

  await start(holder, 'web', 'n3');
  expect([site.runsOn('web'), site.runsOn('db')]).toEqual(['n3', undefined]);
  await site.until(async () => {
    const [record] = await records();
    return record?.vms.find(({ name }) => name === 'web')?.handedOver === true;
  });
  const [record] = await records();
  expect(record?.vms.map(({ name, outcome }) => [name, outcome])).toEqual([
    ['db', 'stays-down'],
    ['web', 'running'],
  ]);
  expect(site.cluster.guests.doubleStarts).toEqual([]);
});

it.each([1000, 2200])(
  'reports a failure only if the VM stays down: its host is silent after %i ms',
  async (ms) => {
    await edit({ thresholds: thresholds(500 * GiB) });
    const holder = await lose();
    const web = startVmOn(site.host(holder), { uuid: uuidOf('web'), to: 'n3' }, waiting);
    web.catch(() => undefined);
    await site.clock.runUntil(site.clock.elapsed() + ms);
    site.cluster.host('n3').hypervisorAnswers = false;
    await site.clock.runUntil(site.clock.elapsed() + 2000);
    site.cluster.host('n3').hypervisorAnswers = true;
    const isDone = await site.outcome(web, 300_000).then(
      () => true,
      () => false,
    );
    await site.clock.runUntil(site.clock.elapsed() + 120_000);
    expect(site.runsOn('web')).toBe(isDone ? 'n3' : undefined);
  },
);

describe.each([
  ['a failed host', lose],
  ['a running host', shutDownDb],
])('a second request to start a VM of %s', (_case, prepare) => {
  it.each([500, 2200, 3000, 10_000])('succeeds with the first one, %i ms later', async (ms) => {
    await edit({ thresholds: thresholds(500 * GiB) });
    const holder = await prepare();
    const first = startVmOn(site.host(holder), { uuid: uuidOf('db'), to: 'n3' }, waiting);
    await site.clock.runUntil(site.clock.elapsed() + ms);
    await start(holder, 'db', 'n3');
    await site.outcome(first);
    expect(site.runsOn('db')).toBe('n3');
  });
});

it('starts a VM that a rule leaves down, after its failover has ended', async () => {
  await edit({ rules: { vms: { [uuidOf('db')]: { restart: 'leave-down' } }, groups: [] } });
  const holder = await lose();
  await site.clock.runUntil(site.clock.elapsed() + 300_000);
  expect(site.runsOn('db')).toBeUndefined();
  await start(holder, 'db', 'n2');
  expect(site.runsOn('db')).toBe('n2');
});

it('starts a VM that was off before its host failed, and the cluster keeps it running from then on', async () => {
  await shutDownDb();
  const holder = await lose();
  await start(holder, 'db', 'n3');
  expect(site.runsOn('db')).toBe('n3');
  await site.clock.runUntil(site.clock.elapsed() + 60_000);
  site.cluster.powerOn('n1');
  await site.clock.runUntil(site.clock.elapsed() + 60_000);
  site.cluster.kill('n3');
  await site.until(async () => site.runsOn('db') !== undefined && site.runsOn('db') !== 'n3');
});

it('starts a VM of a running host on another one, which owns it from then on', async () => {
  await start(await shutDownDb(), 'db', 'n3');
  expect(site.runsOn('db')).toBe('n3');
  expect(site.cluster.host('n1').domains.has(uuidOf('db'))).toBe(false);
  expect((await site.failover('n1')).movedAway).toMatchObject([{ name: 'db', to: 'n3' }]);
});

it('reports why the chosen host cannot start a VM, and refuses a VM that is running', async () => {
  await expect(start('n1', 'web', 'n3')).rejects.toThrow('web was not started, because it runs on n1.');
  await edit({ thresholds: thresholds(500 * GiB) });
  const holder = await lose();
  site.cluster.host('n3').hypervisorAnswers = false;
  const offer = await site.outcome(offerStart(site.host(holder), uuidOf('web')));
  expect(offer.targets.find(({ host }) => host === 'n3')?.obstacle).toBeDefined();
  await expect(start(holder, 'web', 'n3')).rejects.toMatchObject({
    info: { message: 'web was not started.', cause: expect.stringContaining('An admin chose n3') },
  });
});

it('starts a VM at its home again, where it then belongs and nowhere else', async () => {
  const n1 = site.host('n1');
  await site.outcome(beginMaintenance(n1));
  await site.movesEnd('n1');
  await site.outcome(endMaintenance(n1, { bringHome: false }));
  const away = site.runsOn('web') ?? '';
  const off = { uuids: [uuidOf('web')], action: 'shut-down' } as const;
  await site.outcome(powerVms(site.host(away), off, waiting.signal));
  await site.clock.runUntil(site.clock.elapsed() + 10_000);
  await start(away, 'web', 'n1');
  expect(site.runsOn('web')).toBe('n1');
  expect((await site.failover(away)).movedAway).toEqual([]);
  expect((await site.failover('n1')).movedAway?.map(({ name }) => name)).toEqual(['db']);
});
