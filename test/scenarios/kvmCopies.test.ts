import { describe, expect, test } from 'vitest';
import { healNetwork, partition, setDiskFault, setStartFault } from '../../src/embedded/breakage.ts';
import { bootOf } from '../../src/embedded/testing/consoleCall.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import {
  backUp,
  beginRestore,
  boot,
  copyS,
  expectDone,
  kill,
  ofWeb,
  power,
  restore,
  running,
  withWeb,
} from './run/web.ts';

const startsOfOriginal = (site: VmwareSite): string[] =>
  site.starts.flatMap(({ host, data }) => (data.includes(2) ? host : []));

const titles = async (site: VmwareSite): Promise<string[]> =>
  (await site.problems()).map(({ title }) => title);

describe('after the VM of a dead host was restored on another', () => {
  test.each([true, false])(
    'its local original stays off when that host returns (autostart: %s)',
    (autostart) =>
      withWeb({ local: true, autostart }, async (site) => {
        await kill(site, 'n3');
        expectDone(await restore(site, 'n1'));
        await boot(site, 'n3');
        expect(running(site)).toEqual([{ host: 'n1', data: [1] }]);
        await power(site, 'n1', 'shut-down');
        await power(site, 'n3', 'start');
        expect(startsOfOriginal(site)).toEqual([]);
        expect(site.copies('web')[0]?.data).toEqual([1, 2]);
      }),
  );

  test('a failover that tries again neither starts the original nor undefines the restored VM', () =>
    withWeb({}, async (site) => {
      for (const host of ['n1', 'n2']) setStartFault(site.cluster, 'web', host, { kind: 'fails' });
      await kill(site, 'n3');
      expect((await restore(site, 'n1', 'no')).error?.message).toBe('web is restored, but cannot start.');
      setStartFault(site.cluster, 'web', 'n2', undefined);
      await site.wait(600);
      expect(site.copies('web')[1]?.definedOn).toHaveLength(1);
      expect(startsOfOriginal(site)).toEqual([]);
    }));

  test('no backup of the original displaces the only restore point with the newest data', () =>
    withWeb({ local: true }, async (site) => {
      await power(site, 'n3', 'shut-down');
      await kill(site, 'n3');
      expectDone(await restore(site, 'n1'));
      site.write('web');
      expectDone(await backUp(site, 'n1'));
      await kill(site, 'n1');
      await boot(site, 'n3');
      const job = {
        name: 'Often',
        repository: 'Main',
        vms: { kind: 'all' as const, except: [] },
        schedule: {
          days: [1, 2, 3, 4, 5, 6, 7],
          times: [new Date(site.clock.now() + 120_000).toTimeString().slice(0, 5)],
        },
        retention: { last: 1, days: 0, weeks: 0, months: 0, years: 0 },
        prunesOthers: true,
        limit: 0,
        verify: 'no' as const,
      };
      const settings = { repositories: [{ name: 'Main', folder: repository }], jobs: [job] };
      await site.order('n2', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
      await site.wait(360);
      const { state } = await backUp(site, 'n3');
      expect(site.points('web').map(({ data }) => data)).toEqual([[1], [1, 3]]);
      expect(state).not.toBe('done');
    }));
});

test('a restore is refused while a host that counts as fenced writes its heartbeat, and works once it is off', () =>
  withWeb({ local: true }, async (site) => {
    const { cluster } = site;
    // No host has quorum while the engine of n3 stops, so the others fence it later, and no SBD takes the pill.
    for (const host of site.members) partition(cluster, [host]);
    await site.wait(5);
    await site.outcome(cluster.stopEngine(bootOf(cluster, 'n3')));
    partition(cluster, ['n1', 'n2']);
    await site.wait(60);
    expect(await site.host().engine.lossOf('n3')).toMatchObject({ state: 'fenced' });
    expect(await restore(site, 'n1')).toMatchObject({ state: 'failed', error: { kind: 'conflict' } });
    expect(running(site)).toEqual([{ host: 'n3', data: [1, 2] }]);

    await kill(site, 'n3');
    healNetwork(cluster);
    await site.order('n1', 'fence.confirm', { target: 'n3', by: 'admin' });
    expectDone(await restore(site, 'n1'));
    expect(running(site)).toEqual([{ host: 'n1', data: [1] }]);
  }));

test.each([10, copyS - 7])(
  'one copy runs if the lost host is switched on %i s into the restore, and the task says which',
  (seconds) =>
    withWeb({ local: true, autostart: true }, async (site) => {
      await kill(site, 'n3');
      const id = await beginRestore(site, 'n1');
      await site.wait(seconds);
      await boot(site, 'n3');
      const { state } = await site.task('n1', id);
      expect(running(site)).toEqual([
        state === 'done' ? { host: 'n1', data: [1] } : { host: 'n3', data: [1, 2] },
      ]);
    }),
);

test('one copy runs if a lost ESXi host returns while its VM is restored on KVM', () => {
  const datastores = ['e1', 'e2'].map((host) => ({ name: `local-${host}`, hosts: [host] }));
  const vms = [{ name: 'web', host: 'e1', autostart: true }];
  return VmwareSite.run(
    { datastores, vms, linux: {}, timing: { diskCopyMs: copyS * 1000 } },
    async (site) => {
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'], boards: {} });
      expectDone(await backUp(site, 'n1'));
      site.esxi.cutPower('e1');
      await site.wait(120);
      const to = { kind: 'in-place', folder: vmFolder, start: 'when-complete' } as const;
      const id = await site.ask('n2', {
        kind: 'restore',
        ...ofWeb,
        point: site.points('web')[0]?.name ?? '',
        to,
      });
      await site.wait(20);
      expect((await site.order('n2', 'status', {})).sections.backups?.tasks).toMatchObject([
        { state: 'running' },
      ]);
      site.esxi.powerOn('e1', 10_000);
      const { state } = await site.task('n2', id);
      await site.wait(120);
      expect(site.runsOn('web')).toEqual([state === 'done' ? 'n2' : 'e1']);
      expect(site.starts.flatMap(({ alsoRunsOn }) => alsoRunsOn)).toEqual([]);
    },
  );
});

test.each([10, copyS - 1])(
  'a failover starts no disk that a roll-back has replaced, if the quorum disk turns read-only after %i s',
  (seconds) =>
    withWeb({}, async (site) => {
      const id = await beginRestore(site, 'n3');
      await site.wait(seconds);
      setDiskFault(site.cluster, 'n3', 'read-only');
      const { state } = await site.task('n3', id);
      const before = running(site);
      expect(before).toEqual([{ host: 'n3', data: state === 'done' ? [1] : before[0]?.data }]);
      site.cluster.kill('n3');
      setDiskFault(site.cluster, 'n3', undefined);
      await site.wait(120);
      const now = running(site);
      expect(now.map(({ data }) => data)).toEqual(now.map(() => before[0]?.data));
      expect(now.length === 1 || site.letters.some(({ text }) => text.includes('web'))).toBe(true);
      await boot(site, 'n3');
      expect(running(site)).toMatchObject([{ data: before[0]?.data }]);
    }),
);

test('a restore that a power cut has interrupted is reported, and can be repeated', () =>
  withWeb({ local: true }, async (site) => {
    await power(site, 'n3', 'shut-down');
    await beginRestore(site, 'n3');
    await site.wait(copyS / 2);
    await kill(site, 'n3');
    await boot(site, 'n3');
    const report = expect.stringMatching(/restore.*web|web.*restore/i);
    expect(await titles(site)).toContainEqual(report);
    expect(site.mails).toContainEqual(report);
    expectDone(await restore(site, 'n3'));
    expect(running(site)).toEqual([{ host: 'n3', data: [1] }]);
  }));

describe('a host that is removed gives no autostart', () => {
  async function expectUnarmed(site: VmwareSite): Promise<void> {
    await site.outcome(site.membership.remove('n3'));
    expect(site.copies('web').flatMap(({ autostartOn }) => autostartOn)).toEqual([]);
    site.cluster.reset('n3');
    await site.wait(30);
  }

  test('to a VM that has failed over', () =>
    withWeb({ autostart: true }, async (site) => {
      await kill(site, 'n3');
      const before = running(site);
      // Without its quorum disk it does not rejoin, and so keeps its definition.
      setDiskFault(site.cluster, 'n3', 'gone');
      await boot(site, 'n3');
      await expectUnarmed(site);
      expect(running(site)).toEqual([before[0]]);
    }));

  test('to a VM that was restored elsewhere, and is off there', () =>
    withWeb({ autostart: true, local: true }, async (site) => {
      await kill(site, 'n3');
      expectDone(await restore(site, 'n1', 'no'));
      await boot(site, 'n3');
      await expectUnarmed(site);
      expect(startsOfOriginal(site)).toEqual([]);
    }));
});

test.each([
  { cut: ['n3'], local: false, afterS: 0 },
  { cut: ['n3'], local: false, afterS: 20 },
  { cut: ['n3'], local: true, afterS: 20 },
  { cut: ['n1', 'n2', 'n3'], local: false, afterS: 20 },
])(
  'a VM that runs from its backup keeps what it has written through a power cut: %j',
  ({ cut, local, afterS }) =>
    withWeb({ local }, async (site) => {
      expectDone(await restore(site, 'n3', 'at-once'));
      await site.wait(afterS);
      site.write('web');
      expect(site.copies('web')[1]?.fromPoint).toBeDefined();
      for (const host of cut) site.cluster.kill(host);
      await site.wait(60);
      expect(running(site)).toHaveLength(local || cut.length > 1 ? 0 : 1);
      for (const host of cut) site.cluster.powerOn(host);
      await site.wait(180);
      expect(site.copies('web')[1]).toMatchObject({
        runsOn: [expect.any(String)],
        data: [1, 3],
        fromPoint: undefined,
      });
      expect(startsOfOriginal(site)).toEqual([]);
    }),
);
