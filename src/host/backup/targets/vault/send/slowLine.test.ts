import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { dayMs, MiB } from '../../../../../util/units.ts';
import { readCatalog } from '../catalog/catalog.ts';
import { takeInventory } from '../catalog/inventory.ts';
import { removeUnneeded } from '../catalog/upkeep.ts';
import { checkVault } from '../checkVault.ts';
import { restored, SampleVault, sumsOf, vm } from '../testing/sampleVault.ts';

const size = 36 * MiB;
const content = randomBytes(size);

async function paused() {
  const site = await new SampleVault().open();
  site.disks.vda = Buffer.from(content);
  site.backUp();
  const { point, unfinished } = await site.copy({ pauseAt: 0 });
  expect([point, unfinished > 0]).toEqual([undefined, true]);
  return site;
}

function daysLater(site, days: number) {
  site.store.time += days * dayMs;
  randomBytes(4096).copy(site.disks.vda, 8192);
  return site.backUp();
}

async function expectAllPoints(site) {
  const { good, bad } = await site.stored();
  expect(bad).toEqual([]);
  // A new chain repeats points of the old one.
  const sums = new Set((await Promise.all(good.map(restored))).map(({ vda }) => vda));
  expect([...sums]).toEqual([...site.images.values()].map((disks) => sumsOf(disks).vda));
}

test('a first copy goes on where it has paused, before the later point, and all of it gets the later date', async () => {
  const site = await paused();
  daysLater(site, 15);
  const { sent, point } = await site.copy();
  expect(sent).toBeLessThan(size - 3 * MiB);
  expect(
    site.store.objects.filter(({ key, until }) => key.includes(vm.uuid) && until < point.seal.until),
  ).toEqual([]);
  await expectAllPoints(site);
});

test.each([/^drafts/, /whole\.0/])('it begins anew if %s is gone, and leaves no gap', async (pattern) => {
  const site = await paused();
  await site.copy({ pauseAt: 0 });
  site.store.objects.splice(
    site.store.objects.findIndex(({ key }) => pattern.test(key)),
    1,
  );
  expect((await site.copy()).sent).toBeGreaterThan(size);
  await expectAllPoints(site);
});

test('nothing is left out if a slow read is overtaken before the pause', async () => {
  const site = await new SampleVault().open();
  site.disks.vda = content;
  site.backUp();
  const { repository } = site.points[0];
  const { openDisk } = repository;
  const hasReceipt = new Promise((resolve) => {
    site.store.onStep = () => site.store.objects.some(({ key }) => key.startsWith('drafts')) && resolve();
  });
  repository.openDisk = async (disk) => {
    const reader = await openDisk(disk);
    const read = async (offset, length) => {
      if (offset === 0) await hasReceipt;
      return await reader.read(offset, length);
    };
    return { ...reader, read };
  };
  expect((await site.copy({ pauseAt: 0 })).point).toBeUndefined();
  await site.copy();
  await expectAllPoints(site);
});

test('a copy that two hosts finish gets one seal, so that it does not look overwritten by an intruder', async () => {
  const site = await new SampleVault().open();
  site.disks.vda = randomBytes(6 * MiB);
  site.backUp();
  expect((await site.copy({ pauseAt: 0, partBytes: MiB })).unfinished).toBeGreaterThan(0);
  // Its VM has moved meanwhile, and the job of the other host is quicker.
  let other;
  const { point } = await site.copy({ mustGoOn: async () => void (other ??= await site.copy()) });
  expect((await checkVault(site.vault, { probes: false })).problems).toEqual([]);
  expect(point.seal).toEqual(other.point.seal);
  await expectAllPoints(site);
});

test('if two hosts seal one copy at the same moment, a check that has seen only one seal deletes nothing of the other', async () => {
  const site = new SampleVault();
  const { store } = site;
  store.hasLocks = false;
  await site.open();
  site.disks.vda = randomBytes(6 * MiB);
  site.backUp();
  await site.copy({ pauseAt: 0, partBytes: MiB });
  const put = store.put.bind(store);
  let tidy;
  store.put = async (key, ...rest) => {
    if (key.startsWith('seals/')) {
      store.put = put;
      await site.copy({ isCheckedDaily: true });
      const catalog = await readCatalog(site.vault, vm.uuid);
      const inventory = await takeInventory(site.vault, vm.uuid, catalog.seals);
      tidy = () => removeUnneeded(site.vault, vm.uuid, { ...catalog, removed: [] }, inventory);
    }
    return await put(key, ...rest);
  };
  await site.copy({ isCheckedDaily: true });
  await tidy();
  expect((await site.stored()).good).toHaveLength(2);
  await expectAllPoints(site);
});
