import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, it } from 'vitest';
import { readBackupSettings } from '../../../backup/schedule/settings.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { exitCodes } from '../exitCodes.ts';
import { runVmcl } from '../run.ts';
import { addBackupSettings } from './settingsCommand.ts';

let fake: FakeHost;
beforeEach(async () => {
  const folder = await mkdtemp(`${tmpdir()}/minime-settings-`);
  fake = new FakeHost(folder);
  return () => rm(folder, { recursive: true });
});

async function run(
  options: readonly string[],
  typed: string | Buffer = '',
): Promise<{ codes: number[]; said: string }> {
  const output = new PassThrough();
  const terminal = { input: Readable.from([typed]), output, error: output };
  const codes: number[] = [];
  const finish = (exitCode: number): void => void codes.push(exitCode);
  await runVmcl(fake.host, ['backup', 'settings', ...options], terminal, finish, {
    addMore: (program) => addBackupSettings(program.command('backup'), { host: fake.host, finish, terminal }),
  });
  output.end();
  return { codes, said: await text(output) };
}

it('shows the backup settings, and replaces them with edited ones', async () => {
  expect((await run([])).said).toBe('Backups are not set up.\n');
  const shown = JSON.parse((await run(['--json'])).said);
  shown.settings.repositories.push({ name: 'Main', folder: '/srv/backup' });
  const { codes, said } = await run(['--set'], JSON.stringify(shown));
  expect({ codes, said }).toEqual({ codes: [exitCodes.done], said: 'repository Main: /srv/backup\n' });
  expect(await readBackupSettings(fake.host)).toMatchObject({
    revision: 1,
    editedBy: expect.stringMatching(/@n1$/),
  });
  // Another edit came first.
  expect((await run(['--set'], JSON.stringify(shown))).codes).toEqual([exitCodes.refused]);
});

it('refuses what is no settings, and says what is wrong', async () => {
  const { codes, said } = await run(['--set'], '{"revision":0,"settings":{"repositories":[],"jobs":[{}]}}');
  expect(codes).toEqual([exitCodes.usage]);
  expect(said).toContain('settings.jobs.0.name');
  expect((await readBackupSettings(fake.host)).revision).toBe(0);
});

it('refuses input past its limit', async () => {
  const { codes, said } = await run(['--set'], ' '.repeat(5 * 2 ** 20));
  expect(codes).toEqual([exitCodes.usage]);
  expect(said).toContain('more than 4 MiB');
});

const job = {
  name: 'Nightly',
  repository: 'Main',
  vms: { kind: 'named', pattern: 'shop-*' },
  schedule: { days: [1], times: ['02:00'], until: '06:00' },
  retention: { last: 3, days: 7, weeks: 4, months: 6, years: 0 },
  limit: 100,
  verify: 'blocks',
};
const edited = JSON.stringify({
  revision: 0,
  settings: { repositories: [{ name: 'Main', folder: '/srv/backup' }], jobs: [job] },
});

it.each([
  [edited.replace('until', 'untill'), 'no such setting: settings.jobs.0.schedule.untill'],
  ['{\n  "revision": 0,\n}', 'line 3, column 1: the comma before this must go'],
  [`// mine\n${edited}`, 'not JSON: line 1, column 1'],
  ['', 'empty'],
  [edited.replace('/srv', 'backup@nas:/srv'), 'ssh://'],
  [edited.replace('/srv/', ''), 'ssh://'],
])('names the slip in edited settings (%#)', async (typed, problem) => {
  expect(await run(['--set'], typed)).toEqual({
    codes: [exitCodes.usage],
    said: expect.stringContaining(problem) as string,
  });
});

it('reads UTF-16, and points out a job that chooses no VM', async () => {
  expect(await run(['--set'], Buffer.from(`\uFEFF${edited}`, 'utf16le'))).toEqual({
    codes: [exitCodes.done],
    said: expect.stringContaining('warning: The job Nightly chooses no VM') as string,
  });
});
