import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { initialPolicy } from '../contract/cluster/policy.ts';
import { exitCodes } from '../host/api/cli/exitCodes.ts';
import { answerCommand } from '../host/api/consoles/answerCommand.ts';
import { uuidOf } from './description.ts';
import { EmbeddedHypervisor } from './ports/embeddedHypervisor.ts';
import { ThreeHosts } from './testing/threeHosts.ts';
import { vmcl } from './testing/vmclAsJson.ts';

const done = { code: exitCodes.done, changed: true };
let site: ThreeHosts;

beforeEach(async () => {
  site = await ThreeHosts.start();
  const untouched = ['web', 'db', 'mail'].map((vm) => ({ uuid: uuidOf(vm), cpuTimeNs: 0, memoryUsed: 1 }));
  vi.spyOn(EmbeddedHypervisor.prototype, 'usage').mockResolvedValue(untouched);
});
afterEach(() => vi.restoreAllMocks());

/** Leaves `host` this much room, but only if the memory that its guests have not touched counts as free. */
async function leaveRoom(host: string, gib: number, more: object = {}): Promise<void> {
  const { free } = await site.host(host).machine.memory();
  const hosts = { [host]: { minFreeMemory: free - gib * 1024 ** 3 } };
  const thresholds = { cluster: { minFreeMemory: 0, maxCpuPercent: 100 }, hosts, ...more };
  expect(await vmcl(site, 'n1', 'policy set', { thresholds })).toMatchObject(done);
}

it('migrates no VM into memory that a guest has not touched yet, until the policy allows that', async () => {
  await leaveRoom('n2', 2);
  expect(await vmcl(site, 'n1', 'vm migrate web --to n2')).toMatchObject({ code: exitCodes.refused });
  await leaveRoom('n2', 2, { overcommitPercent: 50 });
  expect(await vmcl(site, 'n1', 'vm migrate web --to n2')).toMatchObject(done);
});

it('brings a VM back to a home that is overcommitted with it', async () => {
  await vmcl(site, 'n1', 'policy set', { rules: { vms: { db: { allowedHosts: ['n1'] } }, groups: [] } });
  await leaveRoom('n1', 0);
  await vmcl(site, 'n1', 'maintenance enter');
  expect(site.runsOn('web')).not.toBe('n1');
  expect(await vmcl(site, 'n1', 'maintenance leave')).toMatchObject(done);
  expect([site.runsOn('web'), site.runsOn('db')]).toEqual(['n1', 'n1']);
});

it('starts all VMs of an overcommitted host after a power cut', async () => {
  await leaveRoom('n1', -2);
  const hosts = ['n1', 'n2', 'n3'];
  for (const host of hosts) site.cluster.kill(host);
  await site.clock.runUntil(site.clock.elapsed() + 60_000);
  expect(site.runsOn('web')).toBeUndefined();
  for (const host of hosts) site.cluster.powerOn(host);
  await site.until(async () => site.runsOn('web') === 'n1' && site.runsOn('db') === 'n1');
});

it('warns before a host fails that its VMs would stay down, and names the setting', async () => {
  const warning = async (): Promise<object | undefined> => {
    const { problems } = (await vmcl(site, 'n1', 'status --problems')) as { problems: { id: string }[] };
    return problems.find(({ id }) => id === 'readiness-no-room');
  };
  await vmcl(site, 'n3', 'maintenance enter');
  await leaveRoom('n2', 4);
  expect(await warning()).toMatchObject({ remedy: expect.stringContaining('Overcommitment of memory') });
  await leaveRoom('n2', 4, { overcommitPercent: 50 });
  expect(await warning()).toBeUndefined();
});

it('keeps the setting through an edit by an older console, which does not know it', async () => {
  await leaveRoom('n2', 2, { overcommitPercent: 50 });
  const edit = { policy: { ...initialPolicy, revision: 1 }, editedBy: 'ben@desk' };
  await site.outcome(answerCommand(site.host('n1'), { account: 'ben' }, 'policy.set', edit));
  const shown = async () => ((await vmcl(site, 'n1', 'policy show')) as { thresholds: object }).thresholds;
  expect(await shown()).toEqual({ ...initialPolicy.thresholds, overcommitPercent: 50 });
  await leaveRoom('n2', 2);
  expect(await shown()).not.toHaveProperty('overcommitPercent');
});
