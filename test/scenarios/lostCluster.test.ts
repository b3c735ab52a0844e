import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { jobFor } from '../../src/host/api/monitoring/testing/statuses.ts';
import { placeVms } from '../../src/ui/features/backups/recovery/placement.ts';
import { propose, restoreOf, storedVms } from '../../src/ui/features/backups/recovery/proposal.ts';
import { recoveredJobs } from '../../src/ui/features/backups/recovery/siteSettings.ts';
import { GiB } from '../../src/util/units.ts';

const vms = [
  { name: 'db', host: 'n1', memory: 6 },
  { name: 'erp', host: 'n2', memory: 6 },
  { name: 'web', host: 'n3', memory: 6 },
];
const folder = '/shared/found';

async function backUpAndLose(site: VmwareSite, copy: string): Promise<void> {
  const jobs = [jobFor({ kind: 'all', except: [] }, { repository: 'Main' })];
  const settings = { repositories: [{ name: 'Main', folder: repository }], jobs };
  await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
  await site.wait(300);
  await cp(site.cluster.at(repository), copy, { recursive: true });
}

it('brings a lost cluster back on another one, whose hosts can each hold only a part of it', async () => {
  const copy = await mkdtemp(join(tmpdir(), 'minime-lost-'));
  onTestFinished(() => rm(copy, { recursive: true }));
  await VmwareSite.run({ hosts: [], vms: [], linux: { vms } }, (site) => backUpAndLose(site, copy));
  await VmwareSite.run({ hosts: [], vms: [], linux: { name: 'new' } }, async (site) => {
    await cp(copy, site.cluster.at(folder), { recursive: true });
    const settings = { repositories: [{ name: 'Found', folder }], jobs: [] };
    await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
    await site.order('n1', 'backup.trust', { folder });
    const stored = storedVms(await site.order('n2', 'backup.survey', { folder, recent: 1 }), 'Found');
    const proposal = propose({ stored, lost: stored, present: [], now: site.clock.now() });
    expect(recoveredJobs(proposal, settings)).toMatchObject([{ job: { repository: 'Found' }, adds: [] }]);
    const { points } = await site.order('n1', 'backup.points', { folder, vm: uuidOf('db') });
    const { hostOf } = placeVms(
      proposal.vms.map((vm) => ({ ...vm, memory: points[0]?.needs?.memory ?? 0, hosts: site.members })),
      new Map(site.members.map((name) => [name, 15 * GiB])),
    );
    const [shared = ''] = (await site.order('n1', 'status', {})).sections.system?.sharedFolders ?? [];
    const to = { kind: 'in-place', folder: shared, start: 'no' } as const;
    const preview = { folder, vm: uuidOf('db'), point: points[0]?.name ?? '', to };
    await expect(site.order('n1', 'backup.previewRestore', preview)).rejects.toThrow('There is no folder');
    await mkdir(site.cluster.at(shared));
    for (const vm of proposal.vms)
      await site.ask(
        hostOf.get(vm.uuid) ?? '',
        restoreOf(vm, { folder: shared, starts: true, autostart: true, objects: [] }),
      );
    await site.wait(120);
    expect(vms.flatMap(({ name }) => site.runsOn(name))).toEqual(['n1', 'n2', 'n3']);
    site.cluster.kill('n3');
    await site.wait(120);
    expect(site.runsOn('web')).toHaveLength(1);
  });
});
