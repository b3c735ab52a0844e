import { execFileSync } from 'node:child_process';
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { toErrorInfo } from '../../../../src/contract/errors.ts';
import { temporaryFolder } from '../../testing/temporaryFolder.ts';
import { readKeyFile } from '../auth/keyFile.ts';
import { readKnownHosts } from '../knownHosts/files.ts';
import { evaluateConfig } from './evaluate.ts';

let home: string;
beforeEach(async () => {
  home = await temporaryFolder();
  await mkdir(join(home, '.ssh'));
});
const ssh = (name: string): string => join(home, '.ssh', name);
const write = (name: string, text: string) => writeFile(ssh(name), text, { mode: 0o600 });
const read = () =>
  evaluateConfig({ home, localUser: 'ann', systemFolder: join(home, 'etc') }, { address: 'n1' });
const refusal = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'not refused',
    (error: unknown) => JSON.stringify(toErrorInfo(error)),
  );

it('refuses a huge file wherever ssh has one', async () => {
  await write('config', '');
  await truncate(ssh('config'), 1900 * 2 ** 20);
  expect(await refusal(read())).toContain('larger than 4 MiB');
  expect(await refusal(readKnownHosts([ssh('config')]))).toContain('larger than 64 MiB');
  expect(await readKeyFile(ssh('config'))).toMatchObject({ reason: 'It is larger than 1 MiB.' });
});

it('does not wait for a pipe, and takes /dev/null for empty', async () => {
  execFileSync('mkfifo', [ssh('pipe')]);
  await write('config', 'Include pipe\n');
  expect(await refusal(read())).toContain('a pipe');
  expect(await refusal(readKnownHosts([ssh('pipe')]))).toContain('a pipe');
  expect(await readKeyFile(ssh('pipe'))).toMatchObject({ state: 'unusable' });
  expect(await readKnownHosts(['/dev/null'])).toEqual({ entries: [], ignored: [] });
});

it('refuses includes that multiply', async () => {
  await write('config', 'Include 1\n');
  for (let level = 1; level < 12; level++) await write(String(level), `Include ${level + 1}\n`.repeat(10));
  expect(await refusal(read())).toContain('more than 1000 files');
});

it('refuses too many lines', async () => {
  await write('config', '#\n'.repeat(500_000));
  expect(await refusal(read())).toContain('more than 50000 lines');
});
