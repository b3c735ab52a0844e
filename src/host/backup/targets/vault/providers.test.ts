import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { dayMs, hourMs, MiB } from '../../../../util/units.ts';
import { keysForHosts, newSheetKey } from '../../../../vault/keys.ts';
import { S3Store } from '../../../../vault/s3/s3Store.ts';
import { MockBucket, type MockOptions, refusal } from '../../../../vault/s3/testing/mockBucket.ts';
import { mockProviders } from '../../../../vault/s3/testing/mockProviders.ts';
import { checkVault } from './checkVault.ts';
import { planVault } from './planVault.ts';
import { FolderStore } from './stores/folderStore.ts';
import { restored, SampleVault, sumsOf } from './testing/sampleVault.ts';
import { trialCopy } from './trialCopy.ts';

async function siteOn(options: MockOptions) {
  const site = new SampleVault();
  const clock = { now: () => site.store.time, elapsed: () => 0, sleep: async () => undefined };
  const mock = await MockBucket.start({ ...options, now: clock.now });
  const state = await mkdtemp(join(tmpdir(), 'minime-provider-'));
  onTestFinished(async () => {
    mock.close();
    await rm(state, { recursive: true });
  });
  const bucket = { ...mock.bucket, address: `${mock.bucket.address}/folder` };
  const newStore = () => new S3Store(bucket, clock);
  const setUp = async (store = newStore()) => {
    const keys = await keysForHosts(newSheetKey(), clock.now());
    const wanted = { name: 'test', save: true, store: bucket, keys };
    const { settings, plan } = await planVault({ store, notesOf: () => state }, wanted);
    await trialCopy({ ...settings, place: 'the mock', store }, { clock, paths: { state } });
    site.vault = { ...settings, place: 'vault://test', store: newStore(), notes: join(state, 'notes') };
    return plan;
  };
  const copy = () => {
    site.disks.vda = randomBytes(65_536);
    site.backUp();
    return site.copy();
  };
  return { site, mock, clock, state, newStore, setUp, copy };
}

test.each([
  ['Amazon S3', undefined],
  ['Backblaze B2', undefined],
  ['Hetzner (Ceph)', undefined],
  ['MinIO', undefined],
  ['Storj', undefined],
  ['Versity 2025', undefined],
  ['Versity 2026', 'it does not keep the date of a lock'],
  ['Amazon S3 without object lock', 'it has no object lock'],
  ['Garage', 'it has no object lock'],
  ['Cloudflare R2', 'it has no object lock'],
  ['a store that lists no ID that it has told', 'it has no object lock'],
] as const)('a mock of %s is set up, takes a copy, and gives it back', async (name, flaw) => {
  const { site, newStore, setUp, copy } = await siteOn(mockProviders[name]);
  expect(await setUp()).toMatchObject({ flaw, mode: flaw === undefined ? 'locked' : 'unlocked' });
  await copy();
  site.vault.store = newStore();
  expect(await restored((await site.stored()).good[0])).toEqual(sumsOf(site.disks));
  expect((await checkVault(site.vault, { probes: true })).problems).toEqual([]);
});

test.each(['Garage', 'Cloudflare R2'] as const)(
  'on a mock of %s, objects are read and deleted by the IDs that earlier releases have stored',
  async (name) => {
    const { mock, newStore } = await siteOn(mockProviders[name]);
    await newStore().put('a', [Buffer.from('data')]);
    const object = { key: 'a', version: 'made-up' };
    expect(String(await newStore().get(object, 0, 4))).toBe('data');
    expect(await newStore().remove(object)).toBe(true);
    expect([...mock.objects.from()]).toEqual([]);
  },
);

test('on a mock of Garage, a vault works after copies that have stored made-up IDs, as earlier releases did', async () => {
  const { site, newStore, setUp, copy } = await siteOn(mockProviders.Garage);
  await setUp();
  const { store } = site.vault;
  const put = store.put.bind(store);
  store.put = async (...given) => ({ ...(await put(...given)), version: randomBytes(8).toString('hex') });
  // Every part gets its receipt, as in a long copy.
  let elapsed = 0;
  site.disks.vda = randomBytes(17 * MiB);
  site.backUp();
  await site
    .copy({ clock: { now: () => site.store.time, elapsed: () => (elapsed += 60_000) } })
    .catch(() => undefined);
  site.vault.store = newStore();
  await site.copy();
  expect(await restored((await site.stored()).good[0])).toEqual(sumsOf(site.disks));
  site.store.time += dayMs;
  expect((await copy()).made).toBe(true);
});

test('on a mock of OVHcloud, a refused extension is a fault of the key', async () => {
  const { setUp } = await siteOn(mockProviders['OVHcloud with a cap in the policy']);
  await expect(setUp()).rejects.toMatchObject({
    info: {
      kind: 'not-permitted',
      cause: expect.stringContaining('403 AccessDenied'),
      remedy: expect.stringContaining('--no-cap'),
    },
  });
});

test('on a mock of SSE-KMS, lost answers leave no second versions that would look like an intruder', async () => {
  const { mock, site, setUp, copy } = await siteOn(mockProviders['Amazon S3 with SSE-KMS']);
  await setUp();
  const lost = new Set<string>();
  mock.options.losesAnswer = ({ kind, key }) => kind === 'put' && lost.size < lost.add(key).size;
  await copy();
  expect(lost.size).toBeGreaterThan(2);
  for (const key of lost) expect(mock.objects.of(key).length).toBeLessThan(2);
  expect((await checkVault(site.vault, { probes: false })).problems).toEqual([]);
  expect(await restored((await site.stored()).good[0])).toEqual(sumsOf(site.disks));
});

test('the trial copy stays among the probes, for a day, and a later probe deletes it', async () => {
  const { mock, site, state, setUp } = await siteOn({});
  await setUp();
  const left = [...mock.objects.from()];
  expect(left.length).toBeGreaterThan(4);
  for (const { key, until = 0 } of left) {
    expect(key).toMatch(/^folder\/probes\/[\w.]+$/);
    expect(until).toBeLessThanOrEqual(site.store.time + dayMs + hourMs);
  }
  expect(await readdir(join(state, 'vaults'))).toEqual([]);
  site.store.time += 3 * dayMs;
  await checkVault(site.vault, { probes: true });
  expect([...mock.objects.from()].filter((object) => left.includes(object))).toEqual([]);
});

test('the trial copy leaves nothing in a folder without locks', async () => {
  const { clock, state, setUp } = await siteOn({});
  const folder = new FolderStore(join(state, 'vault'), clock);
  await folder.make();
  await setUp(folder);
  expect(await readdir(join(state, 'vault', 'probes'))).toEqual([]);
});

test('a store that passes the probe of the lock, but loses what is larger, is refused', async () => {
  const { mock, setUp } = await siteOn({
    before: ({ kind, key }) =>
      kind === 'get' && mock.objects.of(key)[0].bytes > 100_000 ? refusal(404, 'NoSuchKey') : undefined,
  });
  await expect(setUp()).rejects.toThrow('does not give back a small copy');
});
