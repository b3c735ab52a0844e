import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import {
  link,
  mkdir,
  mkdtemp,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  statfs,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { nofollowFiles } from '../../../util/unfollowing.ts';
import { blockBytes } from '../../images/blocks.ts';
import { LockedFile } from '../../images/qcow2/fold/lockedFile.ts';
import { CheckedDisk } from '../../restore/kvm/served/checkedDisk.ts';
import { mergerOf } from '../../run/merger.ts';
import { SampleChain } from '../../testing/sampleChain.ts';
import { images, mib, SampleRepository, signal, uuid } from '../../testing/sampleRepository.ts';
import { openServed } from '../../testing/servingProgram.ts';
import { openFolder } from './folder/folderRepository.ts';
import { readChecked } from './images/readChecked.ts';
import { openRenewable } from './images/renewable.ts';
import { signingKeys } from './key.ts';
import { depthOf, restorable, storedDisk } from './points/points.ts';
import { PointWriter } from './points/pointWriter.ts';
import { deletePoint, prune } from './prune.ts';
import { survey } from './survey.ts';

const seed = Number(process.env.TEST_SEED ?? Date.now() % 1e6);
const keepLast = (last) => ({ last, days: 0, weeks: 0, months: 0, years: 0 });

let folder = '';
let mounted;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-merge-'));
  mounted = undefined;
});
afterEach(async () => {
  vi.restoreAllMocks();
  if (mounted !== undefined) execFileSync('umount', [mounted]);
  await rm(folder, { recursive: true });
});

/** A chain of so many points of 3 MiB, with the keys of a host. */
async function chainOf(count, { at = join(folder, 'repository'), opener, fill = 'text', offset = 0 } = {}) {
  const chain = new SampleChain(await SampleRepository.create(at, opener), seed + offset);
  const { host } = new FakeHost(folder);
  chain.site.keys = await signingKeys(host);
  chain.site.disk.write(0, chain[fill](3 * mib));
  for (let each = 0; each < count; each++) {
    await chain.backUp();
    chain.change(25);
  }
  const merger = mergerOf(host, chain.site.place.repository, { signal, onProgress: () => undefined });
  return Object.assign(chain, { merger });
}

async function pruned(chain, last) {
  const deleted = await prune(await chain.site.points(), keepLast(last), 0, { merger: chain.merger });
  for (const { manifest } of deleted) chain.contents.delete(manifest.name);
  return deleted.length;
}

async function smallDisk(bytes) {
  mounted = join(folder, 'small');
  await mkdir(mounted);
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'small', mounted]);
  return join(mounted, 'repository');
}

/** Opens the repository so that merges take rounds of one block, and `onStep` runs before each write. It may reject. */
const inSteps = (chain, onStep = async () => undefined) =>
  openFolder(
    {
      ...images,
      openFolding: async (overlay) => {
        const folding = await images.openFolding(overlay);
        const run = (options) =>
          folding.run({
            ...options,
            roundBytes: blockBytes,
            mustGoOn: () => onStep().then(options.mustGoOn),
          });
        return folding && { ...folding, run };
      },
    },
    chain.site.folder,
  );

it.each([
  ['in a folder', undefined],
  ['on another machine', openServed],
])(`any point %s can be deleted, also after the disk was resized (seed ${seed})`, async (_where, opener) => {
  const chain = await chainOf(3, { opener });
  for (let night = 0; night < 12; night++) {
    if (chain.draw(3) === 0) chain.resize();
    chain.change(25);
    await chain.backUp({ compress: chain.draw(4) > 0 });
    await chain.merge(chain.names[chain.draw(3)]);
    expect(night % 3 === 2 ? await chain.faults(folder) : []).toEqual([]);
  }
  expect(await readdir(join(chain.site.folder, uuid))).toEqual(chain.names);
  const { vms } = await survey(chain.site.place.repository, chain.site.keys);
  expect(vms).toMatchObject([{ points: 3, last: { name: chain.names[2] } }]);
});

it('what a disk had beyond its end does not come back when it has shrunk and grown again', async () => {
  const chain = await chainOf(1);
  const { disk } = chain.site;
  for (const size of [mib + 512, 3 * mib]) {
    disk.content = Buffer.concat([disk.content], size);
    await chain.backUp();
  }
  await chain.merge(chain.names[1]);
  expect(await chain.faults(folder)).toEqual([]);
});

it(`a merge that is cut off at any step loses nothing, backups go on, and the retention finishes it (seed ${seed})`, async () => {
  const chain = await chainOf(3);
  for (const steps of [0, 1, 2, 3, 5 + chain.draw(10), 15 + chain.draw(10)]) {
    let left = steps;
    const name = chain.names[chain.draw(2)];
    const repository = await inSteps(chain, async () =>
      left-- === 0 ? Promise.reject(new Error('cut')) : undefined,
    );
    await expect(chain.merge(name, {}, repository)).rejects.toThrow('cut');
    chain.contents.delete(name);
    chain.change(25);
    const { manifest } = await chain.backUp();
    expect([manifest.disks[0].image.parent, manifest.warnings]).toEqual([chain.names.at(-2), undefined]);
    expect(await chain.faults(folder)).toEqual([]);
    await pruned(chain, 3);
    expect(await readdir(join(chain.site.folder, uuid))).toEqual(chain.names);
  }
  expect(await chain.faults(folder)).toEqual([]);
});

it('a merge that is cut off among its manifests loses nothing', async () => {
  const chain = await chainOf(4);
  const { repository } = chain.site.place;
  const name = chain.names[1];
  // The new signature is written, and the new manifest is not.
  const revise = async (at, _manifest, { before, after }) => {
    await repository.note(at, 'manifest.hmac', Buffer.from(`${after}\n${before}\n`));
    throw new Error('cut');
  };
  const merging = { ...repository.merging, revise };
  await expect(chain.merge(name, {}, { ...repository, merging })).rejects.toThrow('cut');
  chain.contents.delete(name);
  expect(await chain.faults(folder)).toEqual([]);
  chain.change(5);
  expect((await chain.backUp()).manifest.disks[0].image.parent).not.toBeNull();
  await pruned(chain, 9);
  expect([await chain.faults(folder), (await chain.site.points()).leaving]).toEqual([[], undefined]);
  for (const { folder: point, manifest } of (await chain.site.points()).good) {
    expect(await readFile(join(point, 'manifest.hmac'), 'utf8')).toMatch(/^[0-9a-f]{64}\n$/);
    expect(manifest.needs).not.toContain(name);
  }
});

it('a restore and a VM that have opened the chain before go on reading right data, through merge after merge', async () => {
  const chain = await chainOf(5);
  const { repository } = chain.site.place;
  const { good } = await chain.site.points();
  const [last, right] = [good.at(-1), chain.contents.get(chain.names.at(-1))];
  const disk = storedDisk(good, last, last.manifest.disks[0]);
  const [ofVm, stale] = [await openRenewable(repository, disk), await repository.openDisk(disk)];
  for (const reader of [ofVm, stale]) await reader.read(0, disk.size);
  for (const name of chain.names.slice(0, 4)) await chain.merge(name, {}, await inSteps(chain));
  // Without this, the test would show nothing.
  expect(
    await stale.read(0, disk.size).then(
      (data) => data.equals(right),
      () => false,
    ),
  ).toBe(false);

  expect((await new CheckedDisk(ofVm, disk).read(0, disk.size)).equals(right)).toBe(true);
  const opened = [stale];
  const restored = Buffer.alloc(disk.size);
  const write = async ({ blocks, data }) =>
    blocks.forEach((block, index) =>
      data.copy(restored, block * blockBytes, index * blockBytes, (index + 1) * blockBytes),
    );
  const openDisk = async (each) => opened.pop() ?? (await repository.openDisk(each));
  await readChecked({ repository: { openDisk }, signal }, disk, { write });
  expect(restored.equals(right)).toBe(true);
  await ofVm.close();
});

it('the retention frees room in a repository that has none left', async () => {
  const chain = await chainOf(0, { at: await smallDisk(30 * mib) });
  chain.site.disk.content = chain.text(32 * mib);
  await chain.backUp();
  for (let night = 0; night < 3; night++) {
    chain.site.disk.write(night * 500 * 1024, chain.noise(1.5 * mib));
    await chain.backUp();
  }
  await expect(writeFile(join(mounted, 'other'), Buffer.alloc(30 * mib))).rejects.toThrow('ENOSPC');
  expect(await pruned(chain, 1)).toBe(3);
  const { bavail, bsize } = await statfs(mounted);
  expect([await chain.faults(folder), bavail * bsize > 2 * mib]).toEqual([[], true]);
});

it('a chain goes on growing while a new whole image does not fit, and gets one when it does', async () => {
  const chain = await chainOf(2, { at: await smallDisk(8 * mib), fill: 'noise' });
  const depthAfterBackup = async () => {
    const point = await chain.backUp({ longestChain: 2 });
    return depthOf(storedDisk((await chain.site.points()).good, point, point.manifest.disks[0]).image);
  };
  expect(await depthAfterBackup()).toBe(3);
  execFileSync('mount', ['-o', `remount,size=${32 * mib}`, mounted]);
  chain.change(25);
  expect([await depthAfterBackup(), await chain.faults(folder)]).toEqual([1, []]);
});

it.each([
  ['with holes', 0.65],
  ['without holes', 1.3],
])(
  'the oldest image stops growing although its frames are replaced night after night, in files %s',
  async (kind, most) => {
    if (kind === 'without holes') vi.spyOn(LockedFile.prototype, 'free').mockResolvedValue();
    const chain = await chainOf(0);
    chain.site.disk.content = chain.text(8 * mib);
    const takes = async ({ folder: point }) => 512 * (await stat(join(point, 'vda.qcow2'))).blocks;
    expect(await takes(await chain.backUp())).toBeLessThan(4.5 * mib);
    let last;
    for (let night = 0; night < 20; night++) {
      for (let piece = 0; piece < 12; piece++)
        chain.site.disk.write(chain.draw(2048) * 4096, chain.text(4096));
      last = await chain.backUp();
      await chain.merge(chain.names[0]);
    }
    expect(await chain.faults(folder)).toEqual([]);
    expect((await takes(last)) / (8 * mib)).toBeLessThan(most);
  },
);

it('a chain that begins with a raw image is merged into that', async () => {
  const cloning = (there) =>
    openFolder({ ...images, clones: async () => existsSync(join(folder, 'clones')) }, there);
  await writeFile(join(folder, 'clones'), '');
  const chain = await chainOf(1, { opener: cloning });
  await rm(join(folder, 'clones'));
  for (let night = 0; night < 3; night++) {
    chain.resize();
    chain.change(40);
    await chain.backUp();
  }
  expect(await pruned(chain, 2)).toBe(2);
  const { good } = await chain.site.points();
  expect(good.map(({ manifest }) => manifest.disks[0].image.file)).toEqual(['vda.raw', 'vda.qcow2']);
  expect([await chain.faults(folder), existsSync(join(good[0].folder, 'vda.qcow2'))]).toEqual([[], false]);
});

it('a chain whose images QEMU has written, as in the first releases, is merged too', async () => {
  const chain = await chainOf(3);
  let backing = [];
  for (const { folder: point, manifest } of (await chain.site.points()).good) {
    await writeFile(join(folder, 'content'), chain.contents.get(manifest.name));
    const convert = ['convert', '-f', 'raw', '-O', 'qcow2', '-o', 'extended_l2=on', ...backing];
    execFileSync('qemu-img', [...convert, join(folder, 'content'), join(point, 'vda.qcow2')]);
    backing = ['-B', `../${manifest.name}/vda.qcow2`, '-F', 'qcow2'];
  }
  await chain.backUp();
  for (const index of [2, 0, 0]) {
    await chain.merge(chain.names[index]);
    expect(await chain.faults(folder)).toEqual([]);
  }
});

it('nothing is merged that qemu-img is reading, or that a copy shares by a hard link', async () => {
  const chain = await chainOf(3);
  const { good } = await chain.site.points();
  const reader = spawn('qemu-io', ['-r', '-f', 'qcow2', join(good[2].folder, 'vda.qcow2')]);
  await once(reader.stdout, 'data');
  await expect(pruned(chain, 2)).rejects.toMatchObject({
    info: { remedy: expect.stringMatching(/^Another program/) },
  });
  reader.stdin.end();
  await once(reader, 'close');
  await link(join(good[0].folder, 'vda.qcow2'), join(folder, 'copy'));
  await expect(pruned(chain, 2)).rejects.toThrow('has a hard link');
  expect(await chain.faults(folder)).toEqual([]);
  await rm(join(folder, 'copy'));
  expect(await pruned(chain, 2)).toBe(1);
});

it('a merge writes no more once another host has begun a backup of the VM', async () => {
  const chain = await chainOf(2);
  let steps = 0;
  const overtake = async () => {
    if (++steps === 4) await (await PointWriter.begin(chain.site.place, { signal })).abandon();
  };
  await expect(chain.merge(chain.names[0], {}, await inSteps(chain, overtake))).rejects.toThrow(
    'Another host has started',
  );
  expect([steps, await chain.faults(folder, chain.names[0])]).toEqual([4, []]);
});

it('a point stays on which two others build, and no foreign point gets our signature by a merge', async () => {
  const chain = await chainOf(2);
  const [first, second] = (await chain.site.points()).good;
  const signature = join(second.folder, 'manifest.hmac');
  const right = await readFile(signature);
  await writeFile(signature, 'f'.repeat(64));
  const deleting = async () =>
    deletePoint(
      chain.site.place.repository,
      await chain.site.points(),
      { uuid, name: first.manifest.name },
      chain.merger,
    );
  await expect(deleting()).rejects.toMatchObject({ info: { kind: 'conflict' } });
  await chain.backUp();
  await writeFile(signature, right);
  await expect(deleting()).rejects.toThrow(/and .* build on it/);
  expect([await pruned(chain, 2), await chain.faults(folder)]).toEqual([0, []]);
  expect([await pruned(chain, 1), await chain.faults(folder)]).toEqual([2, []]);
});

it('a damaged frame is named by a verification, and does not stop the retention', async () => {
  const chain = await chainOf(0);
  const { folder: first } = await chain.backUp();
  chain.site.disk.write(0, chain.noise(4096));
  await chain.backUp();
  const file = await open(join(first, 'vda.qcow2'), 'r+');
  await file.write(Buffer.alloc(8), 0, 8, (await file.readFile()).indexOf(Buffer.from('28b52ffd', 'hex')));
  await file.close();
  expect(await chain.site.verdicts()).toEqual([false, false]);
  await chain.merge(chain.names[0]);
  expect(await chain.site.verdicts()).toEqual([false]);
});

it.each([
  ['in a folder', undefined],
  ['on another machine', openServed],
])(
  'points %s are compressed unless that is switched off, and small changes stay small',
  async (_where, opener) => {
    const chain = await chainOf(0, { opener });
    const { disk } = chain.site;
    const takes = async (options) => (await chain.backUp(options)).manifest.disks[0].takes / mib;
    // A block with a hole crosses the network without it.
    for (let at = 0; at < 3 * mib; at += blockBytes) disk.write(at, Buffer.alloc(4096));
    expect(await takes()).toBeLessThan(1.7);
    for (let at = 0; at < mib; at += blockBytes) disk.write(at + 8192, chain.text(4096));
    expect(await takes()).toBeLessThan(0.11);
    disk.write(mib, chain.text(mib));
    expect(await takes()).toBeLessThan(0.6);
    disk.write(mib, chain.text(mib));
    expect(await takes({ compress: false })).toBeGreaterThan(1);
    // A new whole image gets changes over the frames that it has just copied.
    chain.change(25);
    await chain.backUp({ longestChain: 1 });
    expect(await chain.faults(folder)).toEqual([]);
  },
);

it('nothing is lost if a file server removes the overlay and then refuses to rename the merged image', async () => {
  const chain = await chainOf(3);
  const rename = nofollowFiles.rename.bind(nofollowFiles);
  const likeSmb = vi.spyOn(nofollowFiles, 'rename').mockImplementation(async (from, to) => {
    if (!to.endsWith('.qcow2')) return await rename(from, to);
    await rm(to, { force: true });
    throw Object.assign(new Error('ENOENT'), { code: 'ENOENT' });
  });
  await expect(pruned(chain, 1)).rejects.toThrow('cannot be replaced now');
  chain.contents.delete(chain.names[0]);
  expect(await chain.site.verdicts()).toEqual([true, true]);
  likeSmb.mockRestore();
  await chain.backUp();
  expect([await pruned(chain, 3), await chain.faults(folder)]).toEqual([0, []]);
  expect(await readdir(join(chain.site.folder, uuid))).toEqual(chain.names);
});

it('a raw image that has moved is not deleted with the next point while its manifest does not name it yet', async () => {
  await writeFile(join(folder, 'clones'), '');
  const opener = (there) =>
    openFolder({ ...images, clones: async () => existsSync(join(folder, 'clones')) }, there);
  const chain = await chainOf(1, { opener });
  await rm(join(folder, 'clones'));
  for (let count = 0; count < 2; count++) await chain.backUp();
  const { repository } = chain.site.place;
  const merging = { ...repository.merging, revise: () => Promise.reject(new Error('cut')) };
  await expect(chain.merge(chain.names[0], {}, { ...repository, merging })).rejects.toThrow('cut');
  await expect(chain.merge(chain.names[1])).rejects.toThrow('is not finished');
  chain.contents.delete(chain.names[0]);
  expect([await pruned(chain, 2), await pruned(chain, 1), await chain.faults(folder)]).toEqual([0, 1, []]);
});

it('points that a lost folder has cut off displace no whole one, and are whole again when it comes back', async () => {
  const chain = await chainOf(5);
  const [, below, lost] = chain.names;
  const { folder: home } = (await chain.site.points()).good[2];
  await rename(home, join(folder, 'away'));
  expect(await pruned(chain, 1)).toBe(1);
  expect(restorable(await chain.site.points()).good.map(({ manifest }) => manifest.name)).toEqual([below]);
  await chain.backUp();
  expect(await pruned(chain, 2)).toBe(0);
  await chain.backUp();
  expect(await pruned(chain, 3)).toBe(0);
  const { bad } = restorable(await chain.site.points());
  expect(bad.map(({ name, problem }) => problem.replace(name, 'X'))).toEqual(
    Array(2).fill(`The restore point X builds on ${lost}, which is missing or damaged.`),
  );
  await rename(join(folder, 'away'), home);
  expect(await chain.site.verdicts()).toEqual([true, true, true, true, true, true]);
});

it('points that a lost folder has cut off go when the retention keeps none of them', async () => {
  const chain = await chainOf(5);
  await rm((await chain.site.points()).good[2].folder, { recursive: true });
  await chain.backUp();
  expect([await pruned(chain, 1), await chain.site.verdicts()]).toEqual([4, [true]]);
});
