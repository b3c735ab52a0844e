import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, truncate, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { routeFiles, watchFolder } from '../../../../util/files.ts';
import { nofollowFiles } from '../../../../util/unfollowing.ts';
import { blockBytes } from '../../../images/blocks.ts';
import { images, mib, SampleRepository, uuid } from '../../../testing/sampleRepository.ts';
import { changesIn } from '../images/changes.ts';
import type { Point } from '../points/points.ts';
import { foreignVms, trustAll } from '../points/trust.ts';
import { withExplainedErrors } from '../trouble.ts';
import { makeRepository, readMarker } from './place.ts';

describe('a repository', () => {
  let folder: string;
  let site: SampleRepository;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-repository-'));
    return () => rm(folder, { recursive: true });
  });

  it('is not created where something else is, or on the system disk by mistake', async () => {
    await expect(readMarker(folder)).rejects.toThrow('There is no backup repository in');
    await writeFile(join(folder, 'thesis.odt'), '');
    await expect(makeRepository(images, folder, true)).rejects.toThrow('holds something else');
    await rm(join(folder, 'thesis.odt'));
    await expect(makeRepository(images, '/minime-test', false)).rejects.toThrow('on the system disk');
    const { id } = await makeRepository(images, folder, true);
    expect(await makeRepository(images, folder, true)).toMatchObject({ holds: 'repository', id });
    expect(await readFile(join(folder, 'README.txt'), 'utf8')).toContain('qemu-img convert');
  });

  it('refuses swapped folders, changed manifests, and points with another signature', async () => {
    site = await SampleRepository.create(folder);
    const first = await site.backUp();
    const second = await site.backUp();
    await rename(first.folder, `${first.folder}.aside`);
    await rename(second.folder, first.folder);
    await rename(`${first.folder}.aside`, second.folder);
    const swapped = await site.points();
    expect(swapped.good).toEqual([]);
    expect(swapped.bad.map(({ problem }) => problem)).toEqual([
      expect.stringContaining('its manifest belongs to'),
      expect.stringContaining('its manifest belongs to'),
    ]);
    const path = join(second.folder, 'manifest.json');
    await writeFile(path, (await readFile(path, 'utf8')).replace('"web"', '"mail"'));
    expect((await site.points()).bad.at(-1)?.problem).toContain('its manifest was changed');

    site.keys = [randomBytes(32), ...site.keys];
    const third = await site.backUp();
    expect((await site.points()).good.map(({ manifest }) => manifest.name)).toEqual([third.manifest.name]);
  });

  it('is cleared of what a program has left that was killed while it tested the write rate', async () => {
    site = await SampleRepository.create(folder);
    const killed = async (): Promise<void> => {
      throw new Error('this program was killed');
    };
    const route = routeFiles(folder, { ...nofollowFiles, watchFolder, rm: killed });
    await expect(site.place.repository.tryWriting(randomBytes(mib))).rejects.toThrow('killed');
    route.stop();
    const isLeft = async (name: string): Promise<boolean> => (await readdir(folder)).includes(name);
    const [left = ''] = (await readdir(folder)).filter((name) => name.startsWith('.'));
    await site.backUp();
    // The test may still run on another host.
    expect(await isLeft(left)).toBe(true);
    const before = new Date(Date.now() - 3_600_000);
    await utimes(join(folder, left), before, before);
    await site.backUp();
    expect(await isLeft(left)).toBe(false);
  });

  it('does not read a file into memory that is too large to be a manifest', async () => {
    site = await SampleRepository.create(folder);
    await truncate(join((await site.backUp()).folder, 'manifest.json'), 9 * mib);
    expect((await site.points()).bad).toMatchObject([{ problem: expect.stringContaining('too large') }]);
  });

  it('shows what changed from point to point in any section of a disk', async () => {
    site = await SampleRepository.create(folder);
    site.disk.write(mib, randomBytes(2 * blockBytes));
    await site.backUp();
    site.disk.write(mib + blockBytes, randomBytes(10));
    await site.backUp();
    const { good } = await site.points();
    const found = await changesIn(site.place.repository, good, {
      disk: 'vda',
      from: mib,
      to: mib + 4 * blockBytes,
    });
    expect(found.map(({ changed }) => changed)).toEqual([
      [1, 1, 0, 0],
      [0, 1, 0, 0],
    ]);
  });

  it('is trusted again after its cluster got another key, and continues the same sequence of points', async () => {
    site = await SampleRepository.create(folder);
    site.disk.write(0, randomBytes(mib));
    const points = [await site.backUp(), await site.backUp()];
    site.keys = [randomBytes(32)];
    expect(await foreignVms(site.place.repository, site.keys)).toBe(1);
    points.push(await site.backUp());
    const damaged = join(points[0]?.folder ?? '', 'manifest.json');
    await writeFile(damaged, (await readFile(damaged, 'utf8')).slice(1));
    const part = { shouldContinue: () => false };
    expect(await trustAll(site.place.repository, site.keys, part)).toEqual({ trusted: 1, after: uuid });
    expect(await trustAll(site.place.repository, site.keys, { ...part, after: uuid })).toEqual({
      trusted: 0,
      after: null,
    });
    expect(await foreignVms(site.place.repository, site.keys)).toBe(0);
    points.push(await site.backUp());
    expect((await site.points()).good.map(({ manifest }) => manifest)).toEqual(
      points.slice(1).map(({ manifest }) => manifest),
    );
    expect(points[3]?.manifest.disks[0]?.stored).toBe(0);
    // The second one builds on the first.
    expect(await site.verdicts()).toEqual([false, false, true, true]);
  });

  it('reports that it is full or read-only, and works again afterwards', async () => {
    const disk = join(folder, 'disk');
    await mkdir(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=3m', 'tmpfs', disk]);
    try {
      site = await SampleRepository.create(disk);
      site.disk.write(0, randomBytes(mib));
      await site.backUp();
      site.disk.write(0, randomBytes(3 * mib));
      const again = (): Promise<Point> => withExplainedErrors(disk, () => site.backUp());
      await expect(again()).rejects.toThrow(`${disk} is full.`);
      expect(await site.verdicts()).toEqual([true]);
      execFileSync('mount', ['-o', 'remount,size=20m,ro', disk]);
      await expect(again()).rejects.toThrow(`${disk} can only be read.`);
      execFileSync('mount', ['-o', 'remount,rw', disk]);
      expect((await site.readBack(await again())).equals(site.disk.content)).toBe(true);
    } finally {
      execFileSync('umount', [disk]);
    }
  });
});
