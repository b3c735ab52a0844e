import { expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { jobFor } from '../../src/host/api/monitoring/testing/statuses.ts';
import { allKinds, problemIds, withSite } from './run/routineSite.ts';

const pause = (site) => site.order('n1', 'ha.pause', { minutes: 600 });

/** The problems that were not there before, at any look while `work` runs and for some time afterwards. */
async function newProblems(site, work, seconds, known = []) {
  const before = [...known, ...(await problemIds(site))];
  let isDone = false;
  const done = work().finally(() => {
    isDone = true;
  });
  const seen = new Set();
  const look = async () => {
    for (const id of await problemIds(site)) if (!before.includes(id)) seen.add(id);
  };
  for (; !isDone; await site.wait(1)) await look();
  await done;
  await site.wait(seconds);
  await look();
  seen.delete('warning ha-pause-incomplete');
  return [...seen];
}

it.each(allKinds)('a pause is the only new problem, and no VM counts as protected: %s', (kind) =>
  withSite(kind, async (site) => {
    const usual = await problemIds(site);
    const begin = () => site.call('n1', 'ha.pause', { minutes: 600 });
    expect(await newProblems(site, begin, 400)).toEqual(['warning ha-paused']);
    expect((await site.health()).vms.map(({ isProtected }) => isProtected)).toEqual([false, false]);
    await expect(site.order('n1', 'maintenance.enter', {})).rejects.toThrow('is paused');
    await expect(site.order('n1', 'site.setUps', { seconds: 60 })).rejects.toThrow('is paused');
    const uuids = [uuidOf('db')];
    await expect(site.order('n1', 'vm.migrate', { uuid: uuids[0], to: 'n2' })).rejects.toThrow('is paused');
    await site.order('n1', 'vm.power', { uuids, action: 'shut-down' });
    const { results } = await site.order('n1', 'vm.power', { uuids, action: 'start' });
    expect(results[0].problem.message).toContain('is paused');
    expect(await newProblems(site, () => site.call('n1', 'ha.resume', {}), 60, usual)).toEqual([]);
  }),
);

it('a host that dies during a pause opens no incident, since nothing fails over', () =>
  withSite('three with shared storage', async (site) => {
    await pause(site);
    site.cluster.kill('n2');
    await site.wait(30);
    expect((await problemIds(site)).filter((id) => id.startsWith('error'))).toEqual([
      'error host-unreachable',
    ]);
  }));

it('a pause raises no errors about backups and ESXi hosts', () =>
  VmwareSite.run(
    { vms: [{ name: 'erp', host: 'e1' }], linux: { vms: [{ name: 'db', host: 'n1' }] } },
    async (site) => {
      await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
      const jobs = [jobFor({ kind: 'all', except: [] }, { repository: 'Main' })];
      const settings = { repositories: [{ name: 'Main', folder: repository }], jobs };
      await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
      await site.wait(200);
      const found = await newProblems(site, () => site.call('n1', 'ha.pause', { minutes: 600 }), 600);
      expect(found).toEqual(['warning ha-pause-vmware-unwatched', 'warning ha-paused']);
    },
  ));
