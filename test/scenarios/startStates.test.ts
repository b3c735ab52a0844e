import { readdirSync, rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { lossOfOldDisks, lossOfReplica } from '../../src/contract/vm/replicas.ts';
import { setStartFault } from '../../src/embedded/breakage.ts';
import { dataDiskOf } from '../../src/embedded/testing/dataDisks.ts';
import { localFolder } from '../../src/embedded/world/sharedStorage.ts';
import { freezeRunRecord } from '../../src/host/protection/sync/run-record/freeze.ts';
import {
  failOver,
  imagesOf,
  replicasOf,
  running,
  statesOf,
  uuid,
  withReplica,
  writeAndSend,
} from './run/replicatedSite.ts';

const start = (site, host, oldDisks?) =>
  site.order(host, 'replica.start', { uuid, oldDisks, acceptedS: 9999 });
const backUp = async (site) =>
  await site.task(
    'n3',
    await site.ask('n3', { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Main' }),
  );
const listed = async (site, host) =>
  (await statesOf(site, host)).map(({ kind, place }) => `${kind} ${place}`);
const problem = async (site, id) => (await site.problems()).find((each) => each.id === id);

/** web has failed over to n1 without its second write, and has written a third there. n3 is back. */
async function failOverAndReturn(site) {
  site.write('web');
  await failOver(site);
  site.write('web');
  site.cluster.powerOn('n3');
  await site.wait(70);
}

it('after a second failure, the old disks of the returned host are listed, and start', () =>
  withReplica(async (site) => {
    await backUp(site);
    site.cluster.host('n3').isFull = true;
    await failOverAndReturn(site);
    const words = async (host) => lossOfOldDisks({ uuid, name: 'web' }, [await replicasOf(site, host)]);
    expect(await words('n1')).toContain('the writes that the failover has lost');
    expect(await failOver(site, 'n1')).toEqual([]);
    expect(await words('n3')).toContain('all that is left');
    expect((await problem(site, 'vms-stay-down')).cause).toContain('old disks');
    expect(await listed(site, 'n3')).toEqual(['old-disks n3', 'restore-point Main']);
    const [{ id, lossS }] = await statesOf(site, 'n3');
    expect(lossS).toBeGreaterThanOrEqual(160);
    await start(site, 'n3', id);
    site.cluster.powerOn('n1');
    await site.wait(90);
    expect(running(site)).toEqual([['n3', [1, 2]]]);
    expect(await listed(site, 'n3')).toEqual(['replica n1', 'old-disks n1', 'restore-point Main']);
    expect(await problem(site, 'vms-stay-down')).toBeUndefined();
  }));

it('old disks do not start if they would lose more than the admin has accepted', () =>
  withReplica(async (site) => {
    site.cluster.host('n3').isFull = true;
    await failOverAndReturn(site);
    await failOver(site, 'n1');
    const [{ id, lossS }] = await statesOf(site, 'n3');
    await site.wait(310);
    await expect(site.order('n3', 'replica.start', { uuid, oldDisks: id, acceptedS: lossS })).rejects.toThrow(
      'no admin has accepted',
    );
    expect(running(site)).toEqual([]);
  }));

it('a living host whose disk is dead stops its VM before the old disks start', () =>
  withReplica(async (site) => {
    await failOverAndReturn(site);
    const { id } = (await statesOf(site)).find(({ kind }) => kind === 'old-disks');
    dataDiskOf(site.cluster, 'n1').fault = 'dead';
    await site.wait(45);
    await start(site, 'n3', id);
    expect(running(site)).toEqual([['n3', [1, 2]]]);
  }));

it.each([
  ['read-only', 'is read-only'],
  ['dead', 'EIO'],
])('a VM keeps running if the old disks that should replace it lie on the same %s disk', (fault, words) =>
  withReplica(async (site) => {
    await failOverAndReturn(site);
    await site.order('n1', 'vm.migrate', { uuid, to: 'n3' });
    await site.wait(60);
    const { id } = (await statesOf(site)).find(({ kind, place }) => kind === 'old-disks' && place === 'n3');
    dataDiskOf(site.cluster, 'n3').fault = fault;
    await site.wait(45);
    await expect(start(site, 'n3', id)).rejects.toThrow(words);
    dataDiskOf(site.cluster, 'n3').fault = undefined;
    await site.wait(45);
    expect(running(site)).toEqual([['n3', [1, 3]]]);
  }),
);

it('a VM keeps its disks if the old disks that should replace them on the same host are gone', () =>
  withReplica(async (site) => {
    await failOverAndReturn(site);
    await site.order('n1', 'vm.migrate', { uuid, to: 'n3' });
    await site.wait(60);
    const { id } = (await statesOf(site)).find(({ kind, place }) => kind === 'old-disks' && place === 'n3');
    const folder = site.cluster.at(localFolder, 'n3');
    dataDiskOf(site.cluster, 'n3').fault = 'full';
    await site.wait(45);
    for (const name of readdirSync(folder)) if (name.includes('before-failover')) rmSync(`${folder}/${name}`);
    await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
    await expect(start(site, 'n3', id)).rejects.toThrow('is gone');
    dataDiskOf(site.cluster, 'n3').fault = undefined;
    await site.order('n3', 'vm.power', { uuids: [uuid], action: 'start' });
    expect(running(site)).toEqual([['n3', [1, 3]]]);
  }));

it('a replica on a read-only disk is refused in words, and the VM keeps running', () =>
  withReplica(async (site) => {
    dataDiskOf(site.cluster, 'n3').fault = 'read-only';
    await site.wait(45);
    dataDiskOf(site.cluster, 'n1').fault = 'read-only';
    await expect(start(site, 'n1')).rejects.toThrow('on n1 is read-only');
    expect(running(site).map(([host]) => host)).toEqual(['n3']);
  }));

it('if the chosen state fails to start, the others are still there', () =>
  withReplica(async (site) => {
    await failOverAndReturn(site);
    setStartFault(site.cluster, 'web', 'n3', { kind: 'fails' });
    await failOver(site, 'n1');
    const [{ id }] = await statesOf(site, 'n3');
    await expect(start(site, 'n3', id)).rejects.toThrow('does not start');
    await site.wait(20);
    setStartFault(site.cluster, 'web', 'n3', undefined);
    const [former] = await statesOf(site, 'n3');
    await start(site, 'n3', former.id);
    await site.wait(20);
    expect([running(site), await listed(site, 'n3')]).toEqual([[['n3', [1, 3]]], ['old-disks n3']]);
  }));

async function failToRollBack(site) {
  await backUp(site);
  await writeAndSend(site);
  setStartFault(site.cluster, 'web', 'n3', { kind: 'fails' });
  const to = { kind: 'in-place', start: 'when-complete' };
  const request = {
    kind: 'restore',
    vm: { uuid, name: 'web' },
    repository: 'Main',
    point: site.points('web')[0].name,
    to,
  };
  await site.task('n3', await site.ask('n3', request));
  await site.wait(60);
  expect(running(site)).toEqual([]);
}

/** web is off, and set back to its first write. Its replica has the second one too. */
async function restoreWithoutStart(site) {
  await backUp(site);
  await writeAndSend(site);
  await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
  await site.wait(20);
  const [{ name: point }] = site.points('web');
  const to = { kind: 'in-place', start: 'no' };
  const request = { kind: 'restore', vm: { uuid, name: 'web' }, repository: 'Main', point, to };
  expect((await site.task('n3', await site.ask('n3', request))).state).toBe('done');
  await site.wait(120);
}

it.each([
  ['its start fails', (site) => site.order('n3', 'vm.power', { uuids: [uuid], action: 'start' })],
  [
    'its host has booted',
    async (site) => {
      void site.cluster.shutDown('n3');
      await site.wait(120);
      site.cluster.powerOn('n3');
      await site.wait(120);
    },
  ],
])('a restore that leaves the VM off keeps the newer replica, also after %s', (_what, happen) =>
  withReplica(async (site) => {
    await restoreWithoutStart(site);
    setStartFault(site.cluster, 'web', 'n3', { kind: 'fails' });
    await happen(site).catch(() => undefined);
    await site.wait(60);
    expect((await replicasOf(site, 'n3')).sent[0].error?.message).toContain('earlier replica is kept');
    await start(site, 'n1');
    expect(running(site)).toEqual([['n1', [1, 2]]]);
  }),
);

it.each([
  ['it has started', (site) => site.order('n3', 'vm.power', { uuids: [uuid], action: 'start' })],
  [
    'its earlier replica is deleted',
    async (site) => {
      await site.order('n1', 'replica.set', { vms: { [uuid]: null } });
      await site.wait(60);
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 90 } },
      });
    },
  ],
])('a VM that was restored without a start is replicated again once %s', (_what, happen) =>
  withReplica(async (site) => {
    await restoreWithoutStart(site);
    await happen(site);
    await site.wait(120);
    const { sent } = await replicasOf(site, 'n3');
    expect(sent.map(({ lossS, error }) => [lossS < 30, error])).toEqual([[true, undefined]]);
  }),
);

it('a reboot after a roll-back that fails to start keeps the replica too', () =>
  withReplica(async (site) => {
    await failToRollBack(site);
    // QEMU may write to an image before its start fails. The time of the file then no longer shows that it is as restored.
    site.cluster.guests.named('web').rolledBackTo = site.cluster.options.clock.now();
    // The shutdown begins with this, and other guests may then need a minute to stop.
    await site.outcome(freezeRunRecord(site.host('n3')));
    await site.wait(60);
    void site.cluster.shutDown('n3');
    await site.wait(120);
    expect(site.cluster.host('n3').boot).toBeUndefined();
    site.cluster.powerOn('n3');
    await site.wait(120);
    await start(site, 'n1');
    expect(running(site)).toEqual([['n1', [1, 2]]]);
  }));

it('a start from old disks says that it gives up a newer replica', () =>
  withReplica(async (site) => {
    await failOverAndReturn(site);
    await site.order('n1', 'vm.power', { uuids: [uuid], action: 'force-off' });
    await site.wait(20);
    const { id } = (await statesOf(site)).find(({ kind }) => kind === 'old-disks');
    const { warning } = await site.order('n3', 'replica.start', { uuid, oldDisks: id });
    expect(warning).toContain('that replica is given up');
  }));

it('a replica that is lost early in a long interval is reported and made again at once', () =>
  withReplica(async (site) => {
    await site.order('n1', 'replica.set', {
      vms: { [uuid]: { name: 'web', intervalS: 3600, mostLossS: 9000 } },
    });
    await site.wait(30);
    await writeAndSend(site);
    rmSync(imagesOf(site)[0]);
    await site.wait(60);
    expect(site.mails.join()).toContain('is not what Minime has written there');
    expect(await failOver(site)).toEqual([['n1', [1, 2]]]);
  }));

it('a replica that is lost while no pass can begin no longer counts', () =>
  withReplica(async (site) => {
    dataDiskOf(site.cluster, 'n3').fault = 'dead';
    await site.wait(45);
    expect((await replicasOf(site, 'n3')).sent[0].lossS).toBeDefined();
    rmSync(imagesOf(site)[0]);
    await site.wait(30);
    expect((await replicasOf(site, 'n3')).sent[0].lossS).toBeUndefined();
  }));

it('a roll-back that fails to start does not replace the replica, which undoes it', () =>
  withReplica(async (site) => {
    await failToRollBack(site);
    expect((await site.order('n1', 'replica.start', { uuid })).warning).toContain('This undoes the last');
    await start(site, 'n1');
    await site.wait(60);
    expect(await problem(site, 'restore-not-started')).toBeUndefined();
    expect(running(site)).toEqual([['n1', [1, 2]]]);
  }));

it.each(['dead', 'read-only'])(
  'a living host whose disk is %s says so within a minute, and hands its VM over',
  (fault) =>
    withReplica(async (site) => {
      const { boot } = site.cluster.host('n3');
      await expect(start(site, 'n1')).rejects.toThrow('web runs on n3');
      dataDiskOf(site.cluster, 'n3').fault = fault;
      await site.wait(45);
      expect(await problem(site, 'vm-disk-failed')).toMatchObject({
        severity: 'error',
        stranded: [{ uuid }],
      });
      expect(site.mails.join()).toContain('The storage of web on n3 has failed.');
      await expect(site.order('n1', 'replica.set', { vms: { [uuid]: null } })).rejects.toThrow(
        'all that is left',
      );
      await expect(site.order('n3', 'vm.migrate', { uuid, to: 'n1' })).rejects.toMatchObject({
        info: { cause: expect.stringContaining('n3 cannot write to') },
      });
      expect((await site.order('n1', 'replica.start', { uuid })).warning).toContain('n3 forces web off');
      expect(running(site)).toEqual([['n3', [1]]]);
      await start(site, 'n1');
      expect([running(site), site.cluster.host('n3').boot === boot]).toEqual([[['n1', [1]]], true]);

      await site.wait(60);
      expect((await problem(site, 'replica-untidy')).cause).toMatch(/EIO|EROFS/);
      dataDiskOf(site.cluster, 'n3').fault = undefined;
      await site.wait(40);
      await writeAndSend(site);
      expect((await site.problems()).filter(({ severity }) => severity === 'error')).toEqual([]);
      expect(await failOver(site, 'n1')).toEqual([['n3', [1, 2]]]);
    }),
);

it('old disks that were lost with their disk are no longer offered', () =>
  withReplica(async (site) => {
    dataDiskOf(site.cluster, 'n3').fault = 'read-only';
    await site.wait(45);
    await start(site, 'n1');
    await site.wait(60);
    rmSync(site.cluster.at(`${localFolder}/web.qcow2`, 'n3'));
    dataDiskOf(site.cluster, 'n3').fault = undefined;
    await site.wait(90);
    expect(await listed(site)).toEqual(['replica n3']);
  }));

it('a host that boots without the disk of a VM does not deny its replica', () =>
  withReplica(async (site) => {
    await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
    await site.wait(30);
    site.cluster.kill('n3');
    rmSync(site.cluster.at(`${localFolder}/web.qcow2`, 'n3'));
    await site.wait(30);
    site.cluster.powerOn('n3');
    await site.wait(90);
    const said = JSON.stringify((await site.order('n3', 'status', {})).sections);
    expect(said).toContain('Its replica cannot be renewed.');
    expect(said).not.toContain('no replica that could start');
  }));

it('a VM that its host cannot stop does not start a second time', () =>
  withReplica(async (site) => {
    dataDiskOf(site.cluster, 'n3').fault = 'dead';
    site.cluster.host('n3').boot.instances.get(uuid).undying = true;
    await site.wait(30);
    await expect(start(site, 'n1')).rejects.toThrow('cannot stop web');
    expect([site.runsOn('web'), await failOver(site)]).toEqual([['n3'], [['n1', [1]]]]);
  }));

it('the replica of a VM that a living host no longer has is called all that is left, and starts', () =>
  withReplica(async (site) => {
    const words = async () =>
      lossOfReplica({ uuid, name: 'web' }, [await replicasOf(site, 'n1'), await replicasOf(site, 'n3')]);
    expect(await words()).toContain('is not touched');
    await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
    await site.outcome(site.host('n3').hypervisor.undefine(uuid));
    rmSync(site.cluster.at(site.cluster.guests.copiesOf(uuid)[0].disk, 'n3'));
    await site.wait(160);
    expect(site.mails.join()).toContain('web has no local disks on n3 any more');
    expect(await words()).toContain('all that is left');
    await site.order('n1', 'maintenance.enter', {});
    await expect(start(site, 'n1')).rejects.toThrow('in maintenance');
    await site.order('n1', 'maintenance.leave', { bringHome: false });
    await start(site, 'n1');
    expect(running(site)).toEqual([['n1', [1]]]);
  }));

it.each([
  ['its last pass takes minutes', (site) => Object.assign(site.cluster.host('n3'), { isSlow: true })],
  [
    'its replica has to be compared first',
    (site) => {
      rmSync(site.cluster.at('/var/lib/libvirt/images/.minime-replicas', 'n1'), { recursive: true });
      site.cluster.host('n3').isSlow = true;
      return site.wait(25);
    },
  ],
  [
    'it has snapshots',
    (site) =>
      Object.assign(site.cluster.host('n3').domains.get(uuid).content, {
        snapshots: [{ kind: 'snapshot', name: 'before', xml: '<domainsnapshot/>', current: true }],
      }),
  ],
])('a clean shutdown leaves no VM down, and loses no write, although %s', (_what, prepare) =>
  withReplica(async (site) => {
    await prepare(site);
    site.write('web');
    void site.cluster.shutDown('n3');
    await site.wait(400, () => site.starts.at(-1).host === 'n1');
    expect(running(site)).toEqual([['n1', [1, 2]]]);
  }),
);
