import { expect, it } from 'vitest';
import { problemId } from '../../src/contract/cluster/acknowledgement.ts';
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
