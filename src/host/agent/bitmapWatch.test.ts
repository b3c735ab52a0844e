import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readActivity } from '../cluster/run-files/activity.ts';
import type { BitmapSigns, Tidied } from '../ports/vmBitmaps.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { BitmapWatch } from './bitmapWatch.ts';

async function watching() {
  const folder = await mkdtemp(join(tmpdir(), 'minime-bitmaps-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const fake = new FakeHost(folder);
  fake.define('6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', 'erp');
  let now = 0;
  fake.host.clock = { ...fake.host.clock, elapsed: () => now };
  const watch = new BitmapWatch(fake.host, 'n1');
  /** True if the VM is tidied at a look after so many seconds. */
  const tidies = async (seconds: number, signs: Partial<BitmapSigns>, result: Tidied | Error = 'done') => {
    now += seconds * 1000;
    let isTidied = false;
    await watch.look({
      signs: async () => new Map([['erp', { run: undefined, snapshots: undefined, ...signs }]]),
      tidy: () => {
        isTidied = true;
        return result instanceof Error ? Promise.reject(result) : Promise.resolve(result);
      },
    });
    return isTidied;
  };
  return { tidies, problems: async () => (await readActivity(fake.host, 'bitmaps')).problems };
}

it('tidies a running VM at once after each start and snapshot, and one that is off after a rest', async () => {
  const { tidies } = await watching();
  expect(await tidies(0, { run: '1' })).toBe(true);
  expect(await tidies(3600, { run: '1' })).toBe(false);
  expect(await tidies(0, { run: '1', snapshots: 'a' })).toBe(true);
  expect(await tidies(0, { run: '2', snapshots: 'a' })).toBe(true);
  expect(await tidies(0, { snapshots: 'a' })).toBe(false);
  expect(await tidies(2, { snapshots: 'a' })).toBe(true);
});

it('keeps trying while the VM is busy, and more rarely after failures', async () => {
  const { tidies, problems } = await watching();
  for (let look = 0; look < 12; look++) expect(await tidies(10, { run: '1' }, 'later')).toBe(true);
  expect(await tidies(10, { run: '1' }, new Error('dead storage'))).toBe(true);
  expect(await tidies(60, { run: '1' })).toBe(false);
  expect(await tidies(1800, { run: '1' })).toBe(true);
  expect(await problems()).toEqual([]);
});

it('reports a bitmap that stays, until it is gone', async () => {
  const { tidies, problems } = await watching();
  const signs = { run: '1', snapshots: 'a' };
  for (let look = 0; look < 3; look++) await tidies(10, signs, 'stuck');
  expect(await problems()).toMatchObject([{ id: 'vm-bitmap-in-the-way', subject: 'erp' }]);
  await tidies(10, signs);
  expect(await problems()).toEqual([]);
});
