import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readGuestDisk } from '../../src/embedded/testing/breakage.ts';
import { StartedSite } from './startedSite.ts';

const folder = '/shared/backup';
const repository = 'Main';

/** Real SSH, host program and console core. It downloads what embedded guests have written. */
describe('files in restore points of the embedded cluster', { timeout: 300_000, concurrent: false }, () => {
  let site: StartedSite;
  let vm: { uuid: string; name: string };
  const id = randomUUID();
  const volume = '/dev/vda';

  beforeAll(async () => {
    site = await StartedSite.open();
    const { embedded } = await site.snapshot();
    const found = embedded?.vms.find(({ name }) => name === 'erp');
    if (found === undefined) throw new Error('there is no such VM');
    vm = { uuid: found.uuid, name: found.name };
    const { clusterId, core } = site;
    await core.call('backups.look', { clusterId, folder, make: true });
    const settings = { repositories: [{ name: repository, folder }], jobs: [] };
    await core.call('backups.set', { clusterId, settings, revision: 0 });
  });
  afterAll(() => site?.close());

  const backUp = async (): Promise<string> => {
    const node = (await site.snapshot()).embedded?.vms.find(({ uuid }) => uuid === vm.uuid)?.host ?? '';
    const request = { kind: 'back-up', vm, repository } as const;
    const asked = await site.core.call('backups.ask', { clusterId: site.clusterId, node, request });
    const taskIn = ({ hosts }: Awaited<ReturnType<StartedSite['snapshot']>>) =>
      hosts.flatMap(({ sections }) => sections.backups?.tasks ?? []).find((task) => task.id === asked.id);
    const done = await site.until('the backup to end', (now) => taskIn(now)?.endedAt !== undefined);
    expect(taskIn(done)).toMatchObject({ state: 'done' });
    const of = { clusterId: site.clusterId, node, folder, vm: vm.uuid };
    return (await site.core.call('backups.points', of)).points.at(-1)?.name ?? '';
  };
  const open = (point: string) =>
    site.core.call('files.open', {
      ...{ id, clusterId: site.clusterId, node: 'embedded-1', folder, vm: vm.uuid, point },
    });
  /** Resolves with the path of the downloaded file. */
  const download = async (folders: string[], names: string[]): Promise<string> => {
    const { operationId } = await site.core.call('files.download', { id, volume, folders, names });
    const { state, steps, error } = await site.ended(operationId);
    expect({ state, error }).toEqual({ state: 'done', error: undefined });
    return steps[0]?.title ?? '';
  };

  it('are those of that moment, and are saved on this computer without overwriting any', async () => {
    const points = [await backUp()];
    const image = join(dirname(site.downloads), 'embedded/clusters/embedded/shared/images/erp.qcow2');
    const written = async () => (await readGuestDisk(image))?.count ?? 0;
    const before = await written();
    await site.core.until(
      async () => (await written()) > before,
      () => 'the guest to continue writing',
    );
    points.push(await backUp());
    const counts: number[] = [];
    for (const point of points) {
      expect(await open(point)).toMatchObject({ volumes: [{ name: volume, canOpen: true }] });
      const top = await site.core.call('files.list', { id, volume, folders: [] });
      expect(top.entries.map(({ name, kind }) => [name, kind])).toEqual([
        ['data', 'folder'],
        ['count.json', 'file'],
      ]);
      counts.push(JSON.parse(await readFile(await download([], ['count.json']), 'utf8')).count);
    }
    expect(counts[1]).toBeGreaterThan(Number(counts[0]));
    const { entries } = await site.core.call('files.list', { id, volume, folders: ['data'] });
    const archive = await download([], ['data']);
    const packed = execFileSync('tar', ['tzf', archive], { encoding: 'utf8' });
    expect(entries).not.toEqual([]);
    for (const { name } of entries) expect(packed).toContain(`data/${name}`);
    expect((await readdir(site.downloads)).sort()).toEqual(['count (2).json', 'count.json', 'data.tar.gz']);
    expect(archive).toBe(join(site.downloads, 'data.tar.gz'));
  });

  it('cannot be read once the restore point is closed, and a failed download leaves nothing behind', async () => {
    const { operationId } = await site.core.call('files.download', {
      ...{ id, volume, folders: [], names: ['none'] },
    });
    expect(await site.ended(operationId)).toMatchObject({ state: 'failed', error: { kind: 'not-found' } });
    expect(await readdir(site.downloads)).toHaveLength(3);
    await site.core.call('files.close', { id });
    expect(await site.core.try('files.list', { id, volume, folders: [] })).toMatchObject({
      error: { kind: 'not-found', remedy: 'Open it again.' },
    });
  });
});
