import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { uuidOf } from '../description.ts';
import { repository, VmwareSite } from '../testing/vmwareSite.ts';

const uuid = uuidOf('web');
const description = { hosts: [], linux: { vms: [{ name: 'web', host: 'n1' }] } };
const retention = { last: 3, days: 0, weeks: 0, months: 0, years: 0 };

async function backUp(site: VmwareSite, times: number): Promise<string[]> {
  for (let made = 0; made < times; made++) {
    await site.work('back-up', { folder: repository, vm: uuid, limit: 0, full: true, retention });
    await site.wait(2);
  }
  return (await readdir(site.cluster.at(`${repository}/${uuid}`))).filter((name) => /^\d/.test(name)).sort();
}

const losses = (site: VmwareSite): string[] =>
  site.mails.filter((subject) => subject.includes(' gone from '));

it('takes no deletion on any host for a loss, and reports one after the writer has died', async () => {
  await VmwareSite.run(description, async (site) => {
    await site.wait(70);
    const names = await backUp(site, 5);
    expect(names).toHaveLength(3);
    await site.order('n3', 'backup.delete', { folder: repository, vm: uuid, point: names[2] ?? '' });
    await site.wait(900);
    expect(losses(site)).toEqual([]);

    const last = (await backUp(site, 1)).at(-1) ?? '';
    site.cluster.kill('n1');
    await rm(site.cluster.at(`${repository}/${uuid}/${last}`), { recursive: true });
    await site.wait(1500);
    const title = '1 restore point of web is gone from Main';
    expect(losses(site)).toEqual([expect.stringContaining(title)]);
    expect(await site.problems()).toContainEqual(
      expect.objectContaining({ id: 'restore-points-lost', title }),
    );
  });
});

it('reports once that the whole folder was emptied', async () => {
  await VmwareSite.run(description, async (site) => {
    await site.wait(70);
    await backUp(site, 2);
    const folder = site.cluster.at(repository);
    for (const name of await readdir(folder)) await rm(join(folder, name), { recursive: true });
    await site.wait(1200);
    expect(losses(site)).toEqual([expect.stringContaining('All restore points of web are gone from Main')]);
  });
});
