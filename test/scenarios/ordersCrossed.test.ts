import { expect, onTestFinished, test, vi } from 'vitest';
import { MinimeError } from '../../src/contract/errors.ts';
import { setDiskFault } from '../../src/embedded/breakage.ts';
import { EmbeddedPeers } from '../../src/embedded/ports/embeddedPeers.ts';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { decideCopy } from '../../src/host/api/copy-actions/decideCopy.ts';
import { rememberedAutostart } from '../../src/host/copies/rememberedAutostart.ts';
import { writeAtomically } from '../../src/host/util/atomicFile.ts';
import { onEsxi, redefine, withOutdatedOnN3, withoutMetadata } from './run/admin.ts';
import { previewOn } from './run/chores.ts';
import {
  beginRestore,
  boot,
  expectDone,
  kill,
  ofWeb,
  power,
  restore,
  running,
  uuid,
  withWeb,
} from './run/web.ts';

test('a restore fails if the VM has returned meanwhile and is off again, and can be repeated', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    const task = await beginRestore(site, 'n1');
    await site.wait(10);
    site.cluster.powerOn('n3');
    await site.wait(20);
    site.write('web');
    await power(site, 'n3', 'shut-down');
    expect((await site.task('n1', task)).error?.message).toContain('was started on n3 during its restore');
    expectDone(await restore(site, 'n1'));
    expect(running(site)).toEqual([{ host: 'n1', data: [1] }]);
  }));

test('a restore fails if the VM has run meanwhile on a host that is dead again, and cannot tell of that', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    const task = await beginRestore(site, 'n1');
    await site.wait(10);
    site.cluster.powerOn('n3');
    await site.wait(20);
    site.write('web');
    await kill(site, 'n3');
    expect((await site.task('n1', task)).error?.message).toContain('was started on n3 during its restore');
  }));

test('without a keeper, a restore still minds an ESXi host whose management hangs', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await site.backUp('web');
    await site.wait(20);
    setDiskFault(site.cluster, 'n1', 'gone');
    await site.wait(40);
    site.esxi.set('e1', { hostdHangs: true });
    await expect(previewOn(site, 'n2')).rejects.toThrow('web may still run on e1');
  }));

test('a VM does not go back while its host has a release that would undefine it first', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.moved(site);
    const real = Reflect.get(EmbeddedPeers.prototype, 'call');
    const older = vi.spyOn(EmbeddedPeers.prototype, 'call').mockImplementation(function (
      this: EmbeddedPeers,
      ...call
    ) {
      return call[0] === 'n2' && call[1].startsWith('copies.')
        ? Promise.reject(new MinimeError({ kind: 'unsupported', message: 'unknown' }))
        : real.apply(this, call);
    });
    onTestFinished(() => older.mockRestore());
    await expect(steps.order(site, { kind: 'go-back' })).rejects.toThrow('n2 has an older host program');
    expect(steps.runsOn(site)).toEqual(['n2']);
  }));

test.each([
  ['its libvirt is dead', (site: VmwareSite) => void (site.cluster.host('n1').hypervisorAnswers = false)],
  ['it has lost its mark', (site: VmwareSite) => redefine(site, 'n1', withoutMetadata)],
])('the old original cannot be chosen while the restored VM runs and %s', (_, fault) =>
  withWeb({ local: true }, async (site) => {
    await withOutdatedOnN3(site);
    fault(site);
    const copy = { ...ofWeb.vm, id: 'kvm:', host: 'n3' };
    await expect(site.outcome(decideCopy(site.host('n3'), { copy, what: 'choose' }))).rejects.toThrow(
      'runs on n1',
    );
  }),
);

test('a move hands autostart to Minime, never to libvirt, and a failover takes it along', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.ready(site);
    await steps.order(site, { kind: 'switch' });
    await site.wait(120, () => {
      expect(site.cluster.host('n2').domains.get(uuid)?.autostart).not.toBe(true);
      return false;
    });
    await kill(site, 'n2');
    expect([...(await rememberedAutostart(site.host(site.runsOn('web')[0]))).values()]).toEqual(['web']);
  }));

test('autostart that is switched on later follows the VM in a failover', () =>
  withWeb({}, async (site) => {
    await site.outcome(site.host('n3').hypervisor.setAutostart(uuid, true));
    await site.wait(130);
    await kill(site, 'n3');
    expect([...(await rememberedAutostart(site.host(site.runsOn('web')[0]))).values()]).toEqual(['web']);
  }));

test('a roll-back is refused if another has ended since its preview', () =>
  withWeb({}, async (site) => {
    const rollBack = async (generation?: string) => {
      const to = { kind: 'in-place', start: 'when-complete' } as const;
      const point = site.points('web')[0]?.name ?? '';
      return await site.task(
        'n3',
        await site.ask('n3', { kind: 'restore', ...ofWeb, point, to, generation }),
      );
    };
    const { generation } = await previewOn(site, 'n3');
    expectDone(await rollBack(generation));
    site.write('web');
    expect((await rollBack(generation)).error?.message).toContain('has become the VM since you looked');
    expect(running(site)).toEqual([{ host: 'n3', data: [1, 3] }]);
    expectDone(await rollBack((await previewOn(site, 'n3')).generation));
  }));

test('the result of a restore outlasts a power cut', () =>
  withWeb({}, async (site) => {
    const task = await restore(site, 'n3');
    await kill(site, 'n3');
    await boot(site, 'n3');
    expect(await site.task('n3', task.id)).toEqual(task);
    expect(site.mails.join()).not.toContain('interrupted');
  }));

test('a VM fails over although libvirt died as it started', () =>
  withWeb({}, async (site) => {
    await power(site, 'n3', 'shut-down');
    await site.wait(30);
    void site.host('n3').hypervisor.start(uuid);
    await site.wait(0.5);
    site.cluster.host('n3').hypervisorAnswers = false;
    await site.wait(20);
    await kill(site, 'n3');
    expect(running(site)).toHaveLength(1);
  }));

test.each([
  ['until it is confirmed off', 0, 0],
  ['unless that has been a member for minutes', 120, 1],
])('one of two hosts that never got the record of the other starts nothing %s', (_, togetherS, started) =>
  withWeb({}, async (site) => {
    const removed = site.membership.remove('n1');
    await site.wait(30);
    await removed;
    const real = Reflect.get(EmbeddedPeers.prototype, 'call');
    const silent = vi.spyOn(EmbeddedPeers.prototype, 'call').mockImplementation(function (
      this: EmbeddedPeers,
      ...call
    ) {
      return call[0] === 'n3' && call[1].startsWith('copies.')
        ? Promise.reject(new MinimeError({ kind: 'unreachable', message: 'n3 does not answer.' }))
        : real.apply(this, call);
    });
    onTestFinished(() => silent.mockRestore());
    await kill(site, 'n2');
    site.cluster.powerOn('n2');
    await site.wait(15 + togetherS);
    await kill(site, 'n3');
    await site.wait(600);
    expect(running(site)).toHaveLength(started);
    expect(site.letters.some(({ text }) => /web.*vmcl confirm-off n3/s.test(text))).toBe(started === 0);
    await site.order('n2', 'fence.confirm', { target: 'n3' });
    await site.wait(600);
    expect(running(site)).toEqual([{ host: 'n2', data: [1, 2] }]);
  }),
);

test('a restore on a host whose list of autostarts is damaged runs, and says that its autostart is missing', () =>
  withWeb({ local: true }, async (site) => {
    await site.outcome(site.host('n3').hypervisor.setAutostart(uuid, true));
    await site.wait(130);
    await kill(site, 'n3');
    await site.outcome(writeAtomically(`${site.host('n1').paths.state}/autostart.json`, '{'));
    const task = await restore(site, 'n1');
    expectDone(task);
    expect(JSON.stringify(task)).toContain('Switch its autostart on again.');
    expect(running(site)).toEqual([{ host: 'n1', data: [1] }]);
  }));

test('a VM that is deleted during a sync is not brought back', () =>
  withWeb({}, async (site) => {
    const { hypervisor, agent } = site.host('n3');
    // The sync has listed the VMs by then.
    const late = vi
      .spyOn(Object.getPrototypeOf(hypervisor) as typeof hypervisor, 'usage')
      .mockImplementationOnce(async () => {
        await hypervisor.destroy(uuid);
        await hypervisor.undefine(uuid);
        return await hypervisor.usage();
      });
    onTestFinished(() => late.mockRestore());
    await site.outcome(agent.startOwnVms());
    await site.wait(30);
    expect(running(site)).toEqual([]);
  }));
