import { describe, expect, test } from 'vitest';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { mustBeNew } from '../../src/host/backup/import/mustBeNew.ts';
import { missingVms } from '../../src/host/wanted/vmLists.ts';
import { onEsxi, redefine, vmcl, withOutdatedOnN3, withoutMetadata } from './run/admin.ts';
import { goBack, moveStorage, previewOn, startUnrecorded, withStores } from './run/chores.ts';
import { backUp, boot, expectDone, kill, ofWeb, power, running, uuid, withWeb } from './run/web.ts';

describe('the only copy of a VM', () => {
  test.each([false, true])(
    'fails over or is named after a storage move; it once came back from KVM: %s',
    (wasOnKvm) =>
      VmwareSite.run(withStores, async (site) => {
        await steps.protectHosts(site);
        if (wasOnKvm) await steps.moved(site).then(() => goBack(site));
        await moveStorage(site, 'shared');
        site.esxi.cutPower('e1');
        await site.wait(600);
        expect(site.runsOn('web')).toEqual(wasOnKvm ? [] : ['e2']);
        expect(site.mails.join().includes('web may be down')).toBe(wasOnKvm);
      }),
  );

  test('is named if it has lost its mark, and its host dies', () =>
    VmwareSite.run({ linux: {}, vms: [steps.web] }, async (site) => {
      await steps.moved(site);
      await site.wait(120);
      redefine(site, 'n2', withoutMetadata);
      await site.wait(150);
      site.letters.length = 0;
      await kill(site, 'n2');
      await site.wait(300);
      expect(site.letters.map(({ text }) => text).join()).toContain('web');
    }));
});

describe('the lists of VMs', () => {
  test('fail over an unrecorded start, although a host that was removed once had the VM', () =>
    withWeb({}, async (site) => {
      await kill(site, 'n3');
      await site.outcome(site.membership.remove('n3'));
      await site.wait(60);
      const [host = ''] = site.runsOn('web');
      await startUnrecorded(site, host);
      site.mails.length = 0;
      await kill(site, host);
      await site.wait(600);
      expect(running(site)).toHaveLength(1);
    }));

  test.each([false, true])(
    'do not start a VM that was left off; its start was unrecorded: %s',
    (isUnrecorded) =>
      withWeb({ local: true }, async (site) => {
        if (isUnrecorded) await startUnrecorded(site, 'n3');
        await kill(site, 'n3');
        await site.order('n1', 'vm.decide', { uuids: [uuid], what: 'leave-off' });
        await site.wait(60);
        await boot(site, 'n3');
        expect(running(site)).toEqual([]);
      }),
  );

  test('miss a VM that was left off on no host', () =>
    withWeb({ local: true }, async (site) => {
      await kill(site, 'n3');
      await site.order('n1', 'vm.decide', { uuids: [uuid], what: 'leave-off' });
      await site.wait(400);
      expect(await site.outcome(missingVms(site.host('n2')))).toEqual([]);
    }));
});

describe('a restore', () => {
  test('warns of an autostart that was left to libvirt', () =>
    withWeb({ local: true, autostart: true }, async (site) => {
      expect(await vmcl(site, 'n3', 'autostart keep web')).toMatch(/^0/);
      await site.wait(150);
      await kill(site, 'n3');
      expect((await previewOn(site, 'n1')).notes.join()).toMatch(
        /runs twice once n3 boots.*vmcl autostart keep/,
      );
    }));

  test('says that its point is of a copy that was given up', () =>
    withWeb({ local: true }, async (site) => {
      await withOutdatedOnN3(site);
      expectDone(await backUp(site, 'n1'));
      await power(site, 'n1', 'shut-down');
      expect(await vmcl(site, 'n3', 'copies choose web --host n3 --yes')).toMatch(/^0/);
      await power(site, 'n3', 'start');
      await kill(site, 'n3');
      const own = await previewOn(site, 'n2', site.points('web')[0]?.name);
      expect(own.notes.join()).not.toContain('given up');
      expect((await previewOn(site, 'n2')).notes.join()).toContain('given up');
    }));

  test('warns of the ESXi host that was removed while it ran the VM', () =>
    VmwareSite.run(onEsxi, async (site) => {
      const { point } = await site.backUp('web');
      await site.wait(60);
      await site.order('n1', 'vmware.remove', { name: 'e1' });
      await site.wait(30);
      const to = { kind: 'vmware', host: 'e2', datastore: 'local2' } as const;
      const { notes } = await site.work('preview-restore', {
        folder: repository,
        vm: uuid,
        point: point.name,
        to,
      });
      expect(notes.join()).toContain('If another VMware host has');
    }));
});

describe('an import', () => {
  test('is refused while the VM runs on an ESXi host whose API hangs', () =>
    VmwareSite.run(onEsxi, async (site) => {
      await site.backUp('web');
      await site.wait(30);
      site.esxi.set('e1', { hostdHangs: true });
      await site.wait(150);
      await expect(previewOn(site, 'n1')).rejects.toThrow('may still run on e1');
      await expect(site.outcome(mustBeNew(site.host(), ofWeb.vm))).rejects.toThrow('e1');
    }));

  test('warns of the host that has left with the VM', () =>
    withWeb({}, async (site) => {
      await site.outcome(site.membership.remove('n3'));
      expect(JSON.stringify(await site.outcome(mustBeNew(site.host(), ofWeb.vm)))).toContain('n3');
    }));
});
