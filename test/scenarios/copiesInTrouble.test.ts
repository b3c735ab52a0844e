import { expect, test } from 'vitest';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { mustBeNew } from '../../src/host/backup/import/mustBeNew.ts';
import { withHost } from '../../src/host/cluster/vmware-access/reach.ts';
import { entryPath } from '../../src/host/store/register/entryFiles.ts';
import { writeAtomically } from '../../src/host/util/atomicFile.ts';
import { namesIn, readIfExists } from '../../src/host/util/filesIfThere.ts';
import {
  fillSystemDisk,
  onEsxi,
  onSingle,
  redefine,
  restoreToShared,
  vmcl,
  withOutdatedOnN3,
  withoutMetadata,
} from './run/admin.ts';
import { backUp, boot, expectDone, kill, ofWeb, power, restore, running, uuid, withWeb } from './run/web.ts';

test('choosing a copy that has lost its mark leaves the old original outdated', () =>
  withWeb({ local: true, autostart: true }, async (site) => {
    await withOutdatedOnN3(site);
    redefine(site, 'n1', withoutMetadata);
    await site.wait(60);
    expect(await vmcl(site, 'n1', 'copies choose web --host n1 --yes')).toMatch(/^0/);
    await site.wait(60);
    await kill(site, 'n3');
    await kill(site, 'n1');
    await boot(site, 'n3');
    await boot(site, 'n1');
    expect(running(site)).toEqual([{ host: 'n1', data: [1, 3] }]);
  }));

test.each(['n1', 'n3'])('a VM fails over although %s had a full system disk during its roll-back', (full) =>
  VmwareSite.run({ linux: {}, vms: [steps.web] }, async (site) => {
    await steps.moved(site);
    await site.wait(120);
    expectDone(await backUp(site, 'n2'));
    fillSystemDisk(site, full);
    await restoreToShared(site, 'n2');
    await site.wait(60);
    await kill(site, 'n2');
    await site.wait(600);
    expect(site.runsOn('web')).toHaveLength(1);
  }),
);

test('a damaged entry on a single host does not start the outdated copy', () =>
  VmwareSite.run(onSingle, async (site) => {
    await steps.protectHosts(site, ['e1']);
    await site.backUp('web');
    await site.wait(30);
    site.esxi.cutPower('e1');
    await site.wait(60);
    await restoreToShared(site, 'n1');
    await site.outcome(entryPath(site.host(), uuid).then((path) => writeAtomically(path, '{')));
    await site.wait(330);
    await power(site, 'n1', 'shut-down');
    site.esxi.powerOn('e1', 30_000);
    await site.wait(200);
    expect(site.runsOn('web')).toEqual([]);
  }));

test('a failover to KVM does not start the data that Go back has discarded', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.protectHosts(site);
    site.write('web');
    await steps.allowKvm(site);
    await steps.moved(site);
    await site.wait(120);
    site.write('web');
    expectDone(await backUp(site, 'n2'));
    await steps.order(site, { kind: 'go-back' });
    await site.phase('web', undefined);
    await site.wait(60);
    site.esxi.cutPower('e1');
    await site.wait(600);
    expect(running(site)).toMatchObject([{ data: [1] }]);
  }));

test('a failover to KVM does not undo a restore on ESXi', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.protectHosts(site);
    site.write('web');
    await steps.allowKvm(site);
    site.write('web');
    await site.backUp('web');
    await site.wait(30);
    await steps.act(site, 'e1', 'force-off');
    const id = site.esxi.state('e1').vms[0]?.id ?? '';
    await site.outcome(withHost(site.host(), 'e1', ({ vmware }) => vmware.unregister(id)));
    const to = { kind: 'vmware', host: 'e1', datastore: 'local' } as const;
    await site.work('restore', {
      folder: repository,
      vm: uuid,
      point: site.points('web')[0]?.name ?? '',
      to,
    });
    await site.wait(20);
    expect(await steps.act(site, 'e1', 'start')).toBeUndefined();
    await site.wait(60);
    site.esxi.cutPower('e1');
    await site.wait(600);
    expect(running(site)).toMatchObject([{ data: [1] }]);
  }));

test('an outdated copy on a Linux host does not prevent a failover to KVM', () =>
  VmwareSite.run(onEsxi, async (site) => {
    await steps.protectHosts(site);
    await site.backUp('web');
    await site.wait(30);
    site.esxi.cutPower('e1');
    await site.wait(60);
    await restoreToShared(site, 'n3');
    site.esxi.powerOn('e1', 30_000);
    await site.wait(120);
    await power(site, 'n3', 'shut-down');
    expect(await vmcl(site, 'n1', 'copies choose web --host e1 --yes')).toMatch(/^0/);
    await site.wait(20);
    expect(await steps.act(site, 'e1', 'start')).toBeUndefined();
    await steps.allowKvm(site);
    await site.wait(60);
    site.esxi.cutPower('e1');
    await site.wait(600);
    expect(site.runsOn('web')).toEqual(['n2']);
  }));

test('a paused outdated copy is not resumed beside the VM', () =>
  withWeb({ local: true }, async (site) => {
    await withOutdatedOnN3(site);
    await site.outcome(site.host('n3').hypervisor.start(uuid));
    await site.outcome(site.host('n3').hypervisor.pause(uuid));
    site.cluster.guests.doubleStarts.length = 0;
    const answer = await site.order('n3', 'vm.power', { uuids: [uuid], action: 'resume', by: 'admin' });
    expect(JSON.stringify(answer)).toContain('problem');
  }));

test('an import warns that it outdates the VM of a host that is off', () =>
  withWeb({ local: true }, async (site) => {
    await kill(site, 'n3');
    expect(await site.outcome(mustBeNew(site.host(), ofWeb.vm))).toMatchObject([{ id: 'copy-outdated' }]);
  }));

test('vmcl copies finds a VM by its new name', () =>
  withWeb({ local: true }, async (site) => {
    await withOutdatedOnN3(site);
    await power(site, 'n1', 'shut-down');
    for (const host of ['n1', 'n3']) redefine(site, host, (xml) => xml.replace('<name>web<', '<name>shop<'));
    await site.wait(150);
    expect(await vmcl(site, 'n3', 'copies remove shop --host n3')).toMatch(/^0/);
  }));

test('a host that is removed and added again keeps its copy outdated', () =>
  withWeb({ local: true, autostart: true }, async (site) => {
    await withOutdatedOnN3(site);
    await power(site, 'n1', 'shut-down');
    await site.outcome(site.membership.remove('n3'));
    await site.outcome(site.membership.add('n3'));
    await site.wait(60);
    await power(site, 'n3', 'start');
    expect(running(site)).toEqual([]);
  }));

test('a host that returns with a full system disk does not start its outdated copy', () =>
  withWeb({ local: true, autostart: true }, async (site) => {
    await kill(site, 'n3');
    expectDone(await restore(site, 'n1', 'no'));
    fillSystemDisk(site, 'n3');
    await boot(site, 'n3');
    await site.wait(300);
    expect(running(site)).toEqual([]);
  }));

test('the VM of a dead host waits for a host with a full system disk, which is named', () =>
  withWeb({ local: true }, async (site) => {
    fillSystemDisk(site, 'n2');
    await kill(site, 'n3');
    expect((await restore(site, 'n1')).error?.cause).toContain('n2 cannot write to its system disk');
  }));

test('a keeper that boots does not report that a copy runs on a dead host', () =>
  VmwareSite.run(onSingle, async (site) => {
    await site.backUp('web');
    site.esxi.cutPower('e1');
    await site.wait(60);
    await restoreToShared(site, 'n1');
    await site.wait(60);
    expect(site.mails.join()).not.toContain('runs on e1');
    await kill(site, 'n1');
    await boot(site, 'n1');
    expect(site.mails.join()).not.toContain('runs on e1');
  }));

test('a restored VM that runs elsewhere leaves its host, also if the clock was set back', () =>
  withWeb({ autostart: true }, async (site) => {
    expectDone(await restore(site, 'n3'));
    await site.wait(30);
    site.clock.adjust(-3_600_000);
    await site.wait(150);
    await kill(site, 'n3');
    await boot(site, 'n3');
    await site.wait(300);
    expect(steps.definedOn(site)).toHaveLength(1);
  }));

test('an outdated copy gets no single disk rolled back, and leaves its TPM state when it is removed', () =>
  withWeb({ local: true }, async (site) => {
    await withOutdatedOnN3(site);
    await power(site, 'n1', 'shut-down');
    const to = { kind: 'in-place' as const, start: 'no' as const, disks: ['vda'] };
    const point = site.points('web')[0]?.name ?? '';
    await expect(
      site.order('n3', 'backup.previewRestore', { folder: repository, vm: uuid, point, to }),
    ).rejects.toThrow('its copy here is outdated');
    site.cluster
      .host('n3')
      .domains.get(uuid)
      ?.content.tpm.push({ path: 'tpm2/state', bytes: Buffer.from('keys') });
    expect(await vmcl(site, 'n3', 'copies remove web --host n3 --yes')).toMatch(/^0/);
    const folder = `${site.host('n3').paths.state}/outdated-copies`;
    const [saved] = await site.outcome(namesIn(folder));
    expect(await site.outcome(readIfExists(`${folder}/${saved}/tpm/tpm2/state`))).toBe('keys');
  }));

test('an entry that a full system disk has refused is saved once there is room', () =>
  withWeb({}, async (site) => {
    const { files } = site.cluster.options;
    const open = files.open.bind(files);
    fillSystemDisk(site, 'n1');
    expectDone(await restore(site, 'n3'));
    await site.wait(30);
    files.open = open;
    await site.wait(320);
    expect(await site.outcome(entryPath(site.host(), uuid).then(readIfExists))).toContain('"current"');
  }));
