import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { allListed } from '../../../src/host/backup/targets/vault/catalog/upkeep.ts';
import { vaultSettingsSchema } from '../../../src/host/backup/targets/vault/catalog/vault.ts';
import { FolderStore } from '../../../src/host/backup/targets/vault/stores/folderStore.ts';
import { restored, SampleVault } from '../../../src/host/backup/targets/vault/testing/sampleVault.ts';
import { keysForHosts } from '../../../src/vault/keys.ts';
import { readme } from '../../../src/vault/readme.ts';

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
