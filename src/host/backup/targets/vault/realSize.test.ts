import { randomBytes } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test, vi } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { dayMs, MiB } from '../../../../util/units.ts';
import { keysForHosts } from '../../../../vault/keys.ts';
import { newId, sealKey } from '../../../../vault/names.ts';
import { systemClock } from '../../../ports/clock.ts';
import { storedDisk } from '../repository/points/points.ts';
import { verify } from '../repository/verify.ts';
import { checkVault } from './checkVault.ts';
import { encodeSigned } from './format/signed.ts';
import { partBytesFor } from './send/partWriter.ts';
import { Sealing } from './send/sealing.ts';
import { mustFit } from './send/sizes.ts';
import { restored, SampleVault, signal, sumsOf, vm } from './testing/sampleVault.ts';

async function afterNights(mib, count, change, options = {}) {
  const site = await new SampleVault().open();
  site.disks.vda = randomBytes(mib * MiB);
  site.backUp();
  await site.copy(options);
  for (let night = 1; night <= count; night++) {
    site.nextNight(({ vda }) => change(vda, night));
    await site.copy(options);
  }
  return site;
}

const onePiece = (disk, night) => randomBytes(4096).copy(disk, night * 65_536);
const latestOf = async (site) => (await site.stored()).good.at(-1);
const objectsLike = (site, pattern) => site.store.objects.filter(({ key }) => pattern.test(key));
const verdicts = async (site) =>
  (await verify(systemClock, await site.stored(), () => true, { signal, onProgress: () => undefined })).map(
    ({ problems }) => problems.length === 0,
  );

/** Resolves with the most calls of this kind that were open at once. */
async function mostAtOnce(store, call, work) {
  const real = store[call].bind(store);
  let [open, most] = [0, 0];
  store[call] = async (...given) => {
    most = Math.max(most, ++open);
    await sleep(call === 'put' ? 150 : 5);
    return await real(...given).finally(() => open--);
  };
  await work();
  store[call] = real;
  return most;
}

describe('a download', () => {
  test('of a point with a long chain fetches each byte once, and several at a time', async () => {
    const site = await afterNights(24, 24, (disk, night) => {
      for (let each = 0; each < 8; each++) randomBytes(65_536).copy(disk, (each * 48 + night) * 65_536);
    });
    const point = await latestOf(site);
    site.store.counts.downloaded = 0;
    const restore = async () => expect(await restored(point)).toEqual(sumsOf(site.disks));
    expect(await mostAtOnce(site.store, 'get', restore)).toBeGreaterThan(8);
    expect(site.store.counts.downloaded / point.seal.download).toBeCloseTo(1, 1);
  });

  test('of changes that are scattered over a large disk needs few requests', async () => {
    const site = await new SampleVault().open();
    site.disks.vda = Buffer.alloc(136 * MiB);
    for (let place = 0; place < 8; place++) randomBytes(65_536).copy(site.disks.vda, place * 17 * MiB);
    site.backUp();
    await site.copy();
    const point = await latestOf(site);
    const get = vi.spyOn(site.store, 'get');
    expect(await restored(point)).toEqual(sumsOf(site.disks));
    const ofData = get.mock.calls.filter(([{ key }]) => /vda\.whole\.0/.test(key));
    expect(ofData.length).toBe(objectsLike(site, /vda\.whole\.0/).length);
  });

  test('for the verification of all points reads each part once, and finds damage that only an old point has', async () => {
    const site = await afterNights(8, 7, (disk) => randomBytes(65_536).copy(disk));
    site.store.counts.downloaded = 0;
    expect(await verdicts(site)).toEqual(Array(8).fill(true));
    expect(site.store.counts.downloaded / site.bytes).toBeCloseTo(1, 1);

    objectsLike(site, /changes\.\d/)[1].content[2000] ^= 1;
    expect((await verdicts(site)).flatMap((isGood, index) => (isGood ? [] : index))).toEqual([2]);
  });

  test('that skips damage leaves out only the frames that it has hit', async () => {
    const site = await afterNights(8, 0);
    objectsLike(site, /whole\.\d/)[0].content[1.5 * MiB] ^= 1;
    const point = await latestOf(site);
    const reader = await point.repository.openDisk(storedDisk([], point, point.manifest.disks[0]));
    await expect(reader.read(0, 8 * MiB)).rejects.toThrow('changed or cut');
    reader.skipDamage();
    const got = await reader.read(0, 8 * MiB);
    const wrong = [0, 1, 2, 3, 4, 5, 6, 7].filter(
      (mib) => got.compare(site.disks.vda, mib * MiB, (mib + 1) * MiB, mib * MiB, (mib + 1) * MiB) !== 0,
    );
    // The next frame begins in the last chunk of the damaged one.
    expect([1, 2]).toContain(wrong.length);
  });
});

describe('an upload', () => {
  test('has several parts under way, which wait in files that have no name', async () => {
    const site = await new SampleVault().open();
    site.disks.vda = randomBytes(21 * MiB + 512);
    site.backUp();
    expect(await mostAtOnce(site.store, 'put', () => site.copy({ partBytes: 6 * MiB }))).toBeGreaterThan(1);
    // The store lists the parts in the order in which their uploads have ended.
    const parts = objectsLike(site, /whole\.\d/).sort((one, other) => one.key.localeCompare(other.key));
    expect(parts.map(({ bytes }) => bytes > 4 * MiB && bytes <= 6 * MiB)).toEqual([
      ...[true, true, true, true, false],
    ]);
    expect((await readdir(site.vault.notes)).filter((name) => name.includes('part'))).toEqual([]);
    expect(await restored(await latestOf(site))).toEqual(sumsOf(site.disks));

    // The prints at the end of such a part tell what it still holds.
    site.nextNight(({ vda }) => randomBytes(4 * MiB).copy(vda));
    site.store.counts.downloaded = 0;
    await site.copy();
    expect(site.store.counts.downloaded).toBeLessThan(MiB);
    expect((await latestOf(site)).seal.download).toBeLessThan(22 * MiB);
    expect(await restored(await latestOf(site))).toEqual(sumsOf(site.disks));
  });

  test.each([
    [MiB, 4],
    [2 ** 34, 64],
    [2 ** 40, 64],
    [2 ** 46, 256],
  ])('of %i bytes has parts of %i MiB', (bytes, mib) => {
    expect(partBytesFor(bytes, {}, 2 ** 40)).toBe(mib * MiB);
    expect(partBytesFor(bytes, { largestObject: 32 * MiB }, 2 ** 40)).toBeLessThan(32 * MiB);
    expect(partBytesFor(bytes, {}, 0)).toBe(4 * MiB);
  });

  test.each([
    ['its disks', (point) => (point.manifest.disks[0].size = 65 * 2 ** 40), '64 TiB'],
    ['its manifest', (point) => (point.manifest.warnings = ['x'.repeat(30 * MiB)]), '32 MiB'],
  ])('is refused before its first byte if %s would not fit', async (_what, enlarge, limit) => {
    const site = await new SampleVault().open();
    site.disks.vda = randomBytes(65_536);
    site.backUp();
    enlarge(site.points[0]);
    const put = vi.spyOn(site.store, 'put');
    await expect(site.copy()).rejects.toMatchObject({ info: { cause: expect.stringContaining(limit) } });
    expect(put).not.toHaveBeenCalled();
  });

  test('is not refused after years of copies whose data all stays', async () => {
    const site = await afterNights(1, 0);
    const base = await (await Sealing.read(site.vault, vm.uuid)).base();
    const after = (copies) => () =>
      mustFit(site.points[0].manifest, [], {
        ...base,
        needed: { others: [], layers: Array(copies).fill(base.needed.layers[0]) },
      });
    expect(after(30_000)).not.toThrow();
    expect(after(200_000)).toThrow('too large for a vault');
  });

  test('of weeks leaves few receipts to read', async () => {
    const site = await new SampleVault().open();
    site.disks.vda = randomBytes(40 * MiB);
    site.backUp();
    let parts = 0;
    const cut = new MinimeError({ kind: 'unreachable', message: 'The line is down.' });
    const mustGoOn = async () => (++parts === 30 ? Promise.reject(cut) : undefined);
    const clock = { now: () => site.store.time, elapsed: () => (site.store.time += 20_000) };
    await expect(site.copy({ partBytes: MiB, clock, mustGoOn })).rejects.toBe(cut);
    expect(objectsLike(site, /^drafts/).length).toBeLessThan(6);
    expect((await site.copy()).sent).toBeLessThan(20 * MiB);
    expect(await restored(await latestOf(site))).toEqual(sumsOf(site.disks));
  });
});

describe('a day of a job', () => {
  const asJob = { isCheckedDaily: true };
  const dailyCheck = (site) => checkVault(site.vault, { probes: false, tidies: (work) => work() });

  test('lists the parts once, and its check deletes what has expired', async () => {
    const site = await afterNights(16, 0, undefined, { partBytes: MiB });
    const before = site.store.objects.length;
    site.store.counts.listed = 0;
    site.nextNight(({ vda }) => onePiece(vda, 1));
    await site.copy(asJob);
    expect((await dailyCheck(site)).problems).toEqual([]);
    expect(site.store.counts.listed).toBeLessThan(before + 10);

    site.store.time += 50 * dayMs;
    site.nextNight(({ vda }) => randomBytes(vda.length).copy(vda));
    await site.copy(asJob);
    await dailyCheck(site);
    expect((await site.stored()).good).toHaveLength(1);
    expect(site.bytes).toBeLessThan(17 * MiB);
    expect(await restored(await latestOf(site))).toEqual(sumsOf(site.disks));
  });

  test.each([/whole\.\d/, /changes\.\d/, /whole\.hashes/])(
    'mends the loss of a part like %s, without a full copy',
    async (pattern) => {
      const site = await afterNights(16, 2, onePiece);
      site.store.objects.splice(site.store.objects.indexOf(objectsLike(site, pattern)[0]), 1);
      expect(await dailyCheck(site)).toMatchObject({
        problems: [expect.stringContaining('lack objects')],
        vms: [{ last: { isWhole: false } }],
      });
      const { made, sent } = await site.copy(asJob);
      expect([made, sent < 5 * MiB]).toEqual([true, true]);
      expect(await restored(await latestOf(site))).toEqual(sumsOf(site.disks));
      expect((await dailyCheck(site)).vms).toMatchObject([{ last: { isWhole: true } }]);
    },
  );

  test('extends the locks of all that a new point needs, and of nothing else', async () => {
    const site = await afterNights(2, 2, (disk) => randomBytes(65_536).copy(disk));
    site.store.time += 15 * dayMs;
    site.nextNight(({ vda }) => onePiece(vda, 9));
    const { until } = (await site.copy(asJob)).point.seal;
    expect(objectsLike(site, /changes\.\d/).map((part) => part.until === until)).toEqual([false, true, true]);
    site.store.objects = site.store.objects.filter((object) => object.until >= until);
    expect(await restored(await latestOf(site))).toEqual(sumsOf(site.disks));
  });

  test('extends the locks of what is left of a VM whose only point has lost a part', async () => {
    const site = await afterNights(3, 0, undefined, { partBytes: MiB });
    site.store.objects.splice(site.store.objects.indexOf(objectsLike(site, /whole\.\d/)[0]), 1);
    await dailyCheck(site);
    site.store.time += 25 * dayMs;
    await (await Sealing.read(site.vault, vm.uuid, true)).renew();
    const left = objectsLike(site, /\.age$|needs/).filter(({ key }) => key.includes(vm.uuid));
    expect(left.length).toBeGreaterThan(5);
    expect(left.filter(({ until }) => until < site.store.time + 30 * dayMs).map(({ key }) => key)).toEqual(
      [],
    );
  });

  test('deletes no part of a list that cannot be read today', async () => {
    const site = new SampleVault();
    site.store.hasLocks = false;
    await site.open();
    site.disks.vda = randomBytes(MiB);
    site.backUp();
    await site.copy();
    site.store.time += 5 * dayMs;
    const [list] = objectsLike(site, /\.list\./);
    list.content[400] ^= 1;
    expect((await dailyCheck(site)).problems).toHaveLength(1);
    list.content[400] ^= 1;
    expect(await verdicts(site)).toEqual([true]);
    expect((await dailyCheck(site)).problems).toEqual([]);
  });

  test('finds parts whose lock is shorter than that of their seal', async () => {
    const site = await afterNights(1, 1, onePiece);
    for (const part of objectsLike(site, /whole/)) part.until = site.store.time + dayMs;
    expect(await dailyCheck(site)).toMatchObject({
      problems: [expect.stringContaining('not locked until their date')],
      vms: [{ last: { until: site.store.time + dayMs } }],
    });
  });
});

test('a vault of format 1 with many large seals opens, and the host keeps little of them', async () => {
  const site = await new SampleVault().open();
  const keys = await keysForHosts(site.sheetKey, site.store.time);
  const hash = 'ab'.repeat(32);
  const part = {
    name: 'vda.whole.000000.00000000.age',
    version: 'v'.repeat(1000),
    bytes: 16e6,
    sha256: hash,
  };
  const data = Array.from({ length: 5000 }, (_, start) => ({ ...part, head: hash, start, end: start + 1 }));
  site.disks.vda = Buffer.alloc(512);
  for (let number = 1; number <= 4; number++) {
    const id = newId(
      vm.uuid,
      site.nextNight(() => undefined),
      keys.period,
    );
    const facts = {
      until: 1e13,
      isLocked: true,
      isMonthly: true,
      earlier: [],
      base: null,
      exposed: [],
      files: [],
    };
    const disks = [{ target: 'vda', isWhole: true, data, hashes: [] }];
    const seal = { format: 1, id, number, ...facts, manifest: site.points.at(-1).manifest, disks };
    await site.store.put(sealKey(id), [await encodeSigned(sealKey(id), seal, keys)]);
  }
  await site.open({ isReadOnly: true });
  expect((await site.stored()).good.map(({ seal }) => seal.download)).toEqual(Array(4).fill(5000 * 16e6));
  expect((await readFile(`${site.vault.notes}/${vm.uuid}.seals-1.json`)).length).toBeLessThan(10_000);
});
