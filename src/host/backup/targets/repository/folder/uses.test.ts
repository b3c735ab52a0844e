import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { endUsesOf } from '../prune.ts';
import { endUse, noteUse, usesIn } from './uses.ts';

const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
const searched = { id: 'c1', hosts: ['n1', 'n2'] };
const point = (day: number) => ({ uuid, name: `2026-12-${day}T02-00-00Z` });

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-uses-'));
  return () => rm(folder, { recursive: true });
});

const used = async (): Promise<string[]> => (await usesIn(folder)).map((use) => basename(use.point)).sort();
const repository: Parameters<typeof endUsesOf>[0] = {
  uses: () => usesIn(folder),
  endUse: (at, user) => endUse(folder, at, user),
};

it('only restore points of a deleted VM that no other host can have are free again', async () => {
  const vm = { uuid, name: 'web' };
  expect(await noteUse(folder, point(10), { ...vm, cluster: searched })).toBe(true);
  await noteUse(folder, point(11), { ...vm, cluster: { id: 'c2', hosts: ['n1'] } });
  await noteUse(folder, point(12), { ...vm, cluster: { id: 'c1', hosts: ['n1', 'removed'] } });
  // By an earlier Minime.
  await mkdir(join(folder, '.in-use'), { recursive: true });
  await writeFile(join(folder, '.in-use', `${uuid}_${uuid}_${point(13).name}`), 'web');
  const all = [10, 11, 12, 13].map((day) => point(day).name);
  expect((await usesIn(folder)).map(({ user }) => user.name)).toEqual(all.map(() => 'web'));

  await endUsesOf(repository, ['11111111-2222-4333-8444-555555555555'], searched);
  expect(await used()).toEqual(all);
  await endUsesOf(repository, [uuid], searched);
  expect(await used()).toEqual(all.slice(1));
});

it('a VM that has come to another cluster is looked for there', async () => {
  const vm = { uuid, name: 'web' };
  await noteUse(folder, point(10), { ...vm, cluster: searched });
  expect(await noteUse(folder, point(10), { ...vm, cluster: { id: 'c2', hosts: ['n7'] } })).toBe(false);
  await endUsesOf(repository, [uuid], searched);
  expect(await used()).toEqual([point(10).name]);
});
