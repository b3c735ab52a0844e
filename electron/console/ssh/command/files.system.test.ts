import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeCommand } from './files.ts';

it('writes through no link that somebody puts in place of the new file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'minime-write-'));
  const victim = join(folder, 'victim');
  writeFileSync(victim, 'secret', { mode: 0o640 });
  const run = (path: string, content: string) => {
    const [program = '', ...args] = writeCommand(join(folder, 'file'), '0600', content.length);
    return spawnSync(program, args, { input: content, env: { PATH: path } }).status;
  };
  const path = '/usr/bin:/bin';
  expect(run(path, 'new')).toBe(0);
  expect(readFileSync(join(folder, 'file'), 'utf8')).toBe('new');
  // A fake mktemp that plants a link as soon as the name is known.
  const planted = `#!/bin/sh\nname=$(/usr/bin/mktemp "$@"); ln -sf ${victim} "$name"; echo "$name"\n`;
  writeFileSync(join(folder, 'mktemp'), planted);
  chmodSync(join(folder, 'mktemp'), 0o755);
  expect(run(`${folder}:${path}`, 'owned')).not.toBe(0);
  expect(readFileSync(victim, 'utf8')).toBe('secret');
  expect(statSync(victim).mode & 0o777).toBe(0o640);
  rmSync(folder, { recursive: true });
});
