import { randomBytes } from 'node:crypto';
import { describe, expect, test, vi } from 'vitest';
import { fingerprintsIn } from '../../../../contract/backups/vault.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { dayMs, MiB } from '../../../../util/units.ts';
import { newSheetKey } from '../../../../vault/keys.ts';
import { newId, sealKey } from '../../../../vault/names.ts';
import { watchVault } from '../../../../vault/watch.ts';
import { systemClock } from '../../../ports/clock.ts';
import { pointFiles } from '../repository/points/points.ts';
import { verify } from '../repository/verify.ts';
import { fetchSeal, readCatalog } from './catalog/catalog.ts';
import { checkVault } from './checkVault.ts';
import { encodeSeal } from './format/seal.ts';
import { sampleParts } from './sampleParts.ts';
import { Sealing } from './send/sealing.ts';
import { destroyAll } from './stores/destroyAll.ts';
import { probeLock } from './stores/probeLock.ts';
import { MemoryStore } from './testing/memoryStore.ts';
import { definition, restored, SampleVault, signal, sumsOf, vm } from './testing/sampleVault.ts';

async function afterFirstCopy(size = 2 * MiB + 512) {
  const site = await new SampleVault().open();
  site.disks.vda = randomBytes(size);
  site.backUp();
  await site.copy();
  return site;
}

function nextDay(site) {
  site.store.time += dayMs;
  randomBytes(4096).copy(site.disks.vda, 8192);
  return site.backUp();
}

const latest = async (site) => restored((await site.stored()).good.at(-1));
const problems = async (site) => (await checkVault(site.vault, { probes: true })).problems.join(' ');
const objectLike = (site, pattern) => site.store.objects.find(({ key }) => pattern.test(key));

describe('a copy', () => {
  test('of several parts comes back with its definition, and a change of 4 KiB costs little more', async () => {
    const site = await afterFirstCopy(36 * MiB + 512);
    expect(objectLike(site, /vda\.whole\.000003/)).toBeDefined();
    nextDay(site);
    expect((await site.copy()).sent).toBeLessThan(8192);
    expect(await site.copy()).toMatchObject({ made: false, sent: 0 });
    const { good } = await site.stored();
    expect(await Promise.all(good.map(restored))).toEqual([...site.images.values()].map(sumsOf));
    expect(await pointFiles(good[1])).toEqual([{ path: 'domain.xml', bytes: definition }]);
    expect(await problems(site)).toBe('');
  });

  test.each([
    ['gone', (site) => site.points.shift()],
    [
      'damaged so that it looks like the new one',
      (site) => site.disks.vda.copy([...site.images.values()][0].vda),
    ],
  ])('sends whole blocks if the last copied point is %s', async (_what, spoil) => {
    const site = await afterFirstCopy();
    nextDay(site);
    spoil(site);
    expect((await site.copy()).sent).toBeLessThan(70_000);
    expect(await latest(site)).toEqual(sumsOf(site.disks));
  });

  test('sends a disk whole once its hashes are of another kind, and after that only its changes', async () => {
    const site = await afterFirstCopy();
    const sentWith = async (hashKind) => {
      site.hashKind = hashKind;
      nextDay(site);
      return (await site.copy()).sent;
    };
    expect(await sentWith('sha256')).toBeLessThan(8192);
    expect(await sentWith('blake3')).toBeGreaterThan(2 * MiB);
    expect(await sentWith('blake3')).toBeLessThan(8192);
    const { good } = await site.stored();
    expect(await Promise.all(good.map(restored))).toEqual([...site.images.values()].map(sumsOf));
  });

  test('of a damaged point is not sealed', async () => {
    const site = await afterFirstCopy();
    site.images.get(nextDay(site)).vda[8192] ^= 1;
    await expect(site.copy()).rejects.toThrow('not what was backed up');
    expect((await site.stored()).good).toHaveLength(1);
  });

  test('may be made by two hosts at once', async () => {
    const site = await afterFirstCopy();
    nextDay(site);
    await Promise.all([site.copy(), site.copy()]);
    nextDay(site);
    await site.copy();
    expect((await site.stored()).bad).toEqual([]);
    expect(await latest(site)).toEqual(sumsOf(site.disks));
  });

  test.each([
    ['a part is lost', (site, part) => site.store.objects.splice(site.store.objects.indexOf(part), 1)],
    ['a bit flips', (_site, part) => (part.content[MiB] ^= 1)],
    ['a part is cut', (_site, part) => (part.content = part.content.subarray(0, MiB))],
    ['a part is exchanged', (site, part) => objectLike(site, /hashes/).content.copy(part.content)],
  ])('is a full one after a verification has found that %s', async (_what, spoil) => {
    const site = await afterFirstCopy();
    spoil(site, objectLike(site, /vda\.whole\.0/));
    const [verdict] = await verify(systemClock, await site.stored(), () => true, {
      signal,
      onProgress: () => undefined,
    });
    expect(verdict.problems[0]).toContain('is damaged');
    expect((await site.copy()).sent).toBeGreaterThan(2 * MiB);
    expect(await latest(site)).toEqual(sumsOf(site.disks));
  });

  test('is said to build on damage if the verification cannot mark it', async () => {
    const site = await afterFirstCopy();
    objectLike(site, /vda\.whole\.0/).content[MiB] ^= 1;
    site.store.put = () =>
      Promise.reject(new MinimeError({ kind: 'not-permitted', message: 'Access is denied.' }));
    const [verdict] = await verify(systemClock, await site.stored(), () => true, {
      signal,
      onProgress: () => undefined,
    });
    expect(verdict.problems[0]).toMatch(/is damaged.* could not be marked in the vault.* Access is denied/);
  });

  test('says so if old points cannot be deleted', async () => {
    const site = await afterFirstCopy();
    site.store.time += 100 * dayMs;
    site.disks.vda = randomBytes(MiB);
    site.backUp();
    site.store.remove = async () => false;
    expect((await site.copy()).notDeleted).toContain('s3:DeleteObjectVersion');
  });
});

describe('an intruder', () => {
  test('with the keys of the hosts destroys nothing, and his points are marked', async () => {
    const site = await afterFirstCopy();
    const name = nextDay(site);
    await site.copy();
    const before = sumsOf(site.disks);
    const intruder = site.store.time + 1;
    site.store.time += dayMs;
    site.disks.vda.fill(6);
    site.backUp(name);
    await site.copy();
    await destroyAll(site.store);
    const stolen = site.vault;
    await site.open({ intruder });
    expect(await latest(site)).toEqual(before);
    expect((await site.stored()).good.at(-1).manifest.name).toBe(name);
    expect((await site.stored()).bad).toMatchObject([{ problem: expect.stringContaining("the intruder's") }]);
    expect((await site.stored(true)).good).toHaveLength(3);
    expect(await problems(site)).toMatch(/overwritten or hidden/);

    nextDay(site);
    await site.copy();
    expect((await readCatalog(stolen, vm.uuid)).seals.size).toBe(3);
    // The next recovery knows of him without being told.
    await site.open();
    expect((await site.stored()).bad).toHaveLength(1);
  });

  test('who extends old locks casts no doubt on points that a proven one names', async () => {
    const site = await afterFirstCopy();
    nextDay(site);
    await site.copy();
    site.store.time += dayMs;
    await site.store.setLock(objectLike(site, /^seals/), site.store.time + 99 * dayMs);
    await site.open({ intruder: site.store.time - 1 });
    expect((await site.stored()).good).toHaveLength(2);
  });

  test('who extends all locks is outdone by the fingerprint in a mail', async () => {
    const site = await afterFirstCopy();
    nextDay(site);
    const { fingerprint } = (await site.copy()).point.seal;
    const intruder = ++site.store.time;
    for (const object of site.store.objects) await site.store.setLock(object, intruder + 99 * dayMs);
    expect((await (await site.open({ intruder })).stored()).good).toHaveLength(0);
    const proofs = fingerprintsIn(
      `> db in far: locked until 2027-01-20, ${fingerprint.replace(/.{9}/, '$&=\r\n')}.`,
    );
    expect((await (await site.open({ intruder, proofs })).stored()).good).toHaveLength(2);
  });

  test('gains nothing from the fingerprint of a clean host that did not know of him', async () => {
    const site = await afterFirstCopy();
    nextDay(site);
    const intruder = site.store.time;
    await site.copy();
    nextDay(await site.open());
    await site.open({ intruder, proofs: [(await site.copy()).point.seal.fingerprint] });
    expect((await site.stored()).bad).toHaveLength(1);
  });

  test('with old keys cannot make new parts seem locked', async () => {
    const site = await afterFirstCopy();
    const stolen = site.vault;
    const { key } = objectLike(site, /^seals/);
    const { seal: old } = await fetchSeal(stolen, objectLike(site, /^seals/));
    const name = nextDay(site);
    await site.open({ intruder: site.store.time });
    await site.copy();
    const forged = {
      ...old,
      base: [...(await readCatalog(site.vault, vm.uuid)).seals.keys()].at(-1),
      until: 1e13,
    };
    await site.store.put(key, [await encodeSeal(forged, stolen.keys)]);
    site.store.time += 20 * dayMs;
    await site.copy();
    expect(objectLike(site, new RegExp(`^data.*${name}`)).until).toBeGreaterThan(
      site.store.time + 29 * dayMs,
    );
  });

  test('hides no point with junk, with moved seals, or with objects that the store refuses', async () => {
    const site = await afterFirstCopy();
    const { store } = site;
    const { key, content } = objectLike(site, /^seals/);
    const junk = [Buffer.alloc(0), content.subarray(0, 300), Buffer.alloc(33 * MiB), content];
    const names = [
      key,
      key.replace(/_[^_]{16}/, `_${'0'.repeat(16)}`),
      key.replace('2026-12', '0000-00'),
      key.replace(/2026-.*Z/, '0000-01-01T00-00-00Z'),
      `${key}/../x`,
    ];
    for (const name of names) for (const bytes of junk) await store.put(name, [bytes]);
    const refused = await store.put(key, [content]);
    const get = store.get.bind(store);
    store.get = (object, ...range) =>
      object.version === refused.version
        ? Promise.reject(new MinimeError({ kind: 'not-permitted', message: 'No.' }))
        : get(object, ...range);
    await site.open();
    expect((await site.stored()).good).toHaveLength(1);
    expect(await latest(site)).toEqual(sumsOf(site.disks));
  });
});

test('a vault with points needs its own sheet, and an answer about intruders', async () => {
  const site = await afterFirstCopy();
  await expect(site.open({ sheetKey: newSheetKey() })).rejects.toThrow('opens none');
  await expect(site.open({ intruder: undefined })).rejects.toThrow('Since when');
  await expect(site.open({ intruder: site.store.time + dayMs })).rejects.toThrow('future');
  site.store.onStep = () => expect.unreachable();
  await site.open({ isReadOnly: true });
  expect(await latest(site)).toEqual(sumsOf(site.disks));
  await expect(site.copy()).rejects.toThrow('only for reading');
});

test.each([
  ['deleted', () => ({ hasLocks: false })],
  [
    'date of a lock',
    (store) => ({ setLock: async (object, until) => !Object.assign(store.find(object), { until }) }),
  ],
  ['extend', () => ({ setLock: async () => true })],
  ['overwritten', (store) => ({ onStep: () => store.objects.splice(0, store.objects.length - 1) })],
  ['hidden', () => ({ list: () => [] })],
])('the probe finds a store that only pretends: %s', async (flaw, pretence) => {
  const store = new MemoryStore();
  expect(await probeLock(Object.assign(store, pretence(store)))).toContain(flaw);
});

test.each([
  ['data', /\.whole\.\d/, 2 * MiB],
  ['hashes', /\.whole\.hashes\./, 1024],
])('the weekly samples find rot in the %s, and the next copy mends it', async (_what, rotten, leastSent) => {
  const site = await afterFirstCopy();
  const sample = () => sampleParts(site.vault, vm.uuid, () => undefined);
  expect(await sample()).toEqual({ points: 1, sampled: 1, problems: [] });
  objectLike(site, rotten).content[400] ^= 1;
  // A sample is one of the two parts, chosen at random, so a year of them cannot miss the rotten one.
  let found = [];
  for (let week = 0; week < 52 && found.length === 0; week++) found = (await sample()).problems;
  expect(found).toHaveLength(1);
  expect(await problems(site)).toContain('damaged: 1');
  expect((await site.copy()).sent).toBeGreaterThan(leastSent);
  expect(await latest(site)).toEqual(sumsOf(site.disks));
});

test('a watcher without keys sees copies stop, locks end, and objects being touched', async () => {
  const site = await afterFirstCopy();
  const seen = async (rules = {}) =>
    (
      await watchVault(site.store, 'far', {
        ageMs: 2 * dayMs,
        lockMs: 7 * dayMs,
        retired: [],
        expected: {},
        ...rules,
      })
    ).problems.map(({ id }) => id);
  expect(await seen()).toEqual([]);
  expect(await seen({ expected: { other: 'mail' } })).toEqual(['vault-copies-stopped']);
  await destroyAll(site.store);
  expect(await seen()).toEqual(['vault-touched']);
  await site.store.put(sealKey(newId(vm.uuid, '2099-01-01T00-00-00Z', 1)), [Buffer.from('All is well.')], {
    lockUntil: site.store.time + 30 * dayMs,
  });
  site.store.time += 35 * dayMs;
  expect(await seen()).toEqual(['vault-copies-stopped', 'vault-data-missing', 'vault-lock-ends']);
});

describe('nothing good is lost', () => {
  async function withTwoChains({ hasLocks = true, months = 0 } = {}) {
    const site = new SampleVault();
    site.store.hasLocks = hasLocks;
    await site.open({ retention: { days: 30, months } });
    for (const size of [20_480, 0, 40_960]) {
      if (size > 0) site.disks.vda = randomBytes(size);
      nextDay(site);
      await site.copy();
    }
    return site;
  }
  const tidy = async (site) => (await Sealing.read(site.vault, vm.uuid)).removeExpired();

  test('to the upkeep just after a recovery', async () => {
    const site = await withTwoChains();
    site.store.time += 100 * dayMs;
    expect(await tidy(await site.open())).toBe(0);
    site.store.time += 31 * dayMs;
    expect(await tidy(site)).toBe(2);
  });

  test('to a clock that jumps, in a store without locks', async () => {
    const site = await withTwoChains({ hasLocks: false });
    site.store.time += 3650 * dayMs;
    nextDay(site);
    expect((await site.copy()).deleted).toBe(0);
  });

  test('to one failed read of a seal', async () => {
    const site = await withTwoChains();
    site.store.time += 100 * dayMs;
    const before = site.store.objects.length;
    // The second seal builds on the first, which has expired.
    const second = site.store.objects.filter(({ key }) => key.startsWith('seals/'))[1];
    const get = site.store.get.bind(site.store);
    const failing = vi
      .spyOn(site.store, 'get')
      .mockImplementation((object, ...range) =>
        object.key === second.key
          ? Promise.reject(new MinimeError({ kind: 'storage', message: 'Its disk has errors.' }))
          : get(object, ...range),
      );
    await expect(tidy(site)).rejects.toThrow('are not deleted');
    expect(site.store.objects).toHaveLength(before);
    failing.mockRestore();
    expect(await tidy(site)).toBe(2);
  });

  test('to a move into another bucket', async () => {
    const site = await withTwoChains();
    for (const object of site.store.objects) object.version += ' anew';
    expect(await latest(await site.open())).toEqual(sumsOf(site.disks));
  });

  test('nor locked again and again, while downloads are capped', async () => {
    const site = await withTwoChains({ months: 84 });
    const before = site.store.objects.length;
    site.store.get = () =>
      Promise.reject(new MinimeError({ kind: 'not-permitted', message: 'It is capped.' }));
    await expect(site.copy()).rejects.toThrow('capped');
    expect(site.store.objects).toHaveLength(before);
    expect(await problems(site)).not.toContain('who');
  });

  test('in silence', async () => {
    const site = await withTwoChains({ hasLocks: false });
    expect(await problems(site)).toBe('');
    site.store.objects = [];
    expect(await problems(site)).toContain('gone before their date: 3');
  });

  test.each([true, false])('to a full store, which frees itself (locks: %s)', async (hasLocks) => {
    const site = await withTwoChains({ hasLocks });
    site.store.time += 100 * dayMs;
    nextDay(site);
    site.store.put = () => Promise.reject(new MinimeError({ kind: 'storage', message: 'It is full.' }));
    await expect(site.copy()).rejects.toThrow('full');
    expect((await site.stored()).good).toHaveLength(1);
    expect((await problems(site)).includes('cannot be probed')).toBe(hasLocks);
  });

  test('to a copy that does not fit on a disk, which leaves no parts', async () => {
    const site = await withTwoChains();
    const { store } = site;
    await site.open({ intruder: 'none' });
    const [before, put] = [store.objects.length, store.put.bind(store)];
    const full = new MinimeError({ kind: 'storage', message: 'It is full.' });
    Object.assign(store, {
      free: async () => 0,
      put: (key, content) => (store.objects.length > before ? Promise.reject(full) : put(key, content)),
    });
    await expect(site.copy()).rejects.toThrow('full');
    expect(store.objects).toHaveLength(before);
  });

  test('while the first copy after an intrusion takes its time', async () => {
    const site = await withTwoChains();
    await site.open({ intruder: ++site.store.time });
    site.store.time += 25 * dayMs;
    await (await Sealing.read(site.vault, vm.uuid)).renew();
    site.store.time += 25 * dayMs;
    await destroyAll(site.store);
    expect(await latest(await site.open())).toEqual(sumsOf(site.disks));
  });

  test('to doubt: a fingerprint proves a monthly point whose successors are gone', async () => {
    const site = await withTwoChains({ months: 12 });
    site.store.time += 100 * dayMs;
    const { point, deleted } = await site.copy();
    await site.open({ intruder: 0, proofs: [point.seal.fingerprint] });
    expect([deleted, (await site.stored()).good.length]).toEqual([1, 2]);
  });
});
