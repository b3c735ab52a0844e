import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { initialPolicy, type VmRule } from '../../src/contract/cluster/policy.ts';
import { plainImages } from '../../src/embedded/backup/plainImages.ts';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { makeRepository } from '../../src/host/backup/targets/repository/folder/place.ts';
import { onEsxi, restoreToShared, told } from './run/admin.ts';
import { goBack, reboot } from './run/chores.ts';
import { backUp, boot, expectDone, kill, running, uuid } from './run/web.ts';

describe('a failover to KVM', () => {
  test('passes over a restore point that is known to be damaged', () =>
    VmwareSite.run(onEsxi, async (site) => {
      await steps.protectHosts(site);
      site.write('web');
      await steps.allowKvm(site);
      site.write('web');
      const { point } = await site.backUp('web');
      const image = site.cluster.at(`${repository}/${uuid}/${point.name}/sda.raw`);
      const bytes = readFileSync(image);
      bytes.write('6 6', 8192);
      writeFileSync(image, bytes);
      const { problems } = await site.work('verify', { folder: repository, vm: uuid, point: point.name });
      expect(problems).toHaveLength(1);
      await site.wait(150);
      site.esxi.cutPower('e1');
      await site.wait(900);
      expect(running(site)).toMatchObject([{ data: [1] }]);
    }));

  test('takes the copy in a second repository of the point that Go back has returned to', () =>
    VmwareSite.run(onEsxi, async (site) => {
      const folder = '/shared/second';
      await makeRepository(
        plainImages((path) => site.cluster.at(path)),
        site.cluster.at(folder),
        true,
      );
      const repositories = [
        { name: 'Main', folder: repository },
        { name: 'Second', folder },
      ];
      await site.order('n1', 'backup.set', {
        settings: { repositories, jobs: [] },
        revision: 1,
        editedBy: 'admin',
      });
      const retention = { last: 5, days: 0, weeks: 0, months: 0, years: 0 };
      const copy = () =>
        site.work('copy', { folder: repository, toFolder: folder, vm: uuid, limit: 0, retention });
      await steps.protectHosts(site);
      await site.order('n1', 'vmware.toKvm', {
        uuids: [uuid],
        target: { to: 'n2', folder: vmFolder, repository: 'Second' },
      });
      site.write('web');
      await steps.moved(site);
      await copy();
      await site.wait(120);
      site.write('web');
      expectDone(await backUp(site, 'n2'));
      await goBack(site);
      await copy();
      site.esxi.cutPower('e1');
      await site.wait(600);
      expect(running(site)).toMatchObject([{ data: [1] }]);
    }));

  test('is still possible after a switch whose target has died', () =>
    VmwareSite.run(onEsxi, async (site) => {
      await steps.protectHosts(site);
      await steps.allowKvm(site);
      await steps.ready(site);
      site.write('web');
      await steps.order(site, { kind: 'switch' });
      await steps.untilMove(site, ({ offAt }) => offAt !== undefined);
      await kill(site, 'n2');
      await boot(site, 'n2');
      site.esxi.cutPower('e1');
      await site.wait(600);
      expect(running(site)).toMatchObject([{ data: [1] }]);
    }));
});

describe('a rule of an ESXi VM', () => {
  const setRule = (site: VmwareSite, rule: VmRule) =>
    site.order('n1', 'policy.set', {
      policy: { ...initialPolicy, rules: { ...initialPolicy.rules, vms: { [uuid]: rule } } },
      editedBy: 'admin',
    });

  test('to leave it down does not end its held autostart', () =>
    VmwareSite.run(onEsxi, async (site) => {
      await setRule(site, { restart: 'leave-down' });
      await steps.protectHosts(site);
      await site.wait(60);
      await reboot(site, 'e1');
      expect(site.runsOn('web')).toEqual(['e1']);
    }));

  test.each(['moved', 'restored'])('that allows no Linux host is reported once it is %s there', (how) =>
    VmwareSite.run(onEsxi, async (site) => {
      await setRule(site, { allowedHosts: ['e1', 'e2'] });
      await steps.protectHosts(site);
      if (how === 'moved') await steps.moved(site);
      else {
        await site.backUp('web');
        await site.wait(30);
        site.esxi.cutPower('e1');
        await site.wait(60);
        await restoreToShared(site, 'n2');
      }
      await site.wait(300);
      expect(await told(site)).toContain('vmware-rule-outdated');
    }),
  );
});
