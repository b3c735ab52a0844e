import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { dayMs, MiB } from '../../../../util/units.ts';
import { decrypt, encrypt } from './format/age.ts';
import { destroyAll } from './stores/destroyAll.ts';
import { definition, SampleVault } from './testing/sampleVault.ts';

async function withKeyFile() {
  const site = await new SampleVault().open();
  const cwd = site.vault.notes;
  writeFileSync(join(cwd, 'key.txt'), `${site.sheetKey}\n`);
  return {
    site,
    cwd,
    shell: (script, input) => execFileSync('sh', ['-ec', script], { cwd, input, stdio: 'pipe' }),
  };
}

test.each([0, 1, 65_535, 65_536, 65_537, 131_072])(
  'the program age and Minime read each other: %i bytes',
  async (size) => {
    const { site, shell } = await withKeyFile();
    const plain = randomBytes(size);
    expect(
      shell(
        'age -d -i key.txt',
        Buffer.concat(await encrypt(plain, [site.vault.keys.sheetRecipient])),
      ).equals(plain),
    ).toBe(true);
    expect((await decrypt(shell('age -e -i key.txt', plain), site.sheetKey)).equals(plain)).toBe(true);
  },
);

test('the README in the bucket gets a disk back among junk, and notices a missing part', async () => {
  const { site, cwd, shell } = await withKeyFile();
  site.disks.vda = Buffer.concat([randomBytes(2 * MiB)], 3 * MiB + 512);
  site.backUp();
  await site.copy();
  site.store.time += dayMs;
  site.disks.vda.fill(0, 5000, 200_000).write('new', MiB);
  site.backUp();
  const { fingerprint } = (await site.copy()).point.seal;
  const readme = site.store.objects.find(({ key }) => key === 'README.txt').content;
  writeFileSync(join(cwd, 'README.txt'), readme);
  await destroyAll(site.store);
  const pathOf = ({ key, version }) => join(cwd, 'vault', `${key}-${version}`);
  for (const object of site.store.objects) {
    mkdirSync(dirname(pathOf(object)), { recursive: true });
    writeFileSync(pathOf(object), object.content);
  }
  const script = String(readme)
    .match(/^ {4}(sed|python3 restore.py key).*/gm)
    .join('\n')
    .replace('FINGERPRINT', fingerprint);
  expect(String(shell(script))).toContain(fingerprint);
  expect(readFileSync(join(cwd, 'NEW-FOLDER/vda.raw')).equals(site.disks.vda)).toBe(true);
  expect(readFileSync(join(cwd, 'NEW-FOLDER/domain.xml'))).toEqual(definition);
  rmSync(pathOf(site.store.objects.find(({ key }) => key.includes('vda.whole.0'))));
  expect(() => shell(script.replace('NEW', 'OTHER'))).toThrow('Missing or damaged');
});
