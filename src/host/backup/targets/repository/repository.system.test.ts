import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  copyFile,
  link,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  truncate,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../ports/clock.ts';
import { contentOf } from '../../restore/kvm/pointContent.ts';
import { filesOf } from '../../sources/libvirt/definition.ts';
import { mib, runner, SampleRepository, signal, uuid } from '../../testing/sampleRepository.ts';
import { openServed } from '../../testing/servingProgram.ts';
import { flipBit, testFolder } from '../../testing/testFolder.ts';
import { readme } from './folder/readme.ts';
import { type Point } from './points/points.ts';
import { PointWriter } from './points/pointWriter.ts';
import { prune } from './prune.ts';
import { verify } from './verify.ts';

let site: SampleRepository;

const mustHold = async (point: Point, content = site.disk.content): Promise<void> =>
  expect((await site.readBack(point)).equals(content)).toBe(true);

describe.each([
  { kind: 'overlays', format: 'qcow2', where: 'here' },
  { kind: 'clones', format: 'raw', where: 'here' },
  { kind: 'overlays', format: 'qcow2', where: 'on another machine' },
])('a repository with $kind, $where', ({ kind, format, where }) => {
  let base: string;
  const open = where === 'here' ? undefined : openServed;
  beforeAll(async () => {
    const made = await testFolder({ isXfs: kind === 'clones' });
    base = made.folder;
    return made.remove;
  });
  beforeEach(async () => {
    site = await SampleRepository.create(await mkdtemp(join(base, 'test-')), open);
  });
  const onlyWith = (wanted: string): string[] => [kind].filter((each) => each === wanted);
  const imagePath = (point: Point): string => join(point.folder, `vda.${format}`);

  it('creates nothing in the folder that an unmounted disk leaves', async () => {
    const mounted = `${site.folder}.mounted`;
    await rename(site.folder, mounted);
    await mkdir(site.folder);
    await expect(site.backUp()).rejects.toMatchObject({ info: { kind: 'not-found' } });
    expect(await readdir(site.folder)).toEqual([]);
  });

  it('stores the same with a cache that is missing, stale, damaged or no file', async () => {
    const cache = join(site.folder, '.fingerprints', `${uuid}_vda`);
    const [other, first] = [join(site.folder, 'other'), randomBytes(mib)];
    site.disk.write(0, first);
    await site.backUp();
    const stale = await readFile(cache);
    await writeFile(other, stale);
    const replace = (make: () => Promise<unknown>) => () => rm(cache).then(make);
    const faults = [
      () => rm(cache),
      () => writeFile(cache, stale),
      () => writeFile(cache, randomBytes(stale.length)),
      () => truncate(cache, 100),
      replace(() => symlink(other, cache)),
      replace(() => link(other, cache)),
      replace(() => mkdir(cache)),
    ];
    for (const [round, fault] of faults.entries()) {
      await fault();
      // The first piece returns to what the stale cache says that it is.
      site.disk.write(0, round % 2 === 0 ? randomBytes(4096) : first.subarray(0, 4096));
      site.disk.write(8192, randomBytes(10));
      const point = await site.backUp('changes');
      expect(point.manifest.disks[0]?.stored).toBe(8192);
      await mustHold(point);
    }
    expect((await readFile(other)).equals(stale)).toBe(true);
  });

  it('keeps no cache of a disk or a VM that it has no more', async () => {
    const caches = () => readdir(join(site.folder, '.fingerprints'));
    const points = [await site.backUp()];
    await writeFile(join(site.folder, '.fingerprints', `${crypto.randomUUID()}_vda`), '');
    site.target = 'sda';
    points.push(await site.backUp());
    expect(await caches()).toEqual([`${uuid}_sda`]);
    for (const { manifest } of points) await site.place.repository.remove({ uuid, name: manifest.name });
    expect(await caches()).toEqual([]);
  });

  it.each([1, 200_000])('stores a disk anew whose last image has lost %i bytes', async (lost) => {
    site.disk.write(0, randomBytes(3 * mib));
    const path = imagePath(await site.backUp());
    await truncate(path, (await stat(path)).size - lost);
    const point = await site.backUp();
    expect(point.manifest.disks[0]?.stored).toBe(3 * mib);
    expect(point.manifest.warnings).toEqual([expect.stringMatching(/^vda was stored anew.*lost its end/)]);
    await mustHold(point);
  });

  it.each(onlyWith('overlays'))('builds no %s on an image that QEMU cannot open', async () => {
    site.disk.write(0, randomBytes(mib));
    // In the size of clusters, the place of the first table, and the features.
    for (const byte of [23, 47, 72]) {
      const path = imagePath(await site.backUp());
      await site.backUp();
      await writeFile(path, (await readFile(path)).fill(1, byte, byte + 1));
      const point = await site.backUp();
      expect(point.manifest.disks[0]?.image.parent).toBeNull();
      expect(point.manifest.warnings).toEqual([expect.stringMatching(/^vda was stored anew/)]);
      await mustHold(point);
    }
  });

  it.each(onlyWith('overlays'))(
    'says so if the point below new %s is deleted before it is read',
    async () => {
      site.disk.write(0, randomBytes(mib));
      const { folder } = await site.backUp();
      await rm(join(site.folder, '.fingerprints'), { recursive: true });
      const writer = await PointWriter.begin(site.place, { signal });
      await rm(folder, { recursive: true });
      site.disk.write(0, randomBytes(10));
      await expect(site.fill(writer, 'changes')).rejects.toThrow('was deleted during this backup');
      await writer.abandon();
    },
  );

  it('stores 4 KiB for each change, whether the changes are tracked or not', async () => {
    site.disk.write(0, randomBytes(2 * mib));
    site.disk.write(SampleRepository.diskSize - 5000, randomBytes(5000));
    const first = await site.backUp('all');
    const before = Buffer.from(site.disk.content);
    await mustHold(first);

    site.disk.write(mib + 8192, randomBytes(4096));
    site.disk.write(mib + 500_000, randomBytes(100));
    const second = await site.backUp('changes');
    expect(second.manifest.disks[0]?.stored).toBe(8192);
    await mustHold(second);

    site.disk.write(0, Buffer.alloc(mib));
    site.disk.write(2 * mib, randomBytes(4096));
    const third = await site.backUp('all');
    // Zeros take no space.
    expect(third.manifest.disks[0]?.stored).toBe(4096);
    await mustHold(third);
    // Published points never change.
    await mustHold(first, before);
    expect(await site.verdicts()).toEqual([true, true, true]);

    const copy = join(site.folder, 'copy.raw');
    await runner.must(['qemu-img', 'convert', '-O', 'raw', imagePath(third), copy]);
    expect((await readFile(copy)).equals(site.disk.content)).toBe(true);
  });

  it.each(onlyWith('clones'))(
    'gives back what was backed up with the command of its README, whatever the guest wrote',
    async () => {
      const fake = join(site.folder, 'fake.qcow2');
      const hostile = ['-u', '-f', 'qcow2', '-b', '/etc/passwd', '-F', 'raw'];
      await runner.must(['qemu-img', 'create', '-q', ...hostile, fake, String(mib)]);
      site.disk.write(0, await readFile(fake));
      const point = await site.backUp();
      const [command = ''] = /qemu-img convert .*(?= VM-UUID)/.exec(readme) ?? [];
      const [copy, raw] = [join(site.folder, 'copy.qcow2'), join(site.folder, 'copy.raw')];
      await runner.must([...command.split(' '), imagePath(point), copy]);
      await runner.must(['qemu-img', 'convert', '-f', 'qcow2', '-O', 'raw', copy, raw]);
      expect((await readFile(raw)).equals(site.disk.content)).toBe(true);
    },
  );

  it('follows a disk that grows', async () => {
    site.disk.write(SampleRepository.diskSize - 4096, randomBytes(4096));
    await site.backUp();
    site.disk.grow(mib);
    site.disk.write(SampleRepository.diskSize + mib - 4096, randomBytes(4096));
    const grown = await site.backUp();
    expect(grown.manifest.disks[0]?.stored).toBe(4096);
    await mustHold(grown);
  });

  it('has nothing left of a disk that the VM does not have any more', async () => {
    site.disk.write(0, randomBytes(mib));
    await site.backUp();
    const writer = await PointWriter.begin(site.place, { full: false, signal });
    const facts = { vm: { uuid, name: 'web' }, host: 'n1', consistency: 'crash', checkpoint: null } as const;
    const { folder } = await writer.publish(
      { ...facts, at: site.at + 1000, disks: [] },
      filesOf(site.content),
    );
    expect((await readdir(folder)).sort()).toEqual(['domain.xml', 'manifest.hmac', 'manifest.json']);
  });

  it('keeps what the devices of the VM are', async () => {
    const devices = [{ kind: 'pci' as const, at: '0000:03:00.0', type: 'GPU 10de:1eb8' }];
    const writer = await PointWriter.begin(site.place, { full: false, signal });
    const facts = { vm: { uuid, name: 'web' }, host: 'n1', consistency: 'crash', checkpoint: null } as const;
    const point = await writer.publish(
      { ...facts, at: site.at, disks: [] },
      filesOf({ ...site.content, devices }),
    );
    expect(await contentOf(point)).toMatchObject({ ...site.content, devices });
  });

  it('refuses changed data, and keeps the other points usable', async () => {
    site.disk.write(0, randomBytes(mib));
    const before = Buffer.from(site.disk.content);
    const first = await site.backUp();
    site.disk.write(0, randomBytes(4096));
    const second = await site.backUp();
    const refused = (why: RegExp) => expect(site.readBack(second)).rejects.toThrow(why);
    const path = imagePath(second);
    const image = await readFile(path);

    await flipBit(path, format === 'raw' ? 100 : image.lastIndexOf(site.disk.content.subarray(0, 4096)));
    await refused(/from byte 0 on are not what was backed up/);
    await truncate(path, 4096);
    await refused(/damaged/);
    await copyFile(imagePath(first), path);
    await refused(/not what was backed up/);
    await rm(path);
    await refused(/is missing/);
    await symlink(imagePath(first), path);
    await refused(/is a link/);
    expect(await site.verdicts()).toEqual([true, false]);
    await mustHold(first, before);

    // The next point does not build on the damaged one.
    const third = await site.backUp();
    expect(third.manifest.disks[0]?.image.parent).toBeNull();
    await mustHold(third);
  });

  it('stores a disk anew whose list of hashes is damaged', async () => {
    site.disk.write(0, randomBytes(mib));
    const first = await site.backUp();
    await flipBit(join(first.folder, 'vda.hashes'), 0);
    const second = await site.backUp();
    expect(second.manifest.disks[0]?.stored).toBe(mib);
    expect(second.manifest.warnings).toEqual([expect.stringMatching(/^vda was stored anew/)]);
    await mustHold(second);
  });

  it('does not build on a disk that a verification found damaged', async () => {
    site.disk.write(0, randomBytes(mib));
    const first = await site.backUp();
    const image = await readFile(imagePath(first));
    const data = image.indexOf(site.disk.content.subarray(0, 4096));
    await flipBit(imagePath(first), data);
    expect(await site.verdicts()).toEqual([false]);
    const second = await site.backUp('all');
    expect(second.manifest.disks[0]?.image.parent).toBeNull();
    await mustHold(second);
  });

  it('stores a disk anew once if points were made while it was found damaged', async () => {
    site.disk.write(0, randomBytes(mib));
    const first = await site.backUp();
    const image = await readFile(imagePath(first));
    await flipBit(imagePath(first), image.indexOf(site.disk.content.subarray(0, 4096)));
    const points = await site.points();
    const meanwhile = await site.backUp('changes');
    await verify(systemClock, points, () => true, { signal, onProgress: () => undefined });
    await expect(site.readBack(meanwhile)).rejects.toThrow('not what was backed up');

    const whole = await site.backUp('all');
    await mustHold(whole);
    expect(whole.manifest.disks[0]?.stored).toBe(mib);
    const next = await site.backUp('all');
    await mustHold(next);
    expect(next.manifest.disks[0]?.stored).toBe(0);
  });

  it('has no verdict on a point that was deleted during its verification', async () => {
    site.disk.write(0, randomBytes(mib));
    const { folder } = await site.backUp();
    const points = await site.points();
    await rm(folder, { recursive: true });
    const options = { signal, onProgress: () => undefined };
    expect(await verify(systemClock, points, () => true, options)).toEqual([]);
  });

  it('has nothing new after a run that was cut short, and the next one succeeds', async () => {
    site.disk.write(0, randomBytes(mib));
    await site.backUp();
    const cut = await PointWriter.begin(site.place, { full: false, signal });
    site.disk.write(0, randomBytes(mib));
    const disk = await site.fill(cut, 'all');
    const home = join(site.folder, uuid);
    expect((await readdir(home)).filter((name) => name.startsWith('.new-'))).toHaveLength(1);
    const next = await site.backUp();
    expect(next.manifest.number).toBe(2);
    await mustHold(next);
    // The first run was not dead after all: its host may have hung. It is too late to publish.
    await expect(site.publish(cut, disk)).rejects.toThrow('Another host has started');
    await cut.abandon();
    expect((await readdir(home)).filter((name) => name.startsWith('.'))).toEqual([]);
    expect(await site.verdicts()).toEqual([true, true]);
  });

  it.each(onlyWith('clones'))('uses little space for a point', async () => {
    site.disk.write(0, randomBytes(3 * mib));
    await site.backUp();
    for (let block = 0; block < 20; block++) site.disk.write(block * 150_000, randomBytes(1000));
    const used = async (): Promise<number> =>
      Number(execFileSync('df', ['--output=used', '--block-size=1K', base]).toString().split('\n')[1]);
    execFileSync('sync', ['-f', base]);
    const before = await used();
    const { folder } = await site.backUp();
    execFileSync('sync', ['-f', base]);
    expect((await stat(join(folder, 'vda.raw'))).size).toBe(SampleRepository.diskSize);
    // 20 × 4 KiB or 8 KiB, plus metadata of the file system. Without `copyLittle` it would be the whole disk.
    expect((await used()) - before).toBeLessThan(400);
  });

  it.each(onlyWith('overlays'))('begins a new chain by a copy, and deletes the old one then', async () => {
    site.disk.write(0, randomBytes(mib));
    const chain = { longestChain: 2 };
    const made: Point[] = [];
    for (let count = 0; count < 4; count++) {
      site.disk.write(count * 8192, randomBytes(4096));
      if (count === 1) site.disk.grow(mib);
      made.push(await site.backUp(count < 3 ? 'all' : 'changes', chain));
      await mustHold(made[count] as Point);
    }
    const names = made.map(({ manifest }) => manifest.name);
    const parents = made.map(({ manifest }) => manifest.disks[0]?.image.parent);
    expect(parents).toEqual([null, names[0], null, names[2]]);
    expect(made[2]?.manifest.disks[0]?.stored).toBe(4096);

    const retention = { last: 1, days: 0, weeks: 0, months: 0, years: 0 };
    const deleted = await prune(await site.points(), retention, 0);
    expect(deleted.map(({ manifest }) => manifest.name)).toEqual([names[1], names[0]]);
    expect(await site.verdicts()).toEqual([true, true]);
  });

  it.each(onlyWith('overlays'))('does not follow the backing file that an image names', async () => {
    site.disk.write(0, randomBytes(mib));
    await site.backUp();
    site.disk.write(0, randomBytes(4096));
    const second = await site.backUp();
    await runner.must(['qemu-img', 'rebase', '-u', '-b', '/etc/passwd', '-F', 'raw', imagePath(second)]);
    expect((await site.readBack(second)).equals(site.disk.content)).toBe(true);
  });
});
