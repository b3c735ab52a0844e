import { randomBytes } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { dayMs, MiB } from '../../../../util/units.ts';
import { newId, numberedName, partKey, sealKey } from '../../../../vault/names.ts';
import { encodeNeeds } from '../../../../vault/needs.ts';
import { watchVault, withinDeadline } from '../../../../vault/watch.ts';
import { nameAt } from '../repository/folder/folderDraft.ts';
import { markDamaged } from './catalog/upkeep.ts';
import { SampleVault, vm } from './testing/sampleVault.ts';

const rules = { ageMs: 2 * dayMs, lockMs: 7 * dayMs, retired: [], expected: {} };
const watched = (site) => watchVault(site.store, 'far', rules);
const seen = async (site) => (await watched(site)).problems.map(({ id }) => id);
const objectsLike = (site, pattern) => site.store.objects.filter(({ key }) => pattern.test(key));
const lose = (site, lost) => (site.store.objects = site.store.objects.filter((each) => !lost.includes(each)));

async function afterThreeNights() {
  const site = await new SampleVault().open();
  site.disks.vda = randomBytes(3 * MiB);
  for (let night = 0; night < 3; night++) {
    site.nextNight(({ vda }) => randomBytes(4096).copy(vda, night * MiB));
    await site.copy({ partBytes: MiB });
  }
  expect(await watched(site)).toMatchObject({ problems: [], vms: [{ data: 'listed' }] });
  return site;
}

describe('the watcher of a vault', () => {
  test('misses each single object that the latest point needs, and one that is cut', async () => {
    const site = await afterThreeNights();
    const all = site.store.objects;
    const needed = [...objectsLike(site, /^data.*age$/), objectsLike(site, /needs/).at(-1)];
    expect(needed.length).toBeGreaterThan(10);
    for (const object of needed) {
      site.store.objects = all.filter((each) => each !== object);
      expect([object.key, ...(await seen(site))]).toEqual([object.key, 'vault-data-missing']);
    }
    site.store.objects = all;
    needed[1].bytes--;
    expect(await seen(site)).toEqual(['vault-data-missing']);
  });

  test('is content once outdated parts are deleted, and while only the lock is extended', async () => {
    const site = await afterThreeNights();
    for (const days of [50, 3, 0]) {
      site.store.time += days * dayMs;
      site.nextNight(({ vda }) => randomBytes(2 * MiB).copy(vda));
      await site.copy();
    }
    expect(objectsLike(site, /whole\.\d/)).toHaveLength(1);
    expect(await seen(site)).toEqual([]);
    site.store.time += 30 * dayMs;
    await site.copy();
    expect(await seen(site)).toEqual(['vault-copies-stopped']);
  });

  test('misses an object that a host has found damaged, until a copy has mended it', async () => {
    const site = await afterThreeNights();
    await markDamaged(site.vault, vm.uuid, [objectsLike(site, /changes\.\d/)[0].key]);
    expect(await seen(site)).toEqual(['vault-data-missing']);
    site.store.time += 1000;
    await site.copy();
    expect(await seen(site)).toEqual([]);
  });

  test('goes by the locks of the data too', async () => {
    const site = await afterThreeNights();
    for (const object of objectsLike(site, /^data/)) object.until = site.store.time + dayMs;
    expect(await seen(site)).toEqual(['vault-lock-ends']);
  });

  test('with a key that can only list says that it has only counted, and still misses the data', async () => {
    const site = await afterThreeNights();
    site.store.get = () => Promise.reject(new MinimeError({ kind: 'not-permitted', message: 'No.' }));
    expect(await watched(site)).toMatchObject({ problems: [], vms: [{ data: 'counted' }] });
    lose(site, objectsLike(site, /whole\.\d/).slice(0, 1));
    expect(await seen(site)).toEqual(['vault-data-missing']);
  });

  test('speaks of an intruder only once an object is overwritten, since a lifecycle rule hides them too', async () => {
    const site = await afterThreeNights();
    const [{ key }] = objectsLike(site, /whole\.\d/);
    const said = async () => (await watched(site)).problems.map(({ title, remedy }) => `${title}. ${remedy}`);
    await site.store.remove({ key, version: '' });
    expect(await said()).toEqual([
      expect.stringMatching(/^The vault far has 1 hidden object. Remove any lifecycle/),
    ]);
    await site.store.put(key, [randomBytes(10)]);
    expect(await said()).toEqual([expect.stringMatching(/^Someone has overwritten or hidden 1 object/)]);
  });

  test('gives up at its deadline, and ends its requests', async () => {
    let given;
    const endless = (signal) => new Promise(() => (given = signal));
    await expect(withinDeadline(10, endless)).rejects.toThrow('could not be checked within');
    expect(given.aborted).toBe(true);
  });
});

describe('the watcher of a vault that an earlier release writes to', () => {
  /** A watcher sees only names, so these stand for a point. `files`: by the number of each part. */
  async function put({ store }, point, format, files, hasNeeds = format === 2) {
    store.time += 1000;
    const id = newId(vm.uuid, point, 1, format);
    const parts = Object.entries(files).map(([number, file]) => ({
      key: partKey(id, `vda.${String(file)}.${numberedName(Number(number))}`),
      bytes: 1,
    }));
    const { name, content } = encodeNeeds(parts);
    const locked = { lockUntil: store.time + 30 * dayMs };
    if (hasNeeds) await store.put(partKey(id, name), [content], locked);
    for (const key of [...parts.map((part) => part.key), sealKey(id)])
      await store.put(key, [Buffer.alloc(1)], locked);
  }
  const hoursAgo = ({ store }, hours) => nameAt(store.time - hours * 3_600_000);

  test('knows the needs of a point that this release has finished, also once its lock is extended', async () => {
    const site = new SampleVault();
    const point = hoursAgo(site, 1);
    await put(site, point, 1, { 0: 'whole', 2: 'whole', 3: 'list' }, true);
    await put(site, point, 1, {});
    expect(await watched(site)).toMatchObject({ problems: [], vms: [{ data: 'listed' }] });
    lose(site, objectsLike(site, /list/));
    expect(await seen(site)).toEqual(['vault-data-missing']);
  });

  test('does not go by the lock of a part that a copy has left behind when it was cut off', async () => {
    const site = new SampleVault();
    await put(site, hoursAgo(site, 1), 2, { 0: 'whole' });
    const [{ key }] = objectsLike(site, /whole/);
    const left = key.replace(/\d{6}\.\w+\.age$/, numberedName(0));
    await site.store.put(left, [Buffer.alloc(1)], { lockUntil: site.store.time + dayMs });
    expect(await seen(site)).toEqual([]);
  });

  test('judges a point of format 1 by its own chain, whatever lies between', async () => {
    const site = new SampleVault();
    await put(site, hoursAgo(site, 4), 1, { 0: 'whole' });
    const full = objectsLike(site, /whole/);
    await put(site, hoursAgo(site, 3), 2, { 0: 'whole', 1: 'list' });
    await put(site, hoursAgo(site, 2), 1, { 0: 'changes', 2: 'list' }, true);
    await put(site, hoursAgo(site, 1), 1, { 0: 'changes' });
    expect(await watched(site)).toMatchObject({ problems: [], vms: [{ data: 'counted' }] });
    const mark = await site.store.put(full[0].key.replace(/[^/]+$/, 'damaged'), [Buffer.alloc(1)]);
    expect(await seen(site)).toEqual(['vault-data-missing']);
    await site.store.remove(mark);
    lose(site, full);
    expect(await seen(site)).toEqual(['vault-data-missing']);
  });
});
