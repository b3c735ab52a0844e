import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { dayMs, MiB } from '../../../../../util/units.ts';
import { failuresOf } from '../../remote/failures.ts';
import { allListed } from '../catalog/upkeep.ts';
import { restored, SampleVault, sumsOf, vm } from '../testing/sampleVault.ts';
import { destroyAll } from './destroyAll.ts';
import { FolderStore } from './folderStore.ts';
import { probeLock } from './probeLock.ts';
import { remoteStore } from './remoteStore.ts';
import { serveStore } from './serveStore.ts';

async function served(hasLocks = true) {
  const folder = await mkdtemp(join(tmpdir(), 'minime-store-'));
  const clock = { time: Date.parse('2026-12-17T02:00:00Z'), now: () => clock.time };
  const there = new FolderStore(folder, clock, { hasLocks });
  await there.make();
  const [input, output] = [new PassThrough(), new PassThrough()];
  const ended = serveStore(Promise.resolve(there), { input, output }).then(() => '');
  onTestFinished(async () => {
    input.end();
    await rm(folder, { recursive: true });
  });
  return {
    folder,
    clock,
    there,
    store: await remoteStore(
      { input, output, ended, stop: () => input.end() },
      'far',
      failuresOf('far'),
      clock,
    ),
  };
}

test('a machine keeps what its hosts try to destroy, until the date by its own clock', async () => {
  const { store, clock, folder } = await served();
  expect(await probeLock(store)).toBeUndefined();
  const site = await new SampleVault().open();
  site.vault.store = store;
  site.disks.vda = randomBytes(3 * MiB);
  site.backUp();
  clock.time = (await site.copy()).point.seal.until - 1;
  await destroyAll(store);
  expect(await restored((await site.stored()).good[0])).toEqual(sumsOf(site.disks));
  clock.time += dayMs;
  await destroyAll(store);
  expect(await readdir(join(folder, 'data', vm.uuid))).toEqual([]);
});

test('no name reaches the date of a lock, or anything outside', async () => {
  const { store, clock } = await served();
  for (const key of [
    'data/.a.until',
    '../a',
    'data/../../a',
    '/etc/a',
    'vault.json',
    'data/a/',
    'data\\a',
    '',
  ]) {
    await expect(store.put(key, [Buffer.from('0')])).rejects.toThrow('such a name');
    await expect(store.remove({ key })).rejects.toThrow('such a name');
    await expect(store.get({ key }, 0, 1)).rejects.toThrow('such a name');
  }
  expect(await allListed(store, '../')).toEqual([]);
  await expect(store.put('data/a', [Buffer.alloc(34 * MiB)])).rejects.toThrow('too much');
  await expect(
    store.put('data/a', [Buffer.from('0')], { lockUntil: clock.time + 9000 * dayMs }),
  ).rejects.toThrow('no such lock');
});

test('a listing has several pages', async () => {
  const { store, folder } = await served();
  await store.put('data/a', [Buffer.from('0')]);
  for (let number = 0; number < 1000; number++) await writeFile(join(folder, 'data', String(number)), '');
  expect(new Set((await allListed(store, 'data/')).map(({ key }) => key)).size).toBe(1001);
});

test('a plain folder is not locked, and one that is not mounted is neither empty nor damaged', async () => {
  const { store, there, folder } = await served(false);
  expect(await probeLock(store)).toContain('no object lock');
  await rm(join(folder, 'vault.json'));
  for (const work of [
    () => allListed(store, ''),
    () => store.get({ key: 'data/a' }, 0, 1),
    () => store.put('data/a', [Buffer.from('0')]),
  ])
    await expect(work()).rejects.toMatchObject({ kind: 'unreachable' });
  await expect(there.make()).rejects.toThrow('neither empty nor a vault');
});
