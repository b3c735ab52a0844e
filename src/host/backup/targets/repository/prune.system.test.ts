import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../ports/clock.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { images, SampleRepository, signal, uuid } from '../../testing/sampleRepository.ts';
import { workers } from '../../worker/work.ts';
import { signingKeys } from './key.ts';
import { type Point, placeOfPoint } from './points/points.ts';
import { PointWriter } from './points/pointWriter.ts';
import { deletePoint, disposable, keep, keepForRestore, prune } from './prune.ts';
import { leastVerified, verify } from './verify.ts';

const onlyLast = { last: 1, days: 0, weeks: 0, months: 0, years: 0 };
const dayMs = 86_400_000;
const now = Date.parse('2026-12-18T02:00:00Z');

describe('restore points that build on each other', () => {
  let site: SampleRepository;
  let made: Point[];
  beforeEach(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-prune-'));
    site = await SampleRepository.create(folder);
    made = [];
    for (let count = 0; count < 3; count++) {
      site.disk.write(count * 8192, randomBytes(4096));
      made.push(await site.backUp());
    }
    return () => rm(folder, { recursive: true });
  });

  /** As if the storage returned an error for this point. Resolves with what ends that. */
  const hide = async (point: Point | undefined): Promise<() => Promise<void>> => {
    const manifest = join(point?.folder ?? '', 'manifest.json');
    await rename(manifest, `${manifest}.away`);
    return () => rename(`${manifest}.away`, manifest);
  };

  it('stay while one between them cannot be read', async () => {
    const [first, second] = made;
    if (first === undefined) throw new Error('there are no points');
    const show = await hide(second);
    expect(await prune(await site.points(), onlyLast, now)).toEqual([]);
    const deleting = deletePoint(site.place.repository, await site.points(), placeOfPoint(first));
    await expect(deleting).rejects.toMatchObject({ kind: 'conflict' });
    await show();
    expect(await site.verdicts()).toEqual([true, true, true]);
  });

  it('stay below one that cannot be read, although a later full point could be restored', async () => {
    await site.backUp('all', { full: true });
    const show = await hide(made[1]);
    const unwanted = await disposable(await site.points(), onlyLast, now, { merges: true });
    expect(unwanted.map(({ folder }) => folder)).toEqual([made[2].folder]);
    await prune(await site.points(), onlyLast, now);
    await show();
    expect((await site.points()).good.slice(0, 2)).toMatchObject(
      made.slice(0, 2).map(({ folder }) => ({ folder })),
    );
    expect(await site.verdicts()).not.toContain(false);
  });

  it('stay as long as an admin or a restore wants, also if that began while they were verified', async () => {
    const points = await site.points();
    const [first, second] = made;
    if (first === undefined || second === undefined) throw new Error('there are no points');
    await keep(first, true);
    await keepForRestore(second, now);
    await verify(systemClock, points, () => true, { signal, onProgress: () => undefined });
    const marks = (await site.points()).good.map(({ kept, neededUntil }) => ({ kept, neededUntil }));
    expect(marks).toEqual([{ kept: true }, { kept: false, neededUntil: now + 7 * dayMs }, { kept: false }]);
  });

  it('are not made if an admin has deleted the last one meanwhile', async () => {
    const writer = await PointWriter.begin(site.place, { full: false, signal });
    const disk = await site.fill(writer, 'all');
    await deletePoint(site.place.repository, await site.points(), {
      uuid,
      name: made[2]?.manifest.name ?? '',
    });
    await expect(site.publish(writer, disk)).rejects.toThrow('was deleted during this backup');
    await writer.abandon();
    expect(await site.verdicts()).toEqual([true, true]);
  });

  it('are verified in turn: next the one whose last verification was longest ago', async () => {
    const [first, second, third] = made.map(({ manifest }) => manifest.name);
    const order: (string | undefined)[] = [];
    for (let week = 0; week < 3; week++) {
      const points = await site.points();
      const next = leastVerified(points, third);
      order.push(next);
      const clock = { ...systemClock, now: () => week + 1 };
      await verify(clock, points, (name) => name === next, { signal, onProgress: () => undefined });
    }
    expect(order).toEqual([first, second, first]);
  });

  it('stay in order if the last one could not be read when a new one was made', async () => {
    const show = await hide(made.at(-1));
    const newest = await site.backUp();
    await show();
    const { good } = await site.points();
    expect(good.at(-1)?.manifest).toEqual(newest.manifest);
    expect((await prune(await site.points(), onlyLast, now)).map(({ manifest }) => manifest.name)).toEqual([
      made[2]?.manifest.name,
    ]);
  });
});

it('a restore point stays if a restore begins while others are deleted', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-pruning-'));
  try {
    const site = await SampleRepository.create(folder);
    for (let count = 0; count < 4; count++) await site.backUp('all', { full: true });
    const { good, bad } = await site.points();
    const [, second, third] = good;
    if (second === undefined || third === undefined) throw new Error('there are no points');
    const remove = async (...given: Parameters<typeof third.repository.remove>): Promise<void> => {
      await keepForRestore(second, now);
      await third.repository.remove(...given);
    };
    const slow = good.map((point) => ({ ...point, repository: { ...point.repository, remove } }));
    const names = (points: readonly Point[]): string[] => points.map(({ manifest }) => manifest.name);
    expect(names(await prune({ good: slow, bad }, onlyLast, now))).toEqual(names([third]));
    expect(names((await site.points()).good)).toEqual(names(good.filter((point) => point !== third)));
  } finally {
    await rm(folder, { recursive: true });
  }
});

it('a restore point stays for a week after someone began to restore from it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-restoring-'));
  try {
    const fake = new FakeHost(folder);
    const never = () => Promise.reject(new Error('a VM was touched'));
    const platform = {
      host: fake.host,
      images,
      source: { vms: never, definition: never, snapshot: never },
      boots: { run: never },
    };
    const site = await SampleRepository.create(join(folder, 'repository'));
    site.keys = await signingKeys(fake.host);
    const made: Point[] = [];
    for (let count = 0; count < 4; count++) made.push(await site.backUp('all', { full: true }));
    const [first, second, third, last] = made.map(({ manifest }) => manifest.name);
    if (first === undefined || made[2] === undefined) throw new Error('there are no points');
    await keep(made[2], true);

    const onProgress = () => undefined;
    const into = join(folder, 'disks');
    await mkdir(into);
    for (const point of [first, third ?? '']) {
      const to = { kind: 'images', folder: join(into, point), format: 'raw' } as const;
      await mkdir(to.folder);
      await workers(platform).restore({ folder: site.folder, vm: uuid, point, to }, { signal, onProgress });
    }
    const pruned = async (after: number): Promise<string[]> =>
      (await prune(await site.points(), onlyLast, fake.now + after)).map(({ manifest }) => manifest.name);
    expect(await pruned(6 * dayMs)).toEqual([second]);
    expect(await pruned(8 * dayMs)).toEqual([first]);
    expect((await site.points()).good.map(({ manifest }) => manifest.name)).toEqual([third, last]);
  } finally {
    await rm(folder, { recursive: true });
  }
});
