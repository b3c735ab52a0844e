import { expect, test } from 'vitest';
import { type VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { setFlag } from '../../src/host/cluster/run-files/flags.ts';
import { beginRestore, expectDone, kill, ofWeb, power, restore, running, uuid, withWeb } from './run/web.ts';

const enter = (site: VmwareSite, host: string) => site.order(host, 'maintenance.enter', {});

test('a restore leaves its VM off if the host has entered maintenance meanwhile', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    const id = await beginRestore(site, 'n1');
    await site.wait(10);
    await enter(site, 'n1');
    expect((await site.task('n1', id)).error).toMatchObject({
      message: 'web has its restored disks, but does not start. It is off.',
      cause: expect.stringContaining('n1 is in maintenance'),
    });
    await site.wait(120);
    expect(site.starts).toEqual([]);
    expect((await site.problems()).map(({ id }) => id)).toContain('restore-not-started');
    await site.order('n1', 'maintenance.leave', { bringHome: false });
    await power(site, 'n1', 'start');
    expect(running(site)).toEqual([{ host: 'n1', data: [1] }]);
  }));

test.each(['before', 'during'])('a new VM does not start if maintenance begins %s its restore', (when) =>
  withWeb({}, async (site) => {
    if (when === 'before') await enter(site, 'n1');
    const id = await site.ask('n1', {
      kind: 'restore',
      ...ofWeb,
      point: site.points('web')[0]?.name ?? '',
      to: { kind: 'new-vm', name: 'twin', folder: vmFolder, start: 'when-complete' },
    });
    await site.wait(10);
    await enter(site, 'n1');
    expect(JSON.stringify((await site.task('n1', id)).error)).toContain('n1 is in maintenance');
    expect(site.starts).toEqual([]);
    expect(site.cluster.host('n1').domains.size).toBe(when === 'before' ? 0 : 1);
  }),
);

test('a VM that is off does not start on another host that is in maintenance', () =>
  withWeb({}, async (site) => {
    await power(site, 'n3', 'shut-down');
    await enter(site, 'n1');
    await expect(site.order('n3', 'vm.startOn', { uuid, to: 'n1' })).rejects.toThrow('n1 is in maintenance');
    expect(site.starts).toEqual([]);
    await site.order('n3', 'vm.startOn', { uuid, to: 'n2' });
    expect(running(site)).toEqual([{ host: 'n2', data: [1, 2] }]);
  }));

test('a VM that could not leave is reported, and runs again after a roll-back', () =>
  withWeb({ local: true }, async (site) => {
    const reported = async () =>
      (await site.health()).problems
        .filter(({ id }) => id === 'vms-on-host-in-maintenance')
        .map(({ title }) => title);
    expect(await reported()).toEqual([]);
    await enter(site, 'n3');
    expectDone(await restore(site, 'n3'));
    expect(running(site)).toEqual([{ host: 'n3', data: [1] }]);
    expect(await reported()).toEqual(['n3 is in maintenance, but runs web']);
  }));

test('a host that is shutting down starts no restored VM', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    const id = await beginRestore(site, 'n1');
    await site.wait(10);
    await site.outcome(setFlag(site.host('n1'), 'shutting-down'));
    expect((await site.task('n1', id)).error?.cause).toContain('n1 is shutting down');
    expect(site.starts).toEqual([]);
  }));
