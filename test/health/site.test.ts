import { expect, it } from 'vitest';
import { problemId } from '../../src/contract/cluster/acknowledgement.ts';
import { setStartFault } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { acceptanceId } from '../../src/health/coverage/risk.ts';
import { metricsOf } from '../../src/host/api/monitoring/metrics.ts';
import { verdictOf } from '../../src/host/api/monitoring/pluginOutput.ts';
import { jobFor } from '../../src/host/api/monitoring/testing/statuses.ts';

const linux = {
  vms: [
    { name: 'billing', host: 'n2', running: false },
    { name: 'wiki', host: 'n3' },
  ],
};
const both = { linux, vms: [{ name: 'web', host: 'e1' }] };

async function backUpOnly(site: VmwareSite, name: string): Promise<void> {
  const jobs = [jobFor({ kind: 'only', vms: [uuidOf(name)] }, { repository: 'Main' })];
  const settings = { repositories: [{ name: 'Main', folder: repository }], jobs };
  await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
  await site.wait(130);
}

const find = async (site: VmwareSite, id: string) =>
  (await site.health()).problems.find((one) => one.id === id);

it('counts the VMs of both platforms once, and lets the admin accept them one by one', () =>
  VmwareSite.run(both, async (site) => {
    await backUpOnly(site, 'billing');
    const series: string[] = [];
    for (const host of site.members)
      series.push(
        ...(metricsOf(await site.health(host)).match(/^minime_vm_backed_up.*/gm) ?? []).map((line) =>
          line.replace(/.*vm="(\w+).*}/, '$1'),
        ),
      );
    expect(series).toEqual(['web 0', 'billing 1', 'wiki 0']);

    const id = 'backup-vms-in-no-job';
    for (const [name, open] of [
      ['web', 'web, wiki'],
      ['wiki', 'wiki'],
    ] as const) {
      expect((await find(site, id))?.title).toBe(`${open}: in no backup job`);
      const word = {
        problem: acceptanceId(id),
        title: '',
        severity: 'warning' as const,
        accepted: [uuidOf(name)],
      };
      await site.order('n2', 'problems.accept', { problems: [word], by: 'admin' });
    }
    expect(await find(site, id)).toBeUndefined();
    await site.order('n2', 'problems.withdraw', { problems: [acceptanceId(id)] });
    expect(await find(site, id)).toBeDefined();
  }));

it('notifies once of a job whose VM was defined anew', () =>
  VmwareSite.run({ linux, hosts: [], vms: [] }, async (site) => {
    await backUpOnly(site, 'billing');
    const { domains } = site.cluster.host('n2');
    const [old] = domains.values();
    domains.clear();
    domains.set(uuidOf('anew'), { ...old, uuid: uuidOf('anew') });
    await site.wait(2100);
    expect(await find(site, 'backup-job-lost-vms')).toMatchObject({
      severity: 'error',
      cause: expect.stringContaining('billing: another VM has that name'),
    });
    expect(site.mails.filter((mail) => mail.includes('The job Nightly names billing'))).toHaveLength(1);
  }));

it('is critical on every host while one is dead, until the admin acknowledges the incident', () =>
  VmwareSite.run(both, async (site) => {
    const states = async () => [
      verdictOf(await site.health('n1')).state,
      verdictOf(await site.health('n2')).state,
    ];
    expect(await states()).toEqual(['WARNING', 'WARNING']);
    site.cluster.kill('n3');
    await site.wait(120);
    expect(await states()).toEqual(['CRITICAL', 'CRITICAL']);
    const incident = await find(site, 'host-failed');
    await site.order('n1', 'problems.acknowledge', {
      problems: [{ ...incident, problem: problemId(incident) }],
      by: 'admin',
    });
    expect(await states()).toEqual(['WARNING', 'WARNING']);
    site.esxi.cutPower('e1');
    await site.wait(120);
    expect(await states()).toEqual(['CRITICAL', 'CRITICAL']);
    expect(metricsOf(await site.health())).toContain('minime_vmware_host_up{host="e1"} 0');
  }));

it('lets no acknowledgement hide the next outage', () =>
  VmwareSite.run(both, async (site) => {
    site.esxi.cutPower('e1');
    await site.wait(60);
    const silence = await find(site, 'vmware-host-silent');
    await site.order('n1', 'problems.acknowledge', {
      problems: [{ ...silence, problem: problemId(silence) }],
      by: 'admin',
    });
    await site.wait(130);
    expect(verdictOf(await site.health()).state).toBe('WARNING');
    site.esxi.powerOn('e1', 10_000);
    await site.wait(170);
    site.esxi.startVm('web', 'e1');
    await site.wait(10);
    site.esxi.cutPower('e1');
    await site.wait(60);
    expect(await find(site, 'vmware-host-silent')).toEqual(silence);
  }));

it('only warns of an ESXi host whose stop is planned, but not so of a dead agent', () =>
  VmwareSite.run(both, async (site) => {
    await site.order('n1', 'vmware.planStop', { name: 'e1', stopped: true });
    site.esxi.shutDownVm('web');
    await site.wait(60);
    site.esxi.shutDown('e1');
    await site.wait(90);
    expect(verdictOf(await site.health()).state).toBe('WARNING');
    site.cluster.agents.mask(site.cluster.host('n2').boot);
    expect(await find(site, 'agent-not-running')).toMatchObject({ severity: 'error', host: 'n2' });
  }));

it('wants a VM that is down with the only host that has its disk', () =>
  VmwareSite.run(
    { hosts: [], vms: [], linux: { vms: [{ name: 'db', host: 'n2', local: true }] } },
    async (site) => {
      site.cluster.kill('n2');
      await site.wait(120);
      expect((await site.health()).vms).toMatchObject([{ name: 'db', isWanted: true, isRunning: false }]);
    },
  ));

it('reports a VM that libvirt fails to start when a single host boots', () =>
  VmwareSite.run(
    {
      hosts: [],
      vms: [],
      linux: { single: true, hosts: ['n1'], vms: [{ name: 'db', host: 'n1', autostart: true }] },
    },
    async (site) => {
      setStartFault(site.cluster, 'db', 'n1', { kind: 'fails' });
      site.cluster.reset('n1');
      await site.wait(400);
      expect(verdictOf(await site.health()).state).toBe('CRITICAL');
      expect(site.mails.filter((mail) => mail.includes('db: not started'))).toHaveLength(1);
      setStartFault(site.cluster, 'db', 'n1', undefined);
      await site.outcome(site.host().hypervisor.start(uuidOf('db')));
      await site.wait(15);
      expect(await find(site, 'vms-not-autostarted')).toBeUndefined();
    },
  ));

it.each([
  ['a power cut', async () => undefined, ['db']],
  ['two in a row', (site) => site.cluster.reset('n1'), ['db']],
  ['one, if an admin starts it', (site) => site.outcome(site.host().hypervisor.start(uuidOf('db'))), []],
])('tells once of the VMs that a single host leaves off after %s', (_, meanwhile, names) =>
  VmwareSite.run(
    {
      hosts: [],
      vms: [],
      linux: {
        single: true,
        hosts: ['n1'],
        vms: [
          { name: 'db', host: 'n1' },
          { name: 'auto', host: 'n1', autostart: true },
          { name: 'cold', host: 'n1', running: false },
        ],
      },
    },
    async (site) => {
      await site.wait(30);
      site.cluster.reset('n1');
      await site.wait(60);
      await meanwhile(site);
      await site.wait(600);
      expect(site.mails.flatMap((mail) => /\] (.*): off since n1/.exec(mail)?.[1] ?? [])).toEqual(names);
    },
  ),
);

it('counts no VM as protected that the other hosts never get to try, and warns of it', () =>
  VmwareSite.run({ linux, hosts: [], vms: [] }, async (site) => {
    const others = ['n1', 'n3'].map((name) => site.cluster.host(name));
    const { ownMemory } = others[0];
    await site.wait(240);
    for (const host of others) Object.assign(host, { ownMemory: host.memory });
    await site.outcome(site.host('n2').hypervisor.start(uuidOf('billing')));
    const series = async () =>
      /^minime_vm_protected.*billing.* (\d)$/m.exec(metricsOf(await site.health('n2')))?.[1];
    await site.wait(600);
    expect([await series(), await find(site, 'vms-untried')]).toEqual(['0', undefined]);
    await site.wait(1560);
    expect(await find(site, 'vms-untried')).toMatchObject({ severity: 'warning', host: 'n2' });
    Object.assign(others[1], { ownMemory });
    await site.wait(420);
    expect([await series(), await find(site, 'vms-untried')]).toEqual(['1', undefined]);
  }));

it.each([true, false])('is not well while a restored VM does not start; on a single host: %s', (single) =>
  VmwareSite.run(
    {
      linux: {
        single,
        hosts: single ? ['n1'] : undefined,
        vms: [{ name: 'db', host: 'n1', running: false }],
      },
      hosts: [],
      vms: [],
    },
    async (site) => {
      const vm = { uuid: uuidOf('db'), name: 'db' };
      const { point } = await site.backUp('db');
      setStartFault(site.cluster, 'db', 'n1', { kind: 'fails' });
      const to = { kind: 'in-place', start: 'when-complete' };
      await site.task(
        'n1',
        await site.ask('n1', { kind: 'restore', vm, repository: 'Main', point: point.name, to }),
      );
      await site.wait(120);
      expect(await find(site, 'restore-not-started')).toMatchObject({ severity: 'error' });
      setStartFault(site.cluster, 'db', 'n1', undefined);
      await site.outcome(site.host().hypervisor.start(vm.uuid));
      await site.wait(15);
      expect(await find(site, 'restore-not-started')).toBeUndefined();
    },
  ),
);

it('counts a VM as unprotected while the host of its replica is in maintenance', async () => {
  await import('../../src/host/backup/worker/replicaWorkers.ts');
  const local = { sharesNothing: true, vms: [{ name: 'web', host: 'n3', local: true }] };
  await VmwareSite.run({ hosts: [], datastores: [], linux: local }, async (site) => {
    const after = async (host, call, params) => {
      await site.order(host, call, params);
      await site.wait(120);
      return /^minime_vm_protected.*web.* (\d)$/m.exec(metricsOf(await site.health('n3')))?.[1];
    };
    const wish = { name: 'web', intervalS: 10, mostLossS: 300, peer: 'n1' };
    expect(await after('n1', 'replica.set', { vms: { [uuidOf('web')]: wish } })).toBe('1');
    expect(await after('n2', 'maintenance.enter', {})).toBe('1');
    expect(await after('n2', 'maintenance.leave', { bringHome: false })).toBe('1');
    expect(await after('n1', 'maintenance.enter', {})).toBe('0');
    expect(await after('n1', 'maintenance.leave', { bringHome: false })).toBe('1');
  });
});
