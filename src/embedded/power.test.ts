import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { initialPolicy } from '../contract/cluster/policy.ts';
import type { PowerAction, VmResult } from '../contract/vm/vmPower.ts';
import { beginMaintenance, bringVmsHome } from '../host/actions/migration/calls.ts';
import { migrateVm } from '../host/actions/vms/migrate.ts';
import { powerVms } from '../host/actions/vms/power.ts';
import { migrationTargets } from '../host/actions/vms/targets.ts';
import { setPolicy } from '../host/cluster/policy/policy.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

describe("an admin's actions on VMs", () => {
  let site: ThreeHosts;
  const ask = (on: string, action: PowerAction, ...vms: string[]): Promise<VmResult[]> =>
    powerVms(site.host(on), { uuids: vms.map(uuidOf), action }, new AbortController().signal);
  const act = (on: string, action: PowerAction, ...vms: string[]) => site.outcome(ask(on, action, ...vms));
  const pass = (seconds: number) => site.clock.runUntil(site.clock.elapsed() + seconds * 1000);

  beforeEach(async () => {
    site = await ThreeHosts.start();
  });
  afterEach(() => site.cluster.close());

  it('are respected: a VM that was switched off stays off, one that was started is kept running', async () => {
    expect(await act('n1', 'shut-down', 'web')).toEqual([{ uuid: uuidOf('web') }]);
    expect(await act('n1', 'force-off', 'db')).toEqual([{ uuid: uuidOf('db') }]);
    // Longer than the agent takes to restart a crashed VM.
    await pass(300);
    expect([site.runsOn('web'), site.runsOn('db')]).toEqual([undefined, undefined]);

    expect(await act('n1', 'start', 'web')).toEqual([{ uuid: uuidOf('web') }]);
    await pass(10);
    site.cluster.kill('n1');
    await site.until(async () => /n[23]/.test(site.runsOn('web') ?? ''));
    await pass(300);
    expect(site.runsOn('db')).toBeUndefined();
  });

  it('take effect immediately: a VM that was forced off is not started elsewhere if its host dies the next moment', async () => {
    await act('n1', 'force-off', 'web');
    site.cluster.kill('n1');
    await site.until(async () => /n[23]/.test(site.runsOn('db') ?? ''));
    await pass(300);
    expect(site.runsOn('web')).toBeUndefined();
  });

  it('include reboot, pause and resume', async () => {
    const web = async () =>
      (await site.outcome(site.host('n1').hypervisor.vms())).find(({ name }) => name === 'web');
    const runs = () => site.cluster.guests.named('web').runs.length;
    const before = runs();
    expect(await act('n1', 'reboot', 'web')).toEqual([{ uuid: uuidOf('web') }]);
    expect(runs()).toBe(before + 1);
    await act('n1', 'pause', 'web');
    expect(await web()).toMatchObject({ state: 'paused', pause: { reason: 'admin' } });
    // The admin wants it paused, so no host may resume it or start it elsewhere.
    await pass(300);
    expect(await web()).toMatchObject({ state: 'paused' });
    await act('n1', 'resume', 'web');
    expect(await web()).toMatchObject({ state: 'running' });
  });

  it('start a VM only once, however many requests there are and whoever sends them', async () => {
    await act('n1', 'shut-down', 'web');
    const starts = Promise.all([ask('n1', 'start', 'web'), ask('n1', 'start', 'web')]);
    await site.outcome(site.host('n1').agent.startOwnVms());
    // Requests that arrive while it is starting are rejected as `busy`.
    for (const results of await site.outcome(starts))
      expect(results.map(({ problem }) => problem?.kind ?? 'busy')).toEqual(['busy']);
    expect(site.runsOn('web')).toBe('n1');
    expect(site.cluster.guests.doubleStarts).toEqual([]);
  });

  it('are refused as busy while the VM is migrating', async () => {
    await site.outcome(beginMaintenance(site.host('n1')));
    const moving = async () =>
      (await site.failover('n1')).moves?.vms.find(({ state, percent }) => state === 'moving' && percent);
    await site.until(async () => (await moving()) !== undefined);
    const name = (await moving())?.name ?? '';
    expect(await act('n1', 'force-off', name)).toMatchObject([{ problem: { kind: 'busy' } }]);
    await site.movesEnd('n1');
    expect(site.runsOn(name)).toMatch(/n[23]/);
  });

  const migrate = (vm: string, to: string, signal = new AbortController().signal) =>
    migrateVm(site.host('n1'), { uuid: uuidOf(vm), to }, { signal, onProgress: () => undefined });

  it('migrate a VM to the chosen host, where it stays although others are brought home automatically', async () => {
    const failover = { ...initialPolicy.failover, failback: 'automatic' as const };
    await site.outcome(setPolicy(site.host('n1'), { ...initialPolicy, failover }, 'test'));
    await site.outcome(migrate('web', 'n3'));
    expect(site.runsOn('web')).toBe('n3');
    expect((await site.failover('n1')).movedAway).toMatchObject([{ name: 'web', to: 'n3' }]);
    await pass(900);
    expect(site.runsOn('web')).toBe('n3');
    // It is a VM of n3 now, but can be brought home to n1.
    expect(await act('n3', 'reboot', 'web')).toEqual([{ uuid: uuidOf('web') }]);
    await site.outcome(bringVmsHome(site.host('n1'), [uuidOf('web')]));
    await site.until(async () => site.runsOn('web') === 'n1');
  });

  it('say where a VM went if its host is being emptied and the chosen one cannot take it', async () => {
    await site.outcome(beginMaintenance(site.host('n2')));
    await site.movesEnd('n2');
    const migrating = migrate('web', 'n2');
    migrating.catch(() => undefined);
    await site.outcome(beginMaintenance(site.host('n1')));
    await expect(site.outcome(migrating)).rejects.toThrow('web was migrated to n3 instead of n2.');
    expect([site.runsOn('web'), site.runsOn('db')]).toEqual(['n3', 'n3']);
  });

  it('list where a VM can go, and why not elsewhere', async () => {
    site.cluster.kill('n3');
    await pass(60);
    const targets = () => site.outcome(migrationTargets(site.host('n1'), [uuidOf('web')]));
    expect(await targets()).toEqual([
      { host: 'n2', refused: [] },
      { host: 'n3', refused: [{ uuid: uuidOf('web'), reason: 'n3 is offline' }] },
    ]);
    await site.outcome(beginMaintenance(site.host('n2')));
    expect((await targets())[0]?.refused[0]?.reason).toContain('maintenance');
    await expect(site.outcome(migrate('web', 'n2'))).rejects.toMatchObject({
      info: { kind: 'conflict', cause: expect.stringContaining('maintenance') },
    });
    expect(site.runsOn('web')).toBe('n1');
  });

  it('cancel one migration, and no other', async () => {
    site.cluster.close();
    site = await ThreeHosts.start({ migrationStepMs: 5000 });
    const cancel = new AbortController();
    const web = migrate('web', 'n2', cancel.signal);
    const db = migrate('db', 'n3');
    const moving = async () =>
      (await site.failover('n1')).moves?.vms.filter(({ state }) => state === 'moving');
    await site.until(async () => (await moving())?.length === 2);
    cancel.abort();
    await expect(site.outcome(web)).rejects.toMatchObject({ name: 'AbortError' });
    await site.outcome(db);
    await site.movesEnd('n1');
    expect([site.runsOn('web'), site.runsOn('db')]).toEqual(['n1', 'n3']);
  });
});
