import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { initialPolicy } from '../contract/cluster/policy.ts';
import { stableAfterMs } from '../host/actions/migration/automatic.ts';
import { beginMaintenance, bringVmsHome, endMaintenance } from '../host/actions/migration/calls.ts';
import { setPolicy } from '../host/cluster/policy/policy.ts';
import { readGuests } from '../host/cluster/quorum-disk/guests.ts';
import { changeMoved, withMoved } from '../host/cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../host/cluster/quorum-disk/ownDisk.ts';
import { rm } from '../host/util/files.ts';
import { fillDisk, setDiskFault, shutDownVm } from './breakage.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

/** Migrations with the real host program, between hosts that need two seconds for each. */
describe('moving VMs', () => {
  let site: ThreeHosts;
  const host = (name: string) => site.host(name);
  const outcome = <T>(promise: Promise<T>): Promise<T> => site.outcome(promise);
  const until = (condition: () => Promise<boolean>, withinMs?: number) => site.until(condition, withinMs);
  const failover = (name: string) => site.failover(name);
  const movesEnd = (name: string) => site.movesEnd(name);
  const runsOn = (vm: string) => site.runsOn(vm);
  const definitionsOf = async (home: string): Promise<string[]> => {
    const section = await outcome(host(home).quorumDisks.mounted());
    expect(section.map((disk) => disk.home)).toContain(home);
    return (await outcome(host(home).hypervisor.vms())).map(({ name }) => name).sort();
  };

  beforeEach(async () => {
    site = await ThreeHosts.start();
  });
  afterEach(() => site.cluster.close());

  it('empties a host in maintenance, and brings its VMs home afterwards', async () => {
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    expect(runsOn('web')).toMatch(/n[23]/);
    expect(runsOn('db')).toMatch(/n[23]/);
    const { moves, movedAway } = await failover('n1');
    expect(moves).toMatchObject({ reason: 'maintenance', cancelled: false });
    expect(moves?.vms.map(({ name, state }) => [name, state])).toEqual([
      ['db', 'moved'],
      ['web', 'moved'],
    ]);
    expect(movedAway?.map(({ name, to }) => [name, to]).sort()).toEqual([
      ['db', runsOn('db')],
      ['web', runsOn('web')],
    ]);
    expect(await definitionsOf('n1')).toEqual([]);
    // A repeated request with nothing to do keeps the last result visible to admins.
    await outcome(host('n1').agent.startMoves());
    await site.clock.runUntil(site.clock.elapsed() + 10_000);
    expect((await failover('n1')).moves).toEqual(moves);

    await outcome(endMaintenance(host('n1'), { bringHome: true }));
    await until(async () => (await failover('n1')).movedAway?.length === 0);
    expect([runsOn('web'), runsOn('db')]).toEqual(['n1', 'n1']);
    expect(await definitionsOf('n1')).toEqual(['db', 'web']);
    // Nothing of them remains on the other hosts.
    for (const other of ['n2', 'n3']) {
      await until(
        async () => (await failover(other)).moves?.endedAt !== undefined || other !== runsOn('web'),
      );
      expect((await failover(other)).movedAway).toEqual([]);
      expect(await definitionsOf(other)).toEqual(other === 'n2' ? ['mail'] : []);
    }
    expect(site.cluster.guests.named('web').runs).toHaveLength(3);
  });

  it('keeps the list of moved VMs on the home host, also when a VM moves again', async () => {
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    const first = runsOn('web') ?? '';
    await outcome(beginMaintenance(host(first)));
    await movesEnd(first);
    const second = runsOn('web');
    expect(second).not.toBe(first);
    expect((await failover('n1')).movedAway).toMatchObject(
      expect.arrayContaining([expect.objectContaining({ name: 'web', to: second })]),
    );
    const { movedAway } = await failover(first);
    expect(movedAway?.map(({ name }) => name)).toEqual(first === 'n2' ? ['mail'] : []);
  });

  it('leaves a VM to the host that it left first if two hosts claim it', async () => {
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    const first = runsOn('web') ?? '';
    const other = first === 'n2' ? 'n3' : 'n2';
    const [disk, otherDisk] = [await ownDisk(host(first)), await ownDisk(host(other))];
    if (disk === undefined || otherDisk === undefined) throw new Error('no disk');
    await rm(join(disk.folder, 'guests.json'));
    const claim = {
      uuid: uuidOf('web'),
      name: 'web',
      to: first,
      at: site.clock.now(),
      state: 'cleared',
    } as const;
    await changeMoved(otherDisk, (moved) => withMoved(moved, claim));
    await outcome(bringVmsHome(host(other), [uuidOf('web')]));
    await until(async () => runsOn('web') === other);
    await movesEnd(first);
    expect((await failover('n1')).movedAway).toMatchObject(
      expect.arrayContaining([expect.objectContaining({ name: 'web', to: other })]),
    );
    expect((await failover(other)).movedAway?.map(({ name }) => name)).not.toContain('web');
    expect([...(await readGuests(otherDisk))]).toContainEqual([uuidOf('web'), 'n1']);
  });

  it('does not take a VM for its own if the agent dies while it hands the VM over to its home', async () => {
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    await outcome(endMaintenance(host('n1'), { bringHome: false }));
    const away = runsOn('web') ?? '';
    await outcome(bringVmsHome(host('n1'), [uuidOf('web')]));
    while (runsOn('web') !== 'n1') await site.clock.runUntil(site.clock.elapsed() + 5);
    const { boot } = site.cluster.host(away);
    if (boot !== undefined) site.cluster.agents.kill(boot);
    await until(async () => !(await definitionsOf(away)).includes('web'));
    await site.clock.runUntil(site.clock.elapsed() + 10_000);
    expect((await failover(away)).movedAway).toEqual([]);
  });

  it('tells the home host where its VM is now as soon as its quorum disk has room again', async () => {
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    const first = runsOn('web') ?? '';
    fillDisk(site.cluster, 'n1');
    await outcome(beginMaintenance(host(first)));
    await movesEnd(first);
    expect(runsOn('web')).not.toBe(first);
    setDiskFault(site.cluster, 'n1', undefined);
    const placeOfWeb = async (home: string) =>
      (await failover(home)).movedAway?.find(({ name }) => name === 'web')?.to;
    await until(async () => (await placeOfWeb('n1')) === runsOn('web'));
    await until(async () => (await placeOfWeb(first)) === undefined);
  });

  it('chooses another host if the target dies during a migration, and the VM keeps running', async () => {
    await outcome(beginMaintenance(host('n1')));
    await until(
      async () => (await failover('n1')).moves?.vms.some(({ state }) => state === 'moving') ?? false,
    );
    const target = (await failover('n1')).moves?.vms.find(({ state }) => state === 'moving')?.to ?? '';
    site.cluster.kill(target);
    await movesEnd('n1');
    const other = target === 'n2' ? 'n3' : 'n2';
    expect([runsOn('web'), runsOn('db')]).toEqual([other, other]);
    expect(site.cluster.guests.named('web').runs.filter(({ to }) => to === undefined)).toHaveLength(1);
  });

  it('deletes its copy of a VM later if it could not be handed over immediately, even if the VM is off by then', async () => {
    for (const other of ['n2', 'n3']) setDiskFault(site.cluster, other, 'read-only');
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    expect(runsOn('web')).toMatch(/n[23]/);
    expect((await failover('n1')).moves?.vms.map(({ reason }) => reason ?? '').join()).toContain(
      'is kept here',
    );
    expect(await definitionsOf('n1')).toEqual(['db', 'web']);
    shutDownVm(site.cluster, 'web');
    for (const other of ['n2', 'n3']) setDiskFault(site.cluster, other, undefined);
    await until(async () => (await definitionsOf('n1')).length === 0);
    expect((await failover('n1')).movedAway?.map(({ name }) => name).sort()).toEqual(['db', 'web']);
  });

  it('brings VMs home automatically once their host has been back for a while, if the policy says so', async () => {
    const failoverSettings = { ...initialPolicy.failover, failback: 'automatic' as const };
    await outcome(setPolicy(host('n1'), { ...initialPolicy, failover: failoverSettings }, 'test'));
    site.cluster.kill('n1');
    await until(() => Promise.resolve(/n[23]/.test(runsOn('web') ?? '') && runsOn('db') !== undefined));
    site.cluster.powerOn('n1');
    const back = site.clock.elapsed();
    await until(async () => (await failover('n1')).rejoined);
    await until(() => Promise.resolve(runsOn('web') === 'n1' && runsOn('db') === 'n1'), 600_000);
    expect(site.clock.elapsed() - back).toBeGreaterThan(stableAfterMs);
  });

  it('does not fetch a VM back that has just gone home', async () => {
    site.cluster.close();
    site = await ThreeHosts.start({ messageMs: 400 });
    const failoverSettings = { ...initialPolicy.failover, failback: 'automatic' as const };
    await outcome(setPolicy(host('n1'), { ...initialPolicy, failover: failoverSettings }, 'test'));
    await site.clock.runUntil(site.clock.elapsed() + stableAfterMs);
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    const away = runsOn('web');
    await outcome(endMaintenance(host('n1'), { bringHome: true }));
    await site.clock.runUntil(site.clock.elapsed() + 300_000);
    const hosts = site.cluster.guests.named('web').runs.map((run) => run.host);
    expect(hosts).toEqual(['n1', away, 'n1']);
  });

  it('leaves a VM off that its owner shuts down during its migration', async () => {
    site.cluster.close();
    site = await ThreeHosts.start({ migrationStepMs: 5000 });
    await outcome(beginMaintenance(host('n1')));
    const moving = async () =>
      (await failover('n1')).moves?.vms.find(({ state, percent }) => state === 'moving' && percent)?.name;
    await until(async () => (await moving()) !== undefined);
    const name = (await moving()) ?? '';
    shutDownVm(site.cluster, name);
    await movesEnd('n1');
    await site.clock.runUntil(site.clock.elapsed() + 300_000);
    expect(runsOn(name)).toBeUndefined();
    expect((await failover('n1')).moves?.vms.map((vm) => vm.name)).not.toContain(name);
  });

  it('keeps the VMs where they are if the move is cancelled', async () => {
    await outcome(beginMaintenance(host('n1')));
    await until(
      async () => (await failover('n1')).moves?.vms.some(({ state }) => state === 'moving') ?? false,
    );
    await outcome(host('n1').agent.cancelMoves());
    await movesEnd('n1');
    expect([runsOn('web'), runsOn('db')]).toEqual(['n1', 'n1']);
    const { moves } = await failover('n1');
    expect(moves?.cancelled).toBe(true);
    expect(moves?.vms.map(({ state }) => state)).toEqual(['stays', 'stays']);
    // The next request does not resume a cancelled move.
    await outcome(endMaintenance(host('n1'), { bringHome: false }));
    expect((await failover('n1')).movedAway).toEqual([]);
  });

  it('brings a VM home from where a failover has started it, while the host that had it is still down', async () => {
    await outcome(beginMaintenance(host('n1')));
    await movesEnd('n1');
    const away = runsOn('web') ?? '';
    site.cluster.kill(away);
    await until(async () => (runsOn('web') ?? away) !== away);
    await outcome(endMaintenance(host('n1'), { bringHome: true }));
    await until(async () => runsOn('web') === 'n1');
    expect(site.cluster.guests.doubleStarts).toEqual([]);
  });

  it('reports how many VMs cannot be brought home', async () => {
    const asked = outcome(bringVmsHome(host('n1'), [uuidOf('mail'), uuidOf('nothing')]));
    await expect(asked).rejects.toMatchObject({
      kind: 'conflict',
      info: { message: '1 of 2 VMs cannot be moved to n1 now.' },
    });
  });
});
