import { expect, it } from 'vitest';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { vmwareSettings } from '../../src/host/cluster/vmware-access/settings.ts';

const web = { name: 'web', host: 'e1' };
const ofWeb = { folder: repository, vm: uuidOf('web') };
const to = { kind: 'vmware', host: 'e2', datastore: 'shared' } as const;
const failure = (work: Promise<unknown>) => work.then(() => undefined, toErrorInfo);
const needsConsolidation = (site: VmwareSite) => site.esxi.state('e1').vms[0]?.needsConsolidation;

it('brings a VM with snapshots back with the UUID of its disk, and gives a copy another', () =>
  VmwareSite.run(
    { hosts: [{ name: 'e1', freeLicence: true }, { name: 'e2' }], vms: [{ ...web, tracking: false }] },
    async (site) => {
      site.esxi.snapshot('web', 'mine');
      const { uuid } = site.esxi.diskOf('web').disk;
      const at = { ...ofWeb, point: (await site.backUp('web')).point.name };
      site.esxi.cutPower('e1');
      await site.work('restore', { ...at, to });
      await site.work('restore', { ...at, to: { ...to, name: 'copy' } });
      site.esxi.cutPower('e2');
      expect(site.esxi.state('e2').vms.map(({ disks }) => disks[0]?.uuid === uuid)).toEqual([true, false]);
    },
  ));

it('backs up a guest that cannot be quiesced, and does not call that point clean', () =>
  VmwareSite.run({ vms: [web] }, async (site) => {
    site.esxi.timing.quiesceLimitMs = 60_000;
    for (const [how, isOptional] of [
      ['hangs', true],
      ['ignored', true],
      ['ignored', false],
    ] as const) {
      site.esxi.set('e1', { quiescing: { web: how } });
      site.esxi.switches.quiescingIsOptional = isOptional;
      expect((await site.backUp('web')).point.consistency).toBe('crash');
    }
  }));

it('ends a backup and a restore before the next keeper takes them for leftovers', () =>
  VmwareSite.run({ vms: [web] }, async (site) => {
    const point = (await site.backUp('web')).point.name;
    site.esxi.diskOf('web').write(0, Buffer.alloc(2 ** 20, 'new'));
    site.esxi.timing.bytesPerMs = 5;
    const { backupWork, engine } = site.host();
    const tasks = Promise.all([
      failure(backupWork.do('back-up', { ...ofWeb, limit: 0 })),
      failure(backupWork.do('restore', { ...ofWeb, point, to: { ...to, name: 'copy' } })),
    ]);
    await site.wait(10);
    await site.outcome(vmwareSettings.change(engine, (settings) => ({ ...settings, home: 'n2' })));
    const ended = { message: expect.stringContaining('no longer looks after') };
    expect(await site.outcome(tasks)).toMatchObject([ended, ended]);
    await site.wait(30);
    expect([site.leftovers(), needsConsolidation(site), site.esxi.state('e2').vms]).toEqual([[], false, []]);
  }));

it('merges the delta that the NFC session of a dead keeper has kept', () =>
  VmwareSite.run({ vms: [web] }, async (site) => {
    Object.assign(site.esxi.timing, { bytesPerMs: 5, deadReaderMs: 240_000 });
    void failure(site.host().backupWork.do('back-up', { ...ofWeb, limit: 0 }));
    await site.wait(8);
    site.cluster.kill('n1');
    await site.wait(230);
    expect(needsConsolidation(site)).toBe(true);
    await site.wait(300);
    expect([site.leftovers(), site.esxi.diskOf('web').chain.length]).toEqual([[], 1]);
  }));
