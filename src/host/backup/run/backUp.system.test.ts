import { randomBytes } from 'node:crypto';
import { appendFile, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { findPoint } from '../../api/cli/backup/findPoints.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import type { BackupSource } from '../sources/source.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { type Point, restorable } from '../targets/repository/points/points.ts';
import { MemoryDisk } from '../testing/memoryDisk.ts';
import { images, mib, SampleRepository, signal, uuid } from '../testing/sampleRepository.ts';
import type { Platform } from '../worker/platform.ts';
import { workers } from '../worker/work.ts';

const never = () => Promise.reject(new Error('not expected'));
const keeping = (last: number) => ({ last, days: 0, weeks: 0, months: 0, years: 0 });

let site: SampleRepository;
let fake: FakeHost;
let platform: Platform;
let disks: Map<string, MemoryDisk>;
let broken: string | undefined;

const source: BackupSource = {
  vms: async () => [{ uuid, name: 'web', state: 'running', isBeingRestored: false }],
  definition: async () => ({ kind: 'libvirt', memory: 1, vcpus: 1, disks: [], files: [] }),
  snapshot: async (_vm, { tracked }) => ({
    disks: [...disks.keys()].map((target) => ({ target })),
    leftOut: [],
    incremental: new Set(tracked.keys()),
    checkpoint: 'checkpoint',
    tracked: new Map([...disks.keys()].map((target) => [target, target])),
    consistent: true,
    open: async (target, what) => {
      const view = (disks.get(target) ?? site.disk).view(what);
      const bad = () => Promise.reject(new MinimeError({ kind: 'storage', message: 'Input/output error' }));
      return {
        ...view,
        ...(target === broken ? { read: bad } : {}),
        close: async () => undefined,
        destroy: () => undefined,
      };
    },
    watch: () => new Promise(() => undefined),
    explain: never,
    confirm: async () => undefined,
    end: async () => disks.forEach((disk) => disk.mark()),
  }),
};

beforeEach(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-run-'));
  fake = new FakeHost(folder);
  platform = { host: fake.host, images, source, boots: { run: never } };
  site = await SampleRepository.create(join(folder, 'repository'));
  site.keys = await signingKeys(fake.host);
  site.disk.write(0, randomBytes(mib));
  [disks, broken] = [new Map([['vda', site.disk]]), undefined];
  return () => rm(folder, { recursive: true });
});

async function backUp(params: object = {}) {
  fake.now += 1000;
  const done = await workers(platform)['back-up'](
    { folder: site.folder, vm: uuid, limit: 0, ...params },
    { signal, onProgress: () => undefined },
  );
  const point = (await site.points()).good.at(-1) as Point;
  return { ...done, point, manifest: point.manifest };
}

it('the retention keeps a chain as short as itself, and never writes a second whole image', async () => {
  const whole = [];
  for (let count = 1; count <= 8; count++) {
    if (count === 5) disks.set('vdb', new MemoryDisk(mib));
    for (const disk of disks.values()) disk.write(count * 8192, randomBytes(4096));
    const { points, manifest } = await backUp({ retention: keeping(3) });
    expect(points).toBe(Math.min(count, 3));
    whole.push(
      ...manifest.disks.flatMap(({ target, image }) => (image.parent === null ? `${target} ${count}` : [])),
    );
  }
  expect([whole, await site.verdicts()]).toEqual([
    ['vda 1', 'vdb 5'],
    [true, true, true],
  ]);
});

it('the latest point is found although the retention has deleted the points of a disk that was replaced', async () => {
  await backUp();
  disks.set('vdb', new MemoryDisk(mib));
  await backUp();
  disks.delete('vda');
  const { manifest } = await backUp();
  await workers(platform).delete({
    folder: site.folder,
    vm: uuid,
    point: (await site.points()).good[1].manifest.name,
  });
  await workers(platform).delete({
    folder: site.folder,
    vm: uuid,
    point: (await site.points()).good[0].manifest.name,
  });
  const { vms } = await workers(platform).survey({ folder: site.folder });
  expect(vms).toMatchObject([{ points: 1, last: { name: manifest.name } }]);
});

it('a job deletes points that it did not make only on the word of an admin, and records its retention', async () => {
  const others = [await backUp(), await backUp()].map(({ manifest }) => manifest.name);
  const job = { retention: keeping(1), prunesOthers: false };
  site.at = fake.now - 3599_500;
  const full = await site.backUp('all', { full: true });
  const first = await backUp(job);
  expect(first).toMatchObject({ deleted: 0, manifest: { madeBy: { retention: keeping(1) } } });
  expect(first.held?.toSorted()).toEqual([...others, full.manifest.name]);
  expect(await backUp({ ...job, prunesOthers: true })).toMatchObject({ points: 1, held: undefined });
});

it('a disk that cannot be read costs the others nothing, and the last point that has it stays', async () => {
  disks.set('vdb', new MemoryDisk(mib));
  const whole = await backUp({ retention: keeping(1) });
  broken = 'vdb';
  const { manifest, point } = await backUp({ retention: keeping(1) });
  expect(manifest.leftOut).toEqual([
    { target: 'vdb', kind: 'unreadable', why: expect.stringContaining('output error') as string },
  ]);
  expect((await readdir(point.folder)).filter((name) => name.startsWith('vdb'))).toEqual([]);
  expect((await site.points()).good[0]?.folder).toBe(whole.point.folder);
  disks.delete('vda');
  disks.get('vdb')?.write(0, randomBytes(512));
  await expect(backUp()).rejects.toMatchObject({ info: { cause: expect.stringContaining('vdb') as string } });
});

it('a sample finds that the tracking has missed changes', async () => {
  await backUp();
  randomBytes(mib).copy(site.disk.content);
  const { warnings, point } = await backUp();
  expect(warnings).toEqual([expect.stringContaining('vda had changes that were not tracked')]);
  expect((await site.readBack(point)).equals(site.disk.content)).toBe(true);
});

it('an older point is never taken instead of the latest, and one whose chain is broken is not offered', async () => {
  const [first, second, third] = [await backUp(), await backUp(), await backUp()];
  await appendFile(join(third.point.folder, 'manifest.json'), ' ');
  await expect(findPoint(platform, { repository: site.folder }, 'web', undefined)).rejects.toMatchObject({
    info: { remedy: expect.stringContaining(`--point ${second.manifest.name}`) as string },
  });
  await rm(first.point.folder, { recursive: true });
  expect(restorable(await site.points()).good).toEqual([]);
});
