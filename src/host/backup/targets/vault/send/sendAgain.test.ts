import { randomBytes, randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { GiB, MiB } from '../../../../../util/units.ts';
import { plainTarget } from '../../../images/writers/imageWriter.ts';
import { readChecked } from '../../repository/images/readChecked.ts';
import { storedDisk } from '../../repository/points/points.ts';
import { checkVault } from '../checkVault.ts';
import { restored, SampleVault, signal, sumsOf } from '../testing/sampleVault.ts';

const size = 2 * MiB;
const options = { partBytes: 256 * 1024 };
const write = (disk, at, length) => randomBytes(length).copy(disk, at);
const scatter = (disk, count, length, within = size) => {
  for (let done = 0; done < count; done++) write(disk, length * randomInt(within / length), length);
};

/** Resolves with the bytes that each night after the first has sent. Every tenth point is restored. */
async function nights(count, change) {
  const site = await new SampleVault().open({ retention: { days: 1, months: 0 } });
  site.disks.vda = randomBytes(size);
  site.backUp();
  await site.copy(options);
  const sent = [];
  for (let night = 1; night <= count; night++) {
    site.nextNight(({ vda }) => change(vda, night));
    sent.push((await site.copy(options)).sent);
    if (night % 10 !== 0) continue;
    expect(await restored((await site.stored()).good.at(-1))).toEqual(sumsOf(site.disks));
  }
  expect((await checkVault(site.vault, { probes: false })).problems).toEqual([]);
  return { site, sent: sent.sort((one, other) => one - other), latest: (await site.stored()).good.at(-1) };
}

test.each([
  ['pieces all over the disk', (disk) => scatter(disk, 32, 4096)],
  ['whole blocks all over the disk', (disk) => scatter(disk, 2, 65_536)],
])(
  'with changes of %s, no night sends much more, and a point needs little more than its disk',
  async (_what, change) => {
    const { sent, latest } = await nights(70, change);
    expect(sent.at(-1)).toBeLessThan(3 * sent[35]);
    expect(sent.at(-1)).toBeLessThan(size / 5);
    // Without sending anything again, it would need over five times its disk.
    expect(latest.seal.download).toBeLessThan(2.6 * size);
  },
);

test('data that never changes is never sent again, and what is outdated leaves the vault', async () => {
  const { site, sent, latest } = await nights(70, (disk) => write(disk, 0, 128 * 1024));
  expect(sent.reduce((sum, bytes) => sum + bytes)).toBeLessThan(70 * 150 * 1024);
  expect(site.store.objects.filter(({ key }) => /whole\.\d/.test(key)).length).toBeGreaterThanOrEqual(2);
  expect(latest.seal.download).toBeLessThan(1.2 * size);
  // A point stays for up to eleven days.
  expect(site.bytes).toBeLessThan(size + 14 * 150 * 1024);
});

test('zeros that hide older data are sent again with the part that had them', async () => {
  const { site } = await nights(10, (disk, night) => {
    if (night === 1) disk.fill(0, MiB, MiB + 192 * 1024);
    // The other pieces of this block stay zeros, and only the first night has said so.
    if (night === 2) write(disk, MiB + 65_536, 4096);
    write(disk, 0, 64 * 1024);
  });
  expect(site.store.objects.some(({ key }) => /again\.\d/.test(key))).toBe(true);
});

test('when the time is up, the changes are sealed, and nothing is sent again', async () => {
  const { site } = await nights(0, () => undefined);
  for (let night = 0; night < 3; night++) {
    site.nextNight(({ vda }) => write(vda, night * 4096, 128 * 1024));
    expect(await site.copy({ pauseAt: 0 })).toMatchObject({ made: true, unfinished: undefined });
  }
  expect(site.store.objects.filter(({ key }) => key.includes('.again.'))).toEqual([]);
});

test('what an old part still holds at the end of a GiB is sent again before the next GiB is looked at', async () => {
  const site = await new SampleVault().open();
  site.emptyEnd = GiB;
  site.disks.vda = randomBytes(MiB);
  site.backUp();
  await site.copy();
  site.nextNight(({ vda }) => randomBytes(MiB - 65_536).copy(vda));
  await site.copy();
  const point = (await site.stored()).good.at(-1);
  expect(point.seal.download).toBeLessThan(1.1 * MiB);
  const got = Buffer.alloc(MiB);
  const to = plainTarget(async (offset, data) => void data.copy(got, offset));
  await readChecked(
    { repository: point.repository, signal },
    storedDisk([], point, point.manifest.disks[0]),
    to,
  );
  expect(sumsOf({ vda: got })).toEqual(sumsOf(site.disks));
});
