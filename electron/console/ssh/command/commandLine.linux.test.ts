import { execSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { commandLine } from './commandLine.ts';

it('leaves nothing that makes a tool translate its messages', () => {
  const env = { PATH: process.env.PATH, LANGUAGE: 'de_DE:de', LC_ALL: 'de_DE.UTF-8' };
  const printed = execSync(commandLine(['env'], 'none').text, { env, encoding: 'utf8', stdio: 'pipe' });
  expect(printed.match(/^(LANG|LC_).*/gm)).toEqual(['LC_ALL=C.UTF-8']);
});
