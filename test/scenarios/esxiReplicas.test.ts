import { beforeAll, expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';

const uuid = uuidOf('web');
const wish = { name: 'web', intervalS: 300, mostLossS: 900 };
// Virtual time does not wait for an import.
beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

const set = (site, wanted) =>
  site.order('n1', 'replica.set', { vms: {}, vmware: { [uuid]: wanted && { ...wish, ...wanted } } });
const running = (site) =>
  site.copies('web').flatMap(({ runsOn, data }) => runsOn.map((host) => [host, data]));
const mails = (site) => site.letters.map(({ text }) => text).join();
const folders = (site) => site.leftovers().filter((path) => path.endsWith(`replica+${uuid}`));

/** web runs on a local datastore of e1, and has a replica with its first write. */
const withReplica = ({ wanted = {}, hasBoard = true, vm = {}, linux, freeLicence }, test) =>
  VmwareSite.run(
    {
      linux,
      diskBytes: 2 ** 20,
      hosts: ['e1', 'e2'].map((name) => ({ name, freeLicence })),
      datastores: ['e1', 'e2'].map((name) => ({ name, hosts: [name] })),
      vms: [{ name: 'web', host: 'e1', disks: 2, autostart: true, ...vm }],
    },
    async (site) => {
      site.write('web');
      await site.order('n1', 'vmware.protect', {
        hosts: ['e1', 'e2'],
        boards: hasBoard ? { e1: site.esxi.boardOf('e1'), e2: site.esxi.boardOf('e2') } : {},
      });
      await set(site, wanted);
      await site.wait(60);
      await test(site);
      expect([site.esxi.record.lost, site.esxi.record.outOfSpace]).toEqual([[], []]);
    },
  );

it.each([
  ['is compared before the next failover', 320, [['e2', [1]]]],
  ['does not start', 0, []],
])('a disk of a replica that something else has written %s', (_what, seconds, expected) =>
  withReplica({}, async (site) => {
    const { link } = site.esxi.datastores.get('e2').files.get(`${folders(site)[0]}/sda.vmdk`);
    link.write(8192, Buffer.from('9'));
    link.writtenAt = site.clock.now();
    await site.wait(seconds);
    site.esxi.cutPower('e1');
    await site.wait(120);
    expect(running(site)).toEqual(expected);
    expect(mails(site)).toContain('was replaced, set back or written to');
  }),
);

const single = { single: true, hosts: ['n1'] };
it.each([
  ['e2', {}],
  ['e2', { linux: single, freeLicence: true, vm: { tracking: false } }],
  ['n2', { wanted: { peer: 'n2', folder: vmFolder } }],
  ['n1', { linux: single, wanted: { peer: 'n1', folder: vmFolder } }],
])('a VM continues on %s, says what is lost, and its old copy stays off: %j', (to, options) =>
  withReplica(options, async (site) => {
    expect((await site.order('n1', 'vmware.rehearse', { target: 'e1' })).vms).toMatchObject([
      { outcome: 'starts', host: to },
    ]);
    site.write('web');
    await site.wait(300);
    site.write('web');
    site.esxi.cutPower('e1');
    await site.wait(90);
    expect(running(site)).toEqual([[to, [1, 2]]]);
    expect(mails(site)).toMatch(/continues from its replica, and has lost up to \d+ s/);
    site.esxi.powerOn('e1', 10_000);
    await site.wait(120);
    expect(running(site)).toEqual([[to, [1, 2]]]);
    if (to !== 'e2') return;
    site.esxi.cutPower('e2');
    await site.wait(90);
    expect(running(site)).toEqual([['e1', [1, 2]]]);
  }),
);

it('a VM waits for the word that its host is off, and for that on a loss beyond the limit', () =>
  withReplica({ hasBoard: false }, async (site) => {
    site.esxi.cutPower('e1');
    await site.wait(900);
    await expect(site.order('n1', 'replica.start', { uuid })).rejects.toThrow('not confirmed to be off');
    await expect(set(site, null)).rejects.toThrow('all that is left');
    await site.order('n1', 'vmware.confirmOff', { target: 'e1' });
    await site.wait(40);
    expect(running(site)).toEqual([]);
    const { lossS } = await site.order('n1', 'replica.start', { uuid });
    expect(lossS).toBeGreaterThan(900);
    await site.order('n1', 'replica.start', { uuid, acceptedS: lossS });
    await site.wait(40);
    expect(running(site)).toEqual([['e2', [1]]]);
  }));

it('a VM that was off starts only on the word of an admin', () =>
  withReplica({}, async (site) => {
    site.write('web');
    site.esxi.shutDownVm('web');
    await site.wait(300);
    site.esxi.cutPower('e1');
    await site.wait(90);
    expect(running(site)).toEqual([]);
    await site.order('n1', 'replica.start', { uuid, acceptedS: 0 });
    await site.wait(40);
    expect(running(site)).toEqual([['e2', [1, 2]]]);
  }));

it('the next keeper finds the replica', () =>
  withReplica({}, async (site) => {
    site.esxi.cutPower('e1');
    site.cluster.kill('n1');
    await site.wait(150);
    expect(running(site)).toEqual([['e2', [1]]]);
  }));

it.each(['keeper', 'holder'])('a log that is cut off with its %s gives no mix of two moments', (lost) =>
  withReplica({}, async (site) => {
    const at = 3 * 65_536 + 9000;
    const marks = () =>
      [...site.esxi.datastore('e2').files.values()].flatMap(({ link }) => link?.read(at, 1)[0] ?? []);
    for (const index of [0, 1]) site.esxi.diskOf('web', index).write(at, Buffer.of(7));
    await site.wait(400, () => marks().includes(7));
    site.esxi.cutPower('e1');
    site.esxi.cutPower('e2');
    site.esxi.powerOn('e2', 10_000);
    if (lost === 'keeper') site.cluster.kill('n1');
    expect(marks()).toEqual([7, 0]);
    await site.wait(240);
    expect([site.runsOn('web'), marks()]).toEqual(lost === 'keeper' ? [[], [7, 0]] : [['e2'], [7, 7]]);
  }),
);

it('follows a disk that grows, beside backups', () =>
  withReplica({}, async (site) => {
    const size = 2 * site.esxi.diskOf('web').size;
    site.esxi.growDisk('web', size);
    site.write('web');
    await site.backUp('web');
    await site.wait(300);
    site.esxi.cutPower('e1');
    await site.wait(90);
    expect([running(site), site.esxi.diskOf('web').size]).toEqual([[['e2', [1, 2]]], size]);
  }));

it('a full datastore is named, and a replica that is given up is deleted', () =>
  withReplica({}, async (site) => {
    site.esxi.setFree('e2', 2 ** 30);
    await site.wait(450);
    expect(await site.problems()).toContainEqual(
      expect.objectContaining({
        id: 'replica-at-risk',
        host: 'e1',
        cause: expect.stringContaining('e2 has no room'),
      }),
    );
    expect(folders(site)).toHaveLength(1);
    await set(site, null);
    await site.wait(150);
    expect(site.leftovers()).toEqual([]);
  }));

it('refuses what could not start', () =>
  withReplica({}, async (site) => {
    for (const [wanted, text] of [
      [{ peer: 'n2' }, 'a folder'],
      [{ peer: 'e2', folder: vmFolder }, 'Linux host'],
      [{ peer: 'e9' }, 'no other ESXi host e9'],
      [{ mostLossS: 300 }, 'loss limit'],
    ])
      await expect(set(site, wanted)).rejects.toThrow(text);
  }));

it('no restore point stands in for a replica whose host is only booting', () =>
  withReplica({}, async (site) => {
    await site.backUp('web');
    await site.order('n1', 'vmware.toKvm', {
      uuids: [uuid],
      target: { to: 'n1', folder: vmFolder, repository: 'Main' },
    });
    for (const host of ['e1', 'e2']) site.esxi.cutPower(host);
    await site.wait(100);
    site.esxi.powerOn('e2', 10_000);
    await site.wait(90);
    expect(running(site)).toEqual([['e2', [1]]]);
  }));

it('the replica of a VM whose datastore has died is not deleted', () =>
  withReplica({}, async (site) => {
    site.esxi.setStorage('e1', false, 'e1');
    await site.wait(20);
    await expect(set(site, null)).rejects.toThrow('all that is left');
  }));

it.each([
  ['e2', 'n1', {}],
  ['n2', 'n2', { peer: 'n2', folder: vmFolder }],
])('a replica on %s outlives the removal of its dead host', (to, asked, wanted) =>
  withReplica({ hasBoard: false, wanted }, async (site) => {
    site.esxi.cutPower('e1');
    await site.wait(40);
    await expect(site.order(asked, 'replica.start', { uuid })).rejects.toThrow('newer data');
    await site.order('n1', 'vmware.remove', { name: 'e1', force: true });
    await site.wait(30);
    expect(await site.problems()).toContainEqual(expect.objectContaining({ id: 'replica-unused' }));
    const { lossS, warning } = await site.order(asked, 'replica.start', { uuid });
    expect(warning).toContain('runs twice');
    await site.order(asked, 'replica.start', { uuid, acceptedS: lossS });
    expect(running(site)).toEqual([[to, [1]]]);
  }),
);

it('replicas go to hosts that could run them together', () =>
  VmwareSite.run(
    {
      hosts: [{ name: 'e1' }, { name: 'e2', memory: 16 }, { name: 'e3', memory: 15 }],
      datastores: ['e1', 'e2', 'e3'].map((name) => ({ name, hosts: [name] })),
      vms: ['web', 'db'].map((name) => ({ name, host: 'e1', memory: 8 })),
    },
    async (site) => {
      await site.order('n1', 'vmware.protect', {
        hosts: ['e1', 'e2', 'e3'],
        boards: { e1: site.esxi.boardOf('e1') },
      });
      await site.order('n1', 'replica.set', {
        vms: {},
        vmware: { [uuid]: wish, [uuidOf('db')]: { ...wish, name: 'db' } },
      });
      await site.wait(70);
      site.esxi.cutPower('e1');
      await site.wait(60);
      expect([...site.runsOn('web'), ...site.runsOn('db')].sort()).toEqual(['e2', 'e3']);
    },
  ));

it('a VM can be started while a pass reads it', () =>
  withReplica({}, async (site) => {
    site.esxi.shutDownVm('web');
    const disk = site.esxi.diskOf('web');
    await site.wait(400, () => disk.readers > 0);
    expect(disk.readers).toBe(1);
    site.esxi.startVm('web');
    await site.wait(20);
    expect(site.runsOn('web')).toEqual(['e1']);
  }));

it('an obstacle between two passes is shown for as long as it lasts', () =>
  withReplica({ hasBoard: false }, async (site) => {
    const sent = async () => (await site.order('n1', 'status', {})).sections.replicas.sent[0];
    site.esxi.set('e1', { connected: false });
    await site.wait(40);
    expect((await sent()).error).toBeDefined();
    site.esxi.set('e1', { connected: true });
    await site.wait(40);
    expect((await sent()).error).toBeUndefined();
  }));

it('the loss of a replica on KVM is not rounded up when an admin confirms the fencing', () =>
  withReplica({ hasBoard: false, wanted: { peer: 'n2', folder: vmFolder } }, async (site) => {
    const [{ at }] = (await site.order('n2', 'status', {})).sections.replicas.held;
    site.esxi.cutPower('e1');
    await site.wait(120 - (site.clock.now() - at) / 1000);
    await site.order('n1', 'vmware.confirmOff', { target: 'e1' });
    await site.wait(40);
    expect(running(site)).toEqual([['n2', [1]]]);
    const events = (await site.order('n1', 'status', {})).sections.history;
    const { record } = await site.order('n1', 'failover.get', { id: events.failovers[0].id });
    expect(record.vms[0].attempts.at(-1).lostS).toSatisfy((lostS) => lostS >= 120 && lostS < 130);
  }));

it.each([
  ['n1', 5000],
  ['n2', 5000],
  ['n2', 90_000],
])('the loss ends with the fencing although the clock of %s lags by %i ms', (lagging, lagMs) =>
  withReplica({ hasBoard: false }, async (site) => {
    site.cluster.host(lagging).wallClock.setBack(site.clock.now(), lagMs);
    await site.wait(30);
    site.cluster.kill('n1');
    site.esxi.cutPower('e1');
    await site.wait(1000);
    await site.order('n2', 'vmware.confirmOff', { target: 'e1' });
    const lossAfter = async (seconds) => {
      await site.wait(seconds);
      return (await site.order('n2', 'replica.start', { uuid })).lossS;
    };
    const lossS = await lossAfter(40);
    expect([lossS > 1000, await lossAfter(600)]).toEqual([true, lossS]);
  }),
);
