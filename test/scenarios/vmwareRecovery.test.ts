import { describe, expect, it } from 'vitest';
import type { BackupWorkParams } from '../../src/contract/backups/backupWork.ts';
import { setDiskFault } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import {
  repository,
  type SiteDescription,
  VmwareSite,
  vmFolder,
} from '../../src/embedded/testing/vmwareSite.ts';
import { observedVms } from '../../src/host/api/monitoring/observed.ts';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { vmwareSettings } from '../../src/host/cluster/vmware-access/settings.ts';
import { rehearseEsxi } from '../../src/host/vmware/failover/admin.ts';
import { giveMoveCommand } from '../../src/host/vmware/moves/commands.ts';

const web = { name: 'web', host: 'e1', autostart: true };
const db = { name: 'db', host: 'e1' };
const uuids = [uuidOf('web')];
const target = { to: 'n2', folder: vmFolder, repository: 'Main' };
const datastores = [
  { name: 'local', hosts: ['e1'] },
  { name: 'local2', hosts: ['e2'] },
];

/** All ESXi hosts are protected, and web runs on e1. */
const withSite = (
  { boards = [], ...description }: SiteDescription & { boards?: string[] },
  test: (site: VmwareSite) => Promise<void>,
): Promise<void> =>
  VmwareSite.run({ vms: [web], linux: {}, ...description }, async (site) => {
    await site.order('n1', 'vmware.protect', {
      hosts: [...site.esxi.hosts.keys()],
      boards: Object.fromEntries(boards.map((name) => [name, site.esxi.boardOf(name)])),
    });
    await site.wait(15);
    await test(site);
    expect(site.starts.filter(({ alsoRunsOn }) => alsoRunsOn.length > 0)).toEqual([]);
  });

async function allowKvm(site: VmwareSite): Promise<void> {
  await site.backUp('web');
  await site.order('n1', 'vmware.toKvm', { uuids, target });
  await site.wait(15);
}

async function reboot(site: VmwareSite, host: string): Promise<void> {
  site.esxi.shutDown(host);
  site.esxi.powerOn(host, 40_000);
  await site.wait(80);
}

const problems = async (site: VmwareSite, host = 'n1'): Promise<string[]> =>
  (await site.section(host)).problems.map(({ id }) => id);

describe('a VM that is restored after its host has died', () => {
  async function loseAndRestore(
    site: VmwareSite,
    on: string,
    to: BackupWorkParams<'restore'>['to'],
  ): Promise<void> {
    const { point } = await site.backUp('web');
    site.esxi.cutPower('e1');
    await site.wait(60);
    expect(await problems(site)).toContain('vmware-vms-down');
    await site.outcome(
      site
        .host(on)
        .backupWork.do('restore', { folder: repository, vm: uuidOf('web'), point: point.name, to }, {}),
    );
    await site.wait(10);
    expect(await problems(site)).not.toContain('vmware-vms-down');
    expect(site.mails.join()).toContain('It has not restarted web');
  }

  it('does not start from its old disks while the copy on KVM is still off', () =>
    withSite({ datastores }, async (site) => {
      await loseAndRestore(site, 'n2', { kind: 'in-place', folder: vmFolder, start: 'no' });
      site.esxi.powerOn('e1', 30_000);
      await site.wait(90);
      expect(site.runsOn('web')).toEqual([]);
      await site.order('n2', 'vm.power', { uuids, action: 'start' });
      expect(site.runsOn('web')).toEqual(['n2']);
    }));

  it('does not start from its old disks while the copy on KVM fails over', () =>
    withSite({ datastores }, async (site) => {
      await loseAndRestore(site, 'n2', { kind: 'in-place', folder: vmFolder, start: 'when-complete' });
      site.esxi.powerOn('e1', 30_000);
      await site.wait(31);
      site.cluster.kill('n2');
      await site.wait(120);
      expect(site.runsOn('web')).toEqual([expect.stringMatching(/n1|n3/)]);
    }));

  it('does not start from its old disks when the copy on ESXi is shut down, which inherits the autostart', () =>
    withSite({ datastores }, async (site) => {
      await loseAndRestore(site, 'n1', { kind: 'vmware', host: 'e2', datastore: 'local2' });
      await site.order('n1', 'vmware.act', { host: 'e2', uuids, action: 'start' });
      site.esxi.powerOn('e1', 30_000);
      await site.wait(70);
      site.esxi.shutDownVm('web', 'e2');
      await site.wait(60);
      expect(site.runsOn('web')).toEqual([]);
      await reboot(site, 'e2');
      expect(site.runsOn('web')).toEqual(['e2']);
      await site.order('n1', 'vmware.protect', { hosts: [] });
      await site.wait(15);
      expect(['e1', 'e2'].map((host) => site.esxi.state(host).vms[0]?.autostart)).toEqual([false, true]);
    }));

  it('loses the autostart of its old copy once that host answers, protected or not', () =>
    VmwareSite.run({ vms: [web], datastores, linux: {} }, async (site) => {
      const { point } = await site.backUp('web');
      site.esxi.cutPower('e1');
      await site.wait(40);
      const to = { kind: 'in-place', folder: vmFolder, start: 'no' } as const;
      await site.work('restore', { folder: repository, vm: uuidOf('web'), point: point.name, to });
      site.esxi.powerOn('e1', 30_000);
      await site.wait(55);
      expect(site.esxi.state('e1').vms).toMatchObject([{ autostart: false }]);
    }));
});

describe('a failover to KVM', () => {
  it('leaves nothing that starts, although its move and the protection are removed', () =>
    withSite({ datastores, boards: ['e1'] }, async (site) => {
      await allowKvm(site);
      site.esxi.cutPower('e1');
      await site.wait(90);
      await site.outcome(giveMoveCommand(site.host(), { kind: 'forget', uuids }, 'admin'));
      await site.order('n1', 'vmware.protect', { hosts: [] });
      site.esxi.powerOn('e1', 30_000);
      await site.wait(70);
      await reboot(site, 'e1');
      expect([site.runsOn('web'), site.esxi.state('e1').vms]).toEqual([['n2'], []]);
    }));

  it('does not replace a copy that is defined there, although no record names it', () =>
    withSite(
      { linux: { vms: [{ name: 'web', host: 'n3', running: false }] }, datastores, boards: ['e1'] },
      async (site) => {
        await site.order('n1', 'vmware.toKvm', { uuids, target });
        site.esxi.cutPower('e1');
        await site.wait(60);
        expect([site.runsOn('web'), (await site.section()).moves]).toEqual([[], []]);
        expect(site.letters.map(({ text }) => text).join()).toContain('n3 has this VM already');
      },
    ));

  it.each([[['e1']], [['e1', 'e2']]])(
    'does not cut the power of %o for four minutes without management network',
    (names) =>
      withSite({ hosts: names.map((name) => ({ name })), vms: [web, db], boards: names }, async (site) => {
        await allowKvm(site);
        for (const name of names) site.esxi.set(name, { connected: false });
        await site.wait(240);
        expect(site.mails.filter((mail) => mail.includes('will cut the power of e1'))).toHaveLength(1);
        for (const name of names) site.esxi.set(name, { connected: true });
        await site.wait(90);
        expect([site.runsOn('web'), site.runsOn('db'), await problems(site)]).toEqual([['e1'], ['e1'], []]);
      }),
  );
});

describe('autostart that Minime holds', () => {
  it('is back when the host is removed at once after its protection', () =>
    withSite({ datastores }, async (site) => {
      expect(site.esxi.state('e1').vms).toMatchObject([{ autostart: false }]);
      await site.order('n1', 'vmware.protect', { hosts: [] });
      await site.order('n1', 'vmware.remove', { name: 'e1' });
      expect(site.esxi.state('e1').vms).toMatchObject([{ autostart: true }]);
    }));

  it.each(['n1', 'n3'])('starts the VM after a reboot, with %s as the home of the keeper', (home) =>
    withSite({}, async (site) => {
      await allowKvm(site);
      await site.outcome(vmwareSettings.change(site.host().engine, (all) => ({ ...all, home })));
      await site.wait(15);
      site.esxi.shutDownVm('web');
      await site.wait(15);
      await reboot(site, 'e1');
      expect(site.esxi.state('e1').vms).toMatchObject([{ autostart: false, power: 'on' }]);
    }),
  );
});

it('starts a VM again that its new host has forgotten in a power cut of the whole site', () =>
  withSite({}, async (site) => {
    const { esxi, cluster } = site;
    esxi.set('e2', { failsToSave: true });
    esxi.cutPower('e1');
    await site.wait(70);
    expect(site.runsOn('web')).toEqual(['e2']);
    for (const name of cluster.hosts.keys()) cluster.kill(name);
    esxi.cutPower('e2');
    esxi.powerOn('e2', 40_000);
    await site.wait(45);
    expect(esxi.state('e2').vms).toEqual([]);
    for (const name of cluster.hosts.keys()) cluster.powerOn(name);
    await site.wait(120);
    expect(site.runsOn('web')).toEqual(['e2']);
  }));

it('reports a keeper without a quorum disk, and hands on its role with what it knew', () =>
  withSite({}, async (site) => {
    setDiskFault(site.cluster, 'n1', 'gone');
    await site.until((section) => section.problems.some(({ id }) => id === 'vmware-no-keeper'), 'n3');
    site.esxi.cutPower('e1');
    await site.wait(150);
    expect([site.runsOn('web'), await problems(site, 'n3')]).toEqual([['e2'], []]);
    expect(
      site.mails.filter((mail) => /Nobody looks after|n2 takes over the VMware/.test(mail)),
    ).toHaveLength(2);
  }));

it('ends a planned stop when the host is back and out of maintenance, and reports its next silence', () =>
  withSite({}, async (site) => {
    const { esxi } = site;
    await site.order('n1', 'vmware.planStop', { name: 'e1', stopped: true });
    esxi.shutDownVm('web');
    esxi.setMaintenance('e1', true);
    await site.wait(10);
    await reboot(site, 'e1');
    expect(await problems(site)).toEqual(['vmware-stop-planned']);
    esxi.setMaintenance('e1', false);
    await site.order('n1', 'vmware.act', { host: 'e1', uuids, action: 'start' });
    await site.wait(10);
    expect(await problems(site)).toEqual([]);
    esxi.cutPower('e1');
    await site.wait(70);
    expect(site.runsOn('web')).toEqual(['e2']);
    expect(site.mails.filter((mail) => mail.endsWith('e1 does not answer.'))).toHaveLength(2);
  }));

it('shows a VM of ESXi to monitors, and withholds the ping while it is down', () =>
  withSite({ datastores }, async (site) => {
    const channels = { email: null, webhook: null, ping: { url: 'https://monitor.invalid/ping' } };
    await site.outcome(setNotifications(site.host(), channels, { revision: 1, by: 'admin' }));
    const monitored = async (): Promise<object> => {
      await site.wait(60);
      site.events.length = 0;
      await site.wait(125);
      const vms = observedVms(await site.health());
      return { vms, pings: site.events.some(({ text }) => text.includes('ping at')) };
    };
    site.esxi.cutPower('e1');
    expect(await monitored()).toMatchObject({ pings: false, vms: [{ isWanted: true, isRunning: false }] });
    site.esxi.powerOn('e1', 10_000);
    expect(await monitored()).toMatchObject({ pings: true, vms: [{ name: 'web', isRunning: true }] });
  }));

it('finds in a dry run what only the failover itself refuses', () =>
  VmwareSite.run({ vms: [web] }, async (site) => {
    await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
    site.esxi.add({ vms: [{ name: 'twin', host: 'e2', uuid: uuidOf('web') }] });
    await site.wait(10);
    expect((await site.outcome(rehearseEsxi(site.host(), 'e1'))).vms).toMatchObject([
      { name: 'web', outcome: 'stays-down', reasons: ['Another VM with its UUID runs on e2.'] },
    ]);
  }));

it('remembers a VM that is down while a single host grows, its home leaves, and the cluster shrinks', () =>
  withSite({ datastores, vms: [db] }, async (site) => {
    const { esxi, membership } = site;
    await site.outcome(membership.shrink('n1'));
    await site.wait(15);
    esxi.cutPower('e1');
    await site.wait(40);
    for (const [change, keeper] of [
      [() => membership.grow(['n2', 'n3']), 'n1'],
      [() => membership.remove('n1'), 'n2'],
      [() => membership.shrink('n3'), 'n3'],
    ] as const) {
      await site.outcome(change());
      await site.wait(30);
      expect(await problems(site, keeper)).toContain('vmware-vms-down');
    }
    esxi.powerOn('e1', 10_000);
    await site.wait(40);
    expect(site.runsOn('db')).toEqual(['e1']);
    expect(site.mails.filter((mail) => mail.includes('e1 failed'))).toHaveLength(1);
  }));
