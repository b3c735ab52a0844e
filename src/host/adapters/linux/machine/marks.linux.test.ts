import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChildRunner } from '../runner/childRunner.ts';
import { hasMark, withMark } from './marks.ts';

const runner = new ChildRunner();
let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-marks-'));
  await mkdir(join(folder, 'nas'));
  await mkdir(join(folder, 'copy'));
  for (const place of ['nas', 'copy']) await writeFile(join(folder, place, 'web.qcow2'), 'data');
  await symlink(join(folder, 'nas'), join(folder, 'images'));
});
afterEach(() => rm(folder, { recursive: true }));

it('distinguishes a file from its copy, through links too', async () => {
  const at = (place: string): string => join(folder, place, 'web.qcow2');
  const seen = await withMark(runner, at('images'), async (mark) => [
    await hasMark(runner, at('nas'), mark),
    await hasMark(runner, at('copy'), mark),
    await hasMark(runner, at('gone'), mark),
  ]);
  expect(seen).toEqual([true, false, undefined]);
  await expect.poll(() => readdir(join(folder, 'nas'))).toEqual(['web.qcow2']);
});

it('cannot tell where no file can be created, or beside a device', async () => {
  expect(await withMark(runner, join(folder, 'gone/web.qcow2'), async () => true)).toBeUndefined();
  expect(await withMark(runner, '/dev/null', async () => true)).toBeUndefined();
});

it('takes neither an unmounted storage nor an error for other storage', async () => {
  await mkdir(join(folder, 'unmounted'));
  expect(await hasMark(runner, join(folder, 'unmounted/web.qcow2'), '.minime-1')).toBeUndefined();
  // Such a long name is an error on every file system.
  expect(await hasMark(runner, join(folder, 'nas/web.qcow2'), 'm'.repeat(300))).toBeUndefined();
});

it('looks with the same command each time, so that dead storage holds only one process', async () => {
  const commands = new Set<string>();
  const run = async (argv: readonly string[]) => {
    commands.add(argv.join(' '));
    return { code: 0, stdout: 'yes\n', stderr: '' };
  };
  for (const mark of ['.minime-1', '.minime-2']) expect(await hasMark({ run }, '/srv/a', mark)).toBe(true);
  expect(commands.size).toBe(1);
});
