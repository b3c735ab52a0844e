import { randomBytes } from 'node:crypto';
import {
  copyFile,
  link,
  mkdir,
  mkdtemp,
  readdir,
  rename,
  rm,
  stat,
  symlink,
  truncate,
  utimes,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { openRegular } from '../../../util/unfollowing.ts';
import { type Images, qemuImages } from '../../images/images.ts';
import { copyResized } from '../../images/makeImage.ts';
import { mib, runner, SampleRepository, uuid } from '../../testing/sampleRepository.ts';
import { openServed } from '../../testing/servingProgram.ts';
import { flipBit, testFolder } from '../../testing/testFolder.ts';
import { cloneAhead } from './folder/nextImages.ts';
import { type Point, storedDisk } from './points/points.ts';
import { withExplainedErrors } from './trouble.ts';

let base: string;
let site: SampleRepository;
beforeAll(async () => {
  const made = await testFolder({ isXfs: true });
  base = made.folder;
  return made.remove;
});

const mustHold = async (point: Point, content = site.disk.content): Promise<void> =>
  expect((await site.readBack(point)).equals(content)).toBe(true);
const imagePath = (point: Point): string => join(point.folder, 'vda.raw');

let last: Point;
let clone: string;
const hidden = async () => (await readdir(join(site.folder, uuid))).filter((name) => name.startsWith('.'));
const disks = () => last.manifest.disks.map((disk) => storedDisk([last], last, disk));
beforeEach(async () => {
  site = await SampleRepository.create(await mkdtemp(join(base, 'test-')));
  site.disk.write(0, randomBytes(mib));
  last = await site.backUp();
  for (const repository of [site.place.repository, await openServed(site.folder)])
    await repository.cloneAhead(disks());
  const folder = join(site.folder, uuid, ...(await hidden()));
  clone = join(folder, ...(await readdir(folder)));
  site.disk.write(8192, randomBytes(10));
});

it('makes the next point of a clone that was made ahead', async () => {
  const [{ ino }, held] = [await stat(clone), await site.readBack(last)];
  const point = await site.backUp('changes');
  expect((await stat(imagePath(point))).ino).toBe(ino);
  await mustHold(point);
  await mustHold(last, held);
  expect(await hidden()).toEqual([]);
});

it.each([
  ['it was written to', () => flipBit(clone, 500_000).then(() => utimes(clone, 1, 1))],
  ['it was cut', () => truncate(clone, 4096)],
  ['it has another name too', () => link(clone, join(site.folder, 'other'))],
  ['it is a link', () => rm(clone).then(() => symlink(imagePath(last), clone))],
  ['it is a folder', () => rm(clone).then(() => mkdir(clone))],
  ['it was not finished', () => rename(clone, join(clone, '..', 'vda.raw'))],
  ['the disk has grown', async () => site.disk.grow(mib)],
  [
    'the last image was replaced',
    () => copyFile(clone, `${site.folder}.raw`).then(() => rename(`${site.folder}.raw`, imagePath(last))),
  ],
])('clones again if %s', async (_what, fault) => {
  // While it is open, no other file gets its number.
  const held = await openRegular(clone, 'r');
  onTestFinished(() => held.close());
  await fault();
  const point = await site.backUp();
  expect((await stat(imagePath(point))).ino).not.toBe((await held.stat()).ino);
  expect(point.manifest.disks[0]?.stored).toBe(4096);
  expect(await site.verdicts()).toEqual([true, true]);
  expect(await hidden()).toEqual([]);
});

it('drops it for a full backup', async () => {
  await site.backUp('all', { full: true });
  expect(await hidden()).toEqual([]);
});

it('keeps no data of a deleted point', async () => {
  await site.place.repository.remove({ uuid, name: last.manifest.name });
  expect(await hidden()).toEqual([]);
  await expect(site.place.repository.cloneAhead(disks())).rejects.toThrow('ENOENT');
  expect(await hidden()).toEqual([]);
});

it('does not take the unfinished clone of another host for its own', async () => {
  const images = qemuImages(runner);
  let overtake = (): void => undefined;
  const unfinished = new Promise<void>((begun) => {
    const other: Images = {
      ...images,
      make: async ({ folder, name, size }) => {
        await writeFile(join(folder, `${name}.raw`), Buffer.alloc(size));
        begun();
        return await new Promise(() => undefined);
      },
    };
    overtake = () => void cloneAhead(other, disks());
  });
  const make: Images['make'] = async (...given) => {
    const made = await images.make(...given);
    overtake();
    await unfinished;
    return made;
  };
  await expect(cloneAhead({ ...images, make }, disks())).rejects.toThrow('ENOENT');
  await mustHold(await site.backUp('changes'));
});

it('remembers how much has changed when those points are deleted', async () => {
  site.disk.write(0, randomBytes(mib));
  const busy = await site.backUp('changes');
  await site.backUp('changes');
  await site.place.repository.remove({ uuid, name: busy.manifest.name });
  site.disk.write(0, randomBytes(10));
  expect((await site.backUp('changes')).manifest.disks[0]?.changedSinceOrigin).toBe(17);
  expect((await site.backUp('all', { full: true })).manifest.disks[0]?.changedSinceOrigin).toBe(0);
});

it('says that the repository is full if a copy does not fit', async () => {
  const [large, to] = [`${base}.large`, join(site.folder, 'copy.raw')];
  onTestFinished(() => rm(large));
  await writeFile(large, Buffer.alloc(320 * mib, 1));
  await expect(withExplainedErrors(site.folder, () => copyResized(large, to, mib))).rejects.toThrow(
    'is full',
  );
});
