import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Files, OpenFile } from '../../../../ports/files.ts';
import { routeFiles, watchFolder } from '../../../../util/files.ts';
import { nofollowFiles } from '../../../../util/unfollowing.ts';
import { SampleRepository, signal, uuid } from '../../../testing/sampleRepository.ts';
import { prune } from '../prune.ts';
import { storedDisk } from './points.ts';
import { PointWriter } from './pointWriter.ts';

const onlyLast = { last: 1, days: 0, weeks: 0, months: 0, years: 0 };

/** The files of a program that is killed after so many steps: from then on it changes and reads nothing. */
function mortalFiles(steps: number): Files & { isDead: () => boolean } {
  let left = steps;
  const live = (): void => {
    if (left-- <= 0) throw new Error('this program was killed');
  };
  const open = async (...given: Parameters<Files['open']>): Promise<OpenFile> => {
    live();
    const file = await nofollowFiles.open(...given);
    const [writeFile, sync] = [file.writeFile.bind(file), file.sync.bind(file)];
    return Object.assign(file, {
      writeFile: async (data: string | Uint8Array) => {
        live();
        await writeFile(data);
      },
      sync: async () => {
        live();
        await sync();
      },
    });
  };
  const readFile = async (path: string, encoding?: 'utf8'): Promise<string | Buffer> => {
    live();
    return encoding === undefined ? nofollowFiles.readFile(path) : nofollowFiles.readFile(path, encoding);
  };
  const step =
    <A extends unknown[], R>(work: (...given: A) => Promise<R>) =>
    async (...given: A): Promise<R> => {
      live();
      return await work(...given);
    };
  return {
    open,
    readFile: readFile as Files['readFile'],
    readdir: step((path: string) => nofollowFiles.readdir(path)),
    stat: step((path: string) => nofollowFiles.stat(path)),
    mkdir: step((...given: Parameters<Files['mkdir']>) => nofollowFiles.mkdir(...given)),
    rename: step((from: string, to: string) => nofollowFiles.rename(from, to)),
    rm: async (path, options) => {
      // A folder is removed file by file.
      if (left === 0 && options?.recursive === true) {
        const [first = ''] = await readdir(path).catch(() => []);
        await rm(join(path, first), { recursive: true, force: true });
      }
      live();
      await nofollowFiles.rm(path, options);
    },
    isDead: () => left < 0,
  };
}

describe('a repository whose program is killed', () => {
  let site: SampleRepository;
  beforeEach(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-killed-'));
    site = await SampleRepository.create(folder);
    return () => rm(folder, { recursive: true });
  });

  /** The kernel would close the files of a program that is killed. */
  const begin = async (): Promise<PointWriter> => {
    const writer = await PointWriter.begin(site.place, { full: false, signal });
    onTestFinished(() => writer.abandon());
    return writer;
  };
  /** Resolves with true if `work` had ended before. */
  const killedAfter = async (steps: number, work: () => Promise<unknown>): Promise<boolean> => {
    const files = mortalFiles(steps);
    const route = routeFiles(site.folder, { ...files, watchFolder });
    try {
      await work().catch((error: unknown) => {
        if (!files.isDead()) throw error;
      });
      return !files.isDead();
    } finally {
      route.stop();
    }
  };
  /** Every point that is there is complete, and so are those it builds on. */
  const mustBeWhole = async (): Promise<void> => {
    const { good, bad } = await site.points();
    expect(bad).toEqual([]);
    for (const point of good) for (const disk of point.manifest.disks) storedDisk(good, point, disk);
  };
  const mustGoOn = async (): Promise<void> => {
    site.disk.write(0, randomBytes(4096));
    const next = await site.backUp();
    expect(next.manifest.disks[0]?.stored).toBe(4096);
    expect((await site.readBack(next)).equals(site.disk.content)).toBe(true);
    expect(await site.verdicts()).not.toContain(false);
    const names = await readdir(join(site.folder, uuid));
    expect(names.filter((name) => name.startsWith('.'))).toEqual([]);
  };

  it('has the new point or not, at whatever step of its publication', async () => {
    site.disk.write(0, randomBytes(2 ** 20));
    for (let [steps, isDone] = [0, false]; !isDone; steps++) {
      site.disk.write(steps * 8192, randomBytes(4096));
      const writer = await begin();
      const disk = await site.fill(writer, 'all');
      isDone = await killedAfter(steps, () => site.publish(writer, disk));
      await mustBeWhole();
    }
    expect((await site.points()).good.length).toBeGreaterThan(1);
    await mustGoOn();
  }, 60_000);

  it('has only whole points, at whatever step of a deletion, and deletes the rest the next time', async () => {
    site.disk.write(0, randomBytes(2 ** 20));
    for (let count = 0; count < 8; count++) await site.backUp('all', { full: true });
    const clean = async () => await prune(await site.points(), onlyLast, site.at);
    let steps = 0;
    // Reading the points takes some steps too.
    while (!(await killedAfter(steps, clean))) {
      await mustBeWhole();
      steps++;
    }
    expect(steps).toBeGreaterThan(8);
    expect((await site.points()).good).toHaveLength(1);
    await mustGoOn();
  }, 60_000);

  it('has no partly removed point if the connection to the host breaks during its publication', async () => {
    await site.backUp();
    const writer = await begin();
    const disk = await site.fill(writer, 'all');
    let publishing: Promise<unknown> = Promise.resolve();
    const removeSlowly: Files['rm'] = async (path, options) => {
      if (options?.recursive === true) await rm(join(path, 'vda.qcow2'));
      await publishing.catch(() => undefined);
      await nofollowFiles.rm(path, options);
    };
    const route = routeFiles(site.folder, { ...nofollowFiles, watchFolder, rm: removeSlowly });
    publishing = site.publish(writer, disk);
    await Promise.allSettled([publishing, writer.abandon()]);
    route.stop();
    expect(await site.verdicts()).not.toContain(false);
    await mustGoOn();
  });

  it('continues at once while the killed program still clears up, or has files open on NFS', async () => {
    await site.backUp();
    await begin();
    const readdirLate: Files['readdir'] = async (path) => {
      const names = await nofollowFiles.readdir(path);
      for (const name of names) if (name.startsWith('.new-')) await rm(join(path, name), { recursive: true });
      return names;
    };
    const clearing = routeFiles(site.folder, { ...nofollowFiles, watchFolder, readdir: readdirLate });
    await site.backUp();
    clearing.stop();

    await begin();
    const busy = Object.assign(new Error('EBUSY: resource busy or locked, unlink'), { code: 'EBUSY' });
    const rmOpen: Files['rm'] = (path, options) =>
      options?.recursive === true ? Promise.reject(busy) : nofollowFiles.rm(path, options);
    const dying = routeFiles(site.folder, { ...nofollowFiles, watchFolder, rm: rmOpen });
    await site.backUp();
    dying.stop();
    expect((await site.points()).good).toHaveLength(3);
    await mustGoOn();
  });

  it('keeps its points in order after the clock was set back', async () => {
    await site.backUp();
    site.at -= 30 * 86_400_000;
    const later = await site.backUp();
    const { good } = await site.points();
    expect(good.at(-1)?.manifest.name).toBe(later.manifest.name);
    expect(await prune(await site.points(), onlyLast, site.at)).toEqual([]);
    await mustGoOn();
  });
});
