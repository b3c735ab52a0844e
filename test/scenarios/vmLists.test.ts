import { expect, test } from 'vitest';
import { setDiskFault } from '../../src/embedded/breakage.ts';
import { stallDisk } from '../../src/embedded/testing/breakage.ts';
import { repository, type VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { recordSite } from '../../src/host/backup/run/recordSite.ts';
import { rememberedAutostart } from '../../src/host/copies/rememberedAutostart.ts';
import { missingVms } from '../../src/host/wanted/vmLists.ts';
import { startUnrecorded } from './run/chores.ts';
import { boot, expectDone, kill, power, restore, running, uuid, withWeb } from './run/web.ts';

const namingWeb = ({ letters }: VmwareSite) =>
  letters.filter(({ text }) => text.includes('Not seen running: web (n3).')).map(({ subject }) => subject);

const crash = ({ cluster }: VmwareSite) =>
  cluster.powerOf(cluster.host('n3').boot ?? expect.unreachable()).crash(uuid);

test('a VM that was started while its quorum disk was read-only fails over', () =>
  withWeb({}, async (site) => {
    await startUnrecorded(site, 'n3');
    await kill(site, 'n3');
    expect(running(site)).toHaveLength(1);
    const [host = ''] = site.runsOn('web');
    await power(site, host, 'shut-down');
    await boot(site, 'n3');
    expect(running(site)).toEqual([]);
  }));

test('one that cannot fail over is named, and can be left off', () =>
  withWeb({ local: true }, async (site) => {
    await startUnrecorded(site, 'n3');
    await kill(site, 'n3');
    expect(site.letters.find(({ subject }) => subject.includes('is down'))?.text).toContain('web');
    await site.order('n1', 'vm.decide', { uuids: [uuid], what: 'leave-off' });
    expect(await site.outcome(missingVms(site.host()))).toEqual([]);
  }));

test('a second mail names the VMs of a host that dies after its quorum disk', () =>
  withWeb({}, async (site) => {
    setDiskFault(site.cluster, 'n3', 'gone');
    await site.wait(300);
    expect(site.mails.join()).toContain('No host can mount the quorum disk of n3');
    expect(namingWeb(site)).toEqual([]);
    await kill(site, 'n3');
    await site.wait(600);
    expect(namingWeb(site)).toHaveLength(1);
  }));

test('a host that boots alone names the VMs that wait for quorum', () =>
  withWeb({}, async (site) => {
    for (const host of site.members) site.cluster.kill(host);
    await boot(site, 'n1');
    await site.wait(60);
    expect(namingWeb(site)).toEqual([expect.stringContaining('n1 has no quorum')]);
  }));

test.each([
  ['its quorum disk hangs', ({ cluster }: VmwareSite) => stallDisk(cluster, 'n3')],
  ['libvirt is dead', ({ cluster }: VmwareSite) => void (cluster.host('n3').hypervisorAnswers = false)],
])('a VM that crashes while %s is named', (_, fault) =>
  withWeb({}, async (site) => {
    fault(site);
    crash(site);
    await site.wait(420);
    expect(namingWeb(site)).toEqual([expect.stringContaining('n3 cannot restart its VMs')]);
  }),
);

test('a restore hands on the autostart that the dead host had', () =>
  withWeb({ local: true, autostart: true }, async (site) => {
    await kill(site, 'n3');
    expectDone(await restore(site, 'n1'));
    await site.wait(130);
    expect([...(await site.outcome(rememberedAutostart(site.host()))).values()]).toEqual(['web']);
  }));

test('the preview of a restore warns of the host that has left with the VM', () =>
  withWeb({}, async (site) => {
    await site.outcome(site.membership.remove('n3'));
    const { notes } = await site.order('n1', 'backup.previewRestore', {
      folder: repository,
      vm: uuid,
      point: site.points('web')[0]?.name ?? '',
      to: { kind: 'in-place', start: 'no' },
    });
    expect(notes.join()).toContain('n3 has left the cluster');
  }));

test('a host that continues alone does not go by its last list', () =>
  withWeb({}, async (site) => {
    await site.outcome(site.membership.shrink('n3'));
    await site.outcome(site.host('n3').hypervisor.shutdown(uuid));
    await site.wait(150);
    expect(await site.outcome(missingVms(site.host('n3')))).toEqual([]);
  }));

test('the record of the site has the VMs of other hosts, with the autostart that the cluster holds', () =>
  withWeb({ autostart: true }, async (site) => {
    const [file] = await site.outcome(
      recordSite({ host: site.host('n1'), images: {} }, [], { id: 'a', folder: repository }),
    );
    const { sites = [] } = await site.order('n1', 'backup.survey', { folder: repository, recent: 1 });
    for (const record of [JSON.parse(String(file?.bytes)), sites[0]])
      expect(record).toMatchObject({
        hosts: expect.arrayContaining(['n3']),
        vms: expect.arrayContaining([{ uuid, name: 'web', isOn: true, autostart: true }]),
      });
  }));
