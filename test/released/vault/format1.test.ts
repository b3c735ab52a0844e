import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { allListed } from '../../../src/host/backup/targets/vault/catalog/upkeep.ts';
import { vaultSettingsSchema } from '../../../src/host/backup/targets/vault/catalog/vault.ts';
import { checkVault } from '../../../src/host/backup/targets/vault/checkVault.ts';
import { FolderStore } from '../../../src/host/backup/targets/vault/stores/folderStore.ts';
import {
  restored,
  restoredDisks,
  SampleVault,
  sumsOf,
} from '../../../src/host/backup/targets/vault/testing/sampleVault.ts';
import { dayMs } from '../../../src/util/units.ts';
import { keysForHosts } from '../../../src/vault/keys.ts';
import { readme } from '../../../src/vault/readme.ts';
import { watchVault } from '../../../src/vault/watch.ts';

const facts = JSON.parse(readFileSync(join(import.meta.dirname, 'format-1/facts.json'), 'utf8'));

test.each([
  ['the sheet', async () => ({ keys: await keysForHosts(facts.sheetKey, facts.settings.keys.period + 1) })],
  ['the stored settings', async () => ({})],
])('a vault of format 1 opens with %s', async (_what, more) => {
  const site = await new SampleVault().open();
  const store = new FolderStore(join(import.meta.dirname, 'format-1/vault'), { now: () => site.store.time });
  expect(vaultSettingsSchema.parse(facts.settings)).toEqual(facts.settings);
  Object.assign(site.vault, facts.settings, await more(), { store });
  const { good, bad } = await site.stored();
  expect(bad).toEqual([]);
  expect(await Promise.all(good.map(restored))).toEqual(facts.sums);
  for (const { seal, manifest } of good) {
    const objects = await allListed(store, `seals/${manifest.vm.uuid}/${manifest.name}`);
    expect(Math.min(...(await Promise.all(objects.map((object) => store.lockedUntil(object)))))).toBe(
      seal.until,
    );
  }
});

test('its README is still the one whose SHA-256 is on the sheets', () => {
  expect(readFileSync(join(import.meta.dirname, 'format-1/vault/README.txt'), 'utf8')).toBe(readme);
});

/** A copy of the vault, with the hosts' settings, and a repository that has its latest point. */
async function continued() {
  const site = await new SampleVault().open();
  const folder = join(site.vault.notes, 'vault');
  cpSync(join(import.meta.dirname, 'format-1/vault'), folder, { recursive: true });
  site.store.time = Date.parse('2026-12-20T02:00:00Z');
  const store = new FolderStore(folder, { now: () => site.store.time }, { hasLocks: true });
  Object.assign(site.vault, facts.settings, { store, recoveredAt: undefined });
  site.disks = await restoredDisks((await site.stored()).good.at(-1));
  site.backUp('2026-12-19T02-00-00Z');
  const rules = { ageMs: 1e12, lockMs: 0, retired: [], expected: {} };
  const watched = async () => (await watchVault(store, 'far', rules)).problems.map(({ id }) => id);
  return { site, store, folder, watched };
}

test('it goes on in format 2 without a full copy, also once its own seals have expired', async () => {
  const { site, store, watched } = await continued();
  const sums = [...facts.sums];
  for (const days of [0, 60, 20, 3]) {
    site.store.time += days * dayMs;
    site.nextNight(({ vda }) => randomBytes(4096).copy(vda));
    await site.copy();
    sums.push(sumsOf(site.disks));
    const { good, bad } = await site.stored();
    expect(bad).toEqual([]);
    expect(await Promise.all(good.map(restored))).toEqual(sums.slice(days === 0 ? 0 : -good.length));
    expect([await watched(), (await checkVault(site.vault, { probes: false })).problems]).toEqual([[], []]);
  }
  const keys = (await allListed(store, '')).map(({ key }) => key);
  expect(keys.filter((key) => /^seals.*2026-12/.test(key))).toEqual([]);
  expect(keys.filter((key) => /whole\.\d/.test(key))).toEqual([expect.stringContaining('2026-12-19')]);
  expect(keys).toEqual(expect.arrayContaining(['README.txt', 'README-2.txt']));
});

test.each([/2026-12-19.*whole\.hashes/, /./])('a watcher misses its data like %s', async (pattern) => {
  const { store, folder, watched } = await continued();
  expect(await watched()).toEqual([]);
  for (const { key } of await allListed(store, 'data/')) if (pattern.test(key)) rmSync(join(folder, key));
  expect(await watched()).toEqual(['vault-data-missing']);
});
