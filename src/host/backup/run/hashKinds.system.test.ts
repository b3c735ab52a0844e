import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { blake3 } from '@noble/hashes/blake3.js';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { blockBytes } from '../images/blocks.ts';
import { CheckedDisk } from '../restore/kvm/served/checkedDisk.ts';
import { RepositoryConnection } from '../targets/remote/repositoryConnection.ts';
import { openFolder } from '../targets/repository/folder/folderRepository.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { listId } from '../targets/repository/points/manifest.ts';
import { storedDisk } from '../targets/repository/points/points.ts';
import { SampleChain } from '../testing/sampleChain.ts';
import { images, mib, SampleRepository, signal, uuid } from '../testing/sampleRepository.ts';
import { openServed } from '../testing/servingProgram.ts';
import { copyLatest } from './copyPoint.ts';

let folder = '';
let host;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-kinds-'));
  ({ host } = new FakeHost(folder));
  return () => rm(folder, { recursive: true });
});

async function repository(name, hashKind, open) {
  const site = await SampleRepository.create(join(folder, name), open);
  Object.assign(site, { hashKind, keys: await signingKeys(host) });
  site.disk.write(0, randomBytes(2 * mib));
  site.disk.write(SampleRepository.diskSize - 4096, randomBytes(4096));
  return site;
}

/** The machine at the other end does not say that it knows format 2, as no earlier release does. */
async function openOnOlderMachine(place) {
  const hello = Reflect.get(RepositoryConnection.prototype, 'hello');
  const spy = vi.spyOn(RepositoryConnection.prototype, 'hello').mockImplementation(async function () {
    return { ...(await hello.call(this)), manifestFormat: undefined };
  });
  return await openServed(place).finally(() => spy.mockRestore());
}

const diskOf = (point) => point.manifest.disks[0];
const change = (site, at = mib) => site.disk.write(at, randomBytes(4096));
const holds = async (site, point, content = site.disk.content) =>
  (await site.readBack(point)).equals(content);
/** With `open`, the target is on another machine. */
const copy = (from, to, open) =>
  copyLatest({ host, images, reach: () => open(to.folder) }, uuid, {
    from: from.folder,
    to: open === undefined ? to.folder : `ssh://backup@nas${to.folder}`,
    ...{ limit: 0, signal, onProgress: () => undefined },
  });

describe.each([
  ['in a folder', undefined],
  ['on another machine', openServed],
])('a disk with BLAKE3 %s', (_where, open) => {
  it('has the usual hash of each block, stores only changes, and shows damage', async () => {
    const site = await repository('one', 'blake3', open);
    const first = await site.backUp();
    expect(first.manifest.format).toBe(2);
    const { hashes } = diskOf(first);
    // Commands print the manifest, and scripts may read its `sha256`.
    expect(hashes).toEqual({
      file: 'vda.hashes',
      kind: 'blake3',
      sha256: listId(hashes),
      used: expect.anything(),
    });
    const list = await readFile(join(first.folder, 'vda.hashes'));
    expect(list.subarray(0, 32)).toEqual(Buffer.from(blake3(site.disk.content.subarray(0, blockBytes))));
    expect(list.subarray(-32)).toEqual(Buffer.from(blake3(site.disk.content.subarray(-4096))));

    change(site);
    const second = await site.backUp();
    expect(diskOf(second).stored).toBe(4096);
    expect(await holds(site, second)).toBe(true);
    expect(await site.verdicts()).toEqual([true, true]);
    const stored = storedDisk((await site.points()).good, second, diskOf(second));
    const reader = await site.place.repository.openDisk(stored);
    const served = new CheckedDisk(reader, stored);
    expect((await served.read(mib, 4096)).equals(site.disk.content.subarray(mib, mib + 4096))).toBe(true);
    await reader.close();

    list[40] ^= 1;
    await writeFile(join(first.folder, 'vda.hashes'), list);
    expect(await site.verdicts()).toEqual([false, true]);
  });

  it('is merged, and every other point stays', async () => {
    const chain = new SampleChain(await repository('one', 'blake3', open), 1);
    for (let count = 0; count < 4; count++) {
      await chain.backUp();
      chain.change(20);
    }
    await chain.merge(chain.names[0]);
    await chain.merge(chain.names[1]);
    await chain.backUp();
    expect(await chain.faults(folder)).toEqual([]);
    expect(await chain.site.verdicts()).toEqual([true, true, true]);
  });
});

it('continues a chain of format 1 in format 2, and keeps its hashes until the disk is stored anew', async () => {
  const site = await repository('one', undefined);
  const first = await site.backUp();
  expect(first.manifest.format).toBe(1);
  expect(diskOf(first).hashes.sha256).toBeDefined();

  site.hashKind = 'blake3';
  change(site);
  const second = await site.backUp();
  expect(second.manifest.format).toBe(2);
  expect(diskOf(second)).toMatchObject({ stored: 4096, hashes: { kind: 'sha256' } });
  expect(diskOf(await site.backUp('all', { full: true })).hashes.kind).toBe('blake3');

  // The VM has moved to a host with SHA instructions, and another host does not answer.
  site.hashKind = undefined;
  change(site);
  const last = await site.backUp();
  expect(diskOf(last)).toMatchObject({ stored: 4096, hashes: { kind: 'blake3' } });
  expect(await site.verdicts()).toEqual([true, true, true, true]);
});

it('gives a copy the hashes of its source, also after those have changed', async () => {
  const [from, to] = [await repository('from', undefined), await repository('to', undefined)];
  await from.backUp();
  expect((await copy(from, to)).point.manifest.format).toBe(1);

  from.hashKind = 'blake3';
  await from.backUp('all', { full: true });
  const anew = await copy(from, to);
  expect(diskOf(anew.point)).toMatchObject({ hashes: { kind: 'blake3' }, image: { parent: null } });
  change(from);
  await from.backUp();
  const next = await copy(from, to);
  expect(next.read).toBe(blockBytes);
  expect(await holds(to, next.point, from.disk.content)).toBe(true);
  expect(await to.verdicts()).toEqual([true, true, true]);
});

describe('a machine with an earlier release', () => {
  it('gets backups in format 1', async () => {
    const site = await repository('old', 'blake3', openOnOlderMachine);
    expect((await site.backUp()).manifest.format).toBe(1);
    expect(await site.verdicts()).toEqual([true]);
  });

  it('gets copies of a disk with BLAKE3 in format 1, and only their changes', async () => {
    const from = await repository('from', 'blake3');
    const to = await repository('old', undefined, openOnOlderMachine);
    await from.backUp();
    await copy(from, to, openOnOlderMachine);
    change(from);
    from.disk.write(0, Buffer.alloc(blockBytes));
    await from.backUp();
    const { point } = await copy(from, to, openOnOlderMachine);
    expect(point.manifest.format).toBe(1);
    expect(diskOf(point).changed.reduce((sum, blocks) => sum + blocks)).toBe(2);
    expect(await holds(to, point, from.disk.content)).toBe(true);
    expect(await to.verdicts()).toEqual([true, true]);
  });

  it('says what to do if it is given a point of format 2, and does not call it damaged', async () => {
    const site = await repository('moved', 'blake3', (place) => openFolder(images, place));
    await site.backUp();
    const moved = await repository('moved', 'blake3', openOnOlderMachine);
    const refusal = { info: { kind: 'unsupported', remedy: expect.stringContaining('Set up again') } };
    await expect(moved.verdicts()).rejects.toMatchObject(refusal);
    await expect(moved.backUp()).rejects.toMatchObject(refusal);
  });
});
