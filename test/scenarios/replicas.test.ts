import { beforeAll, expect, it, vi } from 'vitest';
import * as replication from '../../src/embedded/backup/embeddedReplication.ts';
import { setStartFault } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { lossesIfOff } from '../../src/health/site/replicaLosses.ts';

const uuid = uuidOf('web');

// An embedded image has nothing to flatten.
const flatten = vi.fn<() => Promise<void>>(async () => undefined);
beforeAll(() => {
  const real = replication.embeddedReplication;
  const spy = vi
    .spyOn(replication, 'embeddedReplication')
    .mockImplementation((...given) => ({ ...real(...given), flatten }));
  return () => spy.mockRestore();
});

// Virtual time does not wait for an import.
beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

/** web runs on n3, and n1 has its replica with the first write. */
const withReplica = (test) =>
  VmwareSite.run(
    {
      hosts: [],
      datastores: [],
      linux: { sharesNothing: true, vms: [{ name: 'web', host: 'n3', local: true }] },
    },
    async (site) => {
      site.write('web');
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 90, peer: 'n1' } },
      });
      await site.wait(40);
      await test(site);
    },
  );

const running = (site) =>
  site.copies('web').flatMap(({ runsOn, data }) => runsOn.map((host) => [host, data]));
const replicasOf = async (site, host) => (await site.order(host, 'status', {})).sections.replicas;

it('a failover says what it has lost, and the way home loses nothing', () =>
  withReplica(async (site) => {
    expect(JSON.stringify(await site.order('n1', 'drill.rehearse', { target: 'n3' }))).toMatch(
      /from its replica, and loses about \d+ s/,
    );
    site.write('web');
    site.cluster.kill('n3');
    await site.wait(40);
    expect(running(site)).toEqual([['n1', [1]]]);
    expect(site.letters.map(({ text }) => text).join()).toMatch(/has lost up to \d+ s/);
    site.cluster.powerOn('n3');
    await site.wait(60);
    expect((await replicasOf(site, 'n3')).old).toHaveLength(1);
    await site.order('n3', 'failback.start', { uuids: [uuid] });
    const written = [1];
    for (let seconds = 0; seconds < 40; seconds++) {
      written.push(...site.write('web'));
      await site.wait(1);
    }
    expect(running(site)).toEqual([['n3', written]]);
  }));

it('a replica that is too old is named beforehand, and starts only on the word of an admin', () =>
  withReplica(async (site) => {
    site.cluster.host('n1').isFull = true;
    site.write('web');
    await site.wait(120);
    expect(await site.problems()).toContainEqual(
      expect.objectContaining({ id: 'replica-at-risk', cause: expect.stringContaining('no room') }),
    );
    await expect(site.order('n1', 'replica.start', { uuid, acceptedS: 999 })).rejects.toThrow(
      'web runs on n3',
    );
    site.cluster.kill('n3');
    await site.wait(60);
    expect(running(site)).toEqual([]);
    const { lossS } = await site.order('n1', 'replica.start', { uuid });
    expect(lossS).toBeGreaterThan(120);
    await site.order('n1', 'replica.start', { uuid, acceptedS: lossS });
    expect(running(site)).toEqual([['n1', [1]]]);
  }));

it('a write that tracking has missed is found after the next start', () =>
  withReplica(async (site) => {
    site.write('web');
    for (const { bitmaps } of site.cluster.guests.copiesOf(uuid))
      for (const blocks of bitmaps.values()) blocks.clear();
    for (const action of ['force-off', 'start'])
      await site.order('n3', 'vm.power', { uuids: [uuid], action });
    await site.wait(40);
    site.cluster.kill('n3');
    await site.wait(40);
    expect(running(site)).toEqual([['n1', [1, 2]]]);
  }));

it('a VM that stays down shows what keeps it down now', () =>
  withReplica(async (site) => {
    const cause = async () => (await site.problems()).find(({ id }) => id === 'vms-stay-down').cause;
    site.cluster.host('n1').memory = 2 ** 29;
    await site.order('n1', 'maintenance.enter', {});
    site.cluster.kill('n3');
    await site.wait(40);
    expect(await cause()).toContain('maintenance');
    await site.order('n1', 'maintenance.leave', { bringHome: false });
    await site.wait(70);
    expect(await cause()).not.toContain('maintenance');
  }));

it('the check counts on a replica', () =>
  withReplica(async (site) => {
    await site.wait(120);
    expect((await site.health('n2')).problems.map(({ id }) => id)).toEqual([
      'watchdog-not-tested',
      'fencing-never-tested',
      'backup-no-job',
    ]);
  }));

it('a replica that is given up is deleted', () =>
  withReplica(async (site) => {
    expect((await replicasOf(site, 'n1')).held).toHaveLength(1);
    await site.order('n2', 'replica.set', { vms: { [uuid]: null } });
    await site.wait(40);
    expect((await replicasOf(site, 'n1')).held).toEqual([]);
  }));

it.each([
  [false, [['n1', [1, 2]]]],
  [true, []],
])('a clean shutdown loses no write; the peer is full: %s', (isFull, expected) =>
  withReplica(async (site) => {
    site.cluster.host('n1').isFull = isFull;
    site.cluster.host('n2').isFull = true;
    site.write('web');
    void site.cluster.shutDown('n3');
    await site.wait(300);
    expect(running(site)).toEqual(expected);
  }),
);

it('the replica of a VM whose host is dead is not deleted, nor replaced without a word', () =>
  withReplica(async (site) => {
    await site.task(
      'n3',
      await site.ask('n3', { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Main' }),
    );
    await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
    await site.wait(20);
    site.cluster.kill('n3');
    await site.wait(40);
    await expect(site.order('n1', 'replica.set', { vms: { [uuid]: null } })).rejects.toThrow(
      'all that is left',
    );
    const { notes } = await site.order('n2', 'backup.previewRestore', {
      folder: '/shared/backup',
      vm: uuid,
      point: site.points('web')[0].name,
      to: { kind: 'in-place', folder: '/shared/vms', start: 'no' },
    });
    expect(notes.join()).toContain('n1 has a replica');
  }));

it('a start from the replica warns of a host that has left with the VM', () =>
  withReplica(async (site) => {
    await site.outcome(site.membership.remove('n3'));
    expect((await site.order('n1', 'replica.start', { uuid })).warning).toContain('may still run there');
  }));

it('a replica leaves a host that could not run its VM', () =>
  withReplica(async (site) => {
    await site.order('n1', 'replica.set', { vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 90 } } });
    await site.order('n1', 'maintenance.enter', {});
    await site.wait(90);
    expect((await replicasOf(site, 'n3')).sent[0].peer).toBe('n2');
  }));

it('a host that boots alone warns of its old disks, and the newer ones stay for a choice', () =>
  VmwareSite.run(
    {
      hosts: [],
      datastores: [],
      linux: {
        hosts: ['n1', 'n3'],
        witness: true,
        sharesNothing: true,
        vms: [{ name: 'web', host: 'n3', local: true }],
      },
    },
    async (site) => {
      site.write('web');
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 90 } },
      });
      await site.wait(40);
      const warnings = async () => lossesIfOff('n1', [await replicasOf(site, 'n3')], []).join();
      expect(await warnings()).toBe('');
      site.cluster.kill('n3');
      await site.wait(200);
      site.write('web');
      site.cluster.kill('n1');
      site.cluster.powerOn('n3');
      await site.wait(60);
      expect(running(site)).toEqual([]);
      expect(await warnings()).toContain('may have failed over to n1, and run on there: web (5 min)');
      await site.order('n3', 'fence.confirm', { target: 'n1' });
      await site.wait(30);
      site.write('web');
      site.cluster.powerOn('n1');
      await site.wait(120);
      expect(running(site)).toEqual([['n3', [1, 3]]]);
      expect(site.copies('web')).toContainEqual(expect.objectContaining({ data: [1, 2], definedOn: ['n1'] }));
      expect(site.letters.map(({ text }) => text).join()).toContain('Make it the VM');
    },
  ));

it('an earlier failure of a host is not reported again with the next', () =>
  withReplica(async (site) => {
    site.cluster.kill('n2');
    await site.wait(40);
    site.cluster.powerOn('n2');
    await site.wait(60);
    site.cluster.kill('n2');
    await site.wait(40);
    expect(
      (await site.health('n1')).problems.filter(({ title }) => title.startsWith('n2 failed')),
    ).toHaveLength(1);
  }));

it.each(['n1', 'n2'])(
  'no mail says that all VMs run while a replica that %s has taken fails to start',
  (peer) =>
    withReplica(async (site) => {
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 90, peer } },
      });
      await site.wait(60);
      const allClear = () => site.mails.filter((mail) => /are running|no more VMs/.test(mail));
      setStartFault(site.cluster, 'web', peer, { kind: 'fails' });
      site.cluster.kill('n3');
      await site.wait(150);
      expect([running(site), allClear()]).toEqual([[], []]);
      setStartFault(site.cluster, 'web', peer, undefined);
      await site.wait(400);
      expect([running(site), allClear()]).toEqual([[[peer, [1]]], [expect.stringContaining('are running')]]);
    }),
);

it.each([
  [1, 'n3'],
  [2, 'n2'],
])('a VM whose old disks fail %i times to become its replica has one on %s', (failures, peer) =>
  withReplica(async (site) => {
    await site.order('n1', 'replica.set', { vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 90 } } });
    for (let count = 0; count < failures; count++) flatten.mockRejectedValueOnce(new Error('No space left'));
    await site.order('n3', 'vm.migrate', { uuid, to: 'n1' });
    await site.wait(700);
    site.write('web');
    await site.wait(30);
    site.cluster.kill('n1');
    await site.wait(60);
    expect(running(site)).toEqual([[peer, [1, 2]]]);
  }),
);
