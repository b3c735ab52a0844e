import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import {
  allowKvm,
  definedOn,
  localStores,
  moved,
  order,
  protectHosts,
  runsOn,
  small,
  untilMove,
  watched,
  web,
} from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';

const onKvm = (test: (site: VmwareSite) => Promise<void>): Promise<void> =>
  VmwareSite.run({ ...small, vms: [web] }, async (site) => {
    await moved(site);
    await test(site);
  });

function deleteFiles(site: VmwareSite, part: string): void {
  const { files } = site.esxi.datastore('shared');
  for (const path of files.keys()) if (path.includes(part)) files.delete(path);
}

const mishaps: [string, (site: VmwareSite) => void][] = [
  ['the old folder is deleted', (site) => deleteFiles(site, '/web/')],
  ['the data of a disk are deleted', (site) => deleteFiles(site, '-flat.vmdk')],
  ['the host is dead', (site) => site.esxi.cutPower('e1')],
  ['the host is in maintenance', (site) => site.esxi.setMaintenance('e1', true)],
  ['the datastore is gone', (site) => site.esxi.setStorage('e1', false)],
];

describe.each(mishaps)('Go back, if %s,', (_name, happen) => {
  it('is refused', () =>
    onKvm(async (site) => {
      happen(site);
      await expect(order(site, { kind: 'go-back' })).rejects.toThrow('web cannot go back to e1');
      expect([runsOn(site), (await site.section()).moves]).toMatchObject([['n2'], [{ phase: 'moved' }]]);
    }));

  it.each(['check', 'stop', 'register'])('leaves the VM running on KVM from the step %s', (step) =>
    onKvm(async (site) => {
      await order(site, { kind: 'go-back' });
      if (step !== 'check') await untilMove(site, ({ back }) => back?.step === step);
      happen(site);
      await watched(site, 240);
      expect([runsOn(site), (await site.section()).moves]).toMatchObject([['n2'], [{ phase: 'moved' }]]);
      expect(site.mails.join()).toContain('web stays on KVM');
    }),
  );
});

describe('Go back', () => {
  it('keeps the definition on KVM until the old VM runs', () =>
    onKvm(async (site) => {
      await order(site, { kind: 'go-back' });
      await site.wait(120, () => definedOn(site).length === 0);
      expect([runsOn(site), definedOn(site)]).toEqual([['e1'], []]);
      await site.wait(180);
      expect(site.mails).toEqual([]);
    }));

  it('can be cancelled while the guest shuts down', () =>
    onKvm(async (site) => {
      await order(site, { kind: 'go-back' });
      await untilMove(site, ({ back }) => back?.step === 'stop');
      await site.wait(1);
      await order(site, { kind: 'cancel' });
      await watched(site, 180);
      expect(await site.section()).toMatchObject({ moves: [{ phase: 'moved' }], problems: [] });
      expect(runsOn(site)).toEqual(['n2']);
    }));

  it('does not start the copy on KVM while a silent host may run the old one', () =>
    onKvm(async (site) => {
      await order(site, { kind: 'go-back' });
      await site.wait(120, () => site.esxi.runsOn('web').length > 0);
      site.esxi.set('e1', { connected: false });
      await watched(site, 600);
      expect([runsOn(site), definedOn(site)]).toEqual([['e1'], ['n2']]);
      await order(site, { kind: 'forget' });
    }));

  it('does not lie in wait for the dead host of a failover', () =>
    VmwareSite.run({ ...small, vms: [web], datastores: localStores }, async (site) => {
      await protectHosts(site, ['e1']);
      await allowKvm(site);
      site.esxi.cutPower('e1');
      await site.wait(150);
      const { backupWork } = site.host('n2');
      const vm = { folder: repository, vm: uuidOf('web') };
      const { point } = await site.outcome(backupWork.do('back-up', { ...vm, limit: 0 }, {}));
      await expect(order(site, { kind: 'go-back' })).rejects.toThrow('web cannot go back to e1');
      const to = { kind: 'in-place', folder: vmFolder, start: 'at-once' } as const;
      await site.outcome(backupWork.do('restore', { ...vm, point: point.name, to }, {}));
      site.esxi.powerOn('e1', 30_000);
      await watched(site, 300);
      expect(runsOn(site)).toEqual(['n2']);
      await order(site, { kind: 'go-back' });
      await watched(site, 180);
      expect([runsOn(site), definedOn(site)]).toEqual([['e1'], []]);
    }));

  it('allows a second move, which overwrites nothing', () =>
    onKvm(async (site) => {
      const disk = (name: string): Promise<Buffer> => readFile(site.cluster.at(`${vmFolder}/${name}.raw`));
      await order(site, { kind: 'go-back' });
      await site.phase('web', undefined);
      await site.wait(40);
      const first = await disk('web-sda');
      const old = site.esxi.diskOf('web');
      await moved(site);
      expect((await disk('web-sda')).equals(first)).toBe(true);
      expect((await disk('web-sda-2')).equals(old.read(0, old.size))).toBe(true);
      expect(runsOn(site)).toEqual(['n2']);
    }));
});
