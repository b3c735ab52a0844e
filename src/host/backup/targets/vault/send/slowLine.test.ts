import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { dayMs, MiB } from '../../../../../util/units.ts';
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
