import { execFile, execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { MiB } from '../../../../util/units.ts';
import { readme } from '../../../../vault/readme.ts';
import { MockBucket } from '../../../../vault/s3/testing/mockBucket.ts';
import { secondReadme } from '../../../../vault/secondReadme.ts';
import { recoverySheetOf } from '../../../../vault/sheet.ts';
import { decrypt, encrypt } from './format/age.ts';
import { readersOf } from './format/signed.ts';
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
    const encrypted = Buffer.concat(await encrypt(plain, await readersOf(site.vault.keys)));
    expect(shell('age -d -i key.txt', encrypted).equals(plain)).toBe(true);
    expect((await decrypt(shell('age -e -i key.txt', plain), site.sheetKey)).equals(plain)).toBe(true);
  },
);

/** A vault of some nights, in which parts were dropped. Its README is in the present folder, as `restore.py` too. */
async function withReadme() {
  const { site, cwd, shell } = await withKeyFile();
  site.disks.vda = Buffer.concat([randomBytes(2 * MiB)], 3 * MiB + 512);
  const changes = [
    () => undefined,
    (disk) => disk.fill(0, 5000, 200_000).write('new', MiB),
    (disk) => randomBytes(800_000).copy(disk, MiB),
  ];
  let fingerprint = '';
  for (const change of changes) {
    site.nextNight(({ vda }) => change(vda));
    ({ fingerprint } = (await site.copy({ partBytes: MiB })).point.seal);
  }
  const { content } = site.store.objects.find(({ key }) => key === 'README-2.txt');
  expect(recoverySheetOf('/srv', site.sheetKey)).toContain(
    createHash('sha256').update(content).digest('hex'),
  );
  writeFileSync(join(cwd, 'README-2.txt'), content);
  shell(String(content).match(/^ {4}sed.*/m)[0]);
  const isRight = (folder) => readFileSync(join(cwd, folder, 'vda.raw')).equals(site.disks.vda);
  return { site, cwd, shell, fingerprint, isRight };
}

test('the second README gets a disk back from a folder with junk, fails loudly, and goes on', async () => {
  const { site, cwd, shell, fingerprint, isRight } = await withReadme();
  await destroyAll(site.store);
  const pathOf = ({ key, version }) => join(cwd, 'vault', `${key}-${version}`);
  const save = (object) => {
    mkdirSync(dirname(pathOf(object)), { recursive: true });
    writeFileSync(pathOf(object), object.content);
  };
  site.store.objects.forEach(save);
  writeFileSync(
    join(cwd, 'sheet.txt'),
    recoverySheetOf('/srv', site.sheetKey.toLowerCase().replace(/.{20}/g, '$& ')),
  );
  expect(String(shell('python3 restore.py sheet.txt vault'))).toContain(fingerprint);
  expect(() => shell('python3 restore.py key.txt elsewhere')).toThrow('has no folder "seals"');

  const part = site.store.objects.findLast(({ key, bytes }) => /changes\.\d/.test(key) && bytes > 100);
  rmSync(pathOf(part));
  const restore = `python3 restore.py key.txt vault ${fingerprint} out`;
  expect(() => shell(restore)).toThrow('is missing or damaged');
  expect(existsSync(join(cwd, 'out/vda.raw'))).toBe(false);
  save(part);
  shell(restore);
  expect(isRight('out')).toBe(true);
  expect(readFileSync(join(cwd, 'out/domain.xml'))).toEqual(definition);

  // An old sheet leads to the first README, whose script then names the second.
  writeFileSync(join(cwd, 'first.py'), readme.slice(readme.indexOf('\nimport')));
  expect(() => shell(`python3 first.py key.txt vault ${fingerprint} old`)).toThrow('follow README-2.txt');
});

test.each([undefined, 'unknown'])(
  'it downloads from a mock bucket only what one point needs (versions: %s)',
  async (versions) => {
    const { site, cwd, fingerprint, isRight } = await withReadme();
    const mock = await MockBucket.start({ habits: { versions, strayIds: versions && 'refused' } });
    onTestFinished(() => mock.close());
    for (const object of site.store.objects)
      mock.objects.of(`far/${object.key}`).unshift({ ...object, key: `far/${object.key}` });
    const env = {
      ...process.env,
      AWS_ACCESS_KEY_ID: 'a',
      AWS_SECRET_ACCESS_KEY: 's',
      AWS_DEFAULT_REGION: 'r',
      AWS_EC2_METADATA_DISABLED: 'true',
    };
    const argv = ['restore.py', 'key.txt', `${mock.bucket.address}/far`, fingerprint, 'out'];
    await promisify(execFile)('/usr/bin/python3', argv, { cwd, env });
    expect(isRight('out')).toBe(true);
    expect(mock.counts.get.bytes).toBeLessThan(site.bytes - MiB / 2);
  },
);

test.each([
  ['the second README', secondReadme],
  ['the first', readme],
])('%s restores a point of format 1 that builds on another', async (_what, text) => {
  const { cwd, shell } = await withKeyFile();
  const released = join(import.meta.dirname, '../../../../../test/released/vault/format-1');
  const { sheetKey, sums } = JSON.parse(readFileSync(join(released, 'facts.json'), 'utf8'));
  writeFileSync(join(cwd, 'key.txt'), sheetKey);
  writeFileSync(join(cwd, 'restore.py'), text.slice(text.indexOf('\nimport')));
  const script = `python3 restore.py key.txt '${released}/vault'`;
  const [, fingerprint] = /^(\w+) 2026-12-18/m.exec(String(shell(script)));
  expect(String(shell(`${script} ${fingerprint} out >&2; sha256sum out/vda.raw`))).toContain(sums[1].vda);
});
