import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { cacheOf } from './codeCache.ts';

const root = mkdtempSync(join(tmpdir(), 'minime-code-'));
const [loader, folder, path] = ['loader.cjs', 'code', 'code/run'].map((name) => join(root, name));

beforeAll(async () => {
  await build({
    entryPoints: [join(import.meta.dirname, 'codeCache.ts')],
    outfile: loader,
    bundle: true,
    platform: 'node',
  });
});
beforeEach(() => rmSync(folder, { recursive: true, force: true }));
afterAll(() => rmSync(root, { recursive: true }));

function run({ word = 'apple', flags = [] as string[], exitCode = 0 } = {}): string {
  const main = `const [, loader, text, path] = process.argv;
    const script = require(loader).compile(text, 'program', path);
    console.log(script.runInThisContext(), script.cachedDataRejected === false ? 'cached' : 'compiled');
    process.exitCode = ${exitCode};`;
  const text = `function late() { return '${word}'; } late()`;
  const { status, stdout } = spawnSync(process.execPath, [...flags, '--eval', main, loader, text, path]);
  expect(status).toBe(exitCode);
  return String(stdout).trim();
}

test('the first run that ends well saves the functions that it has called', () => {
  expect([run({ exitCode: 2 }), run(), run()]).toEqual(['apple compiled', 'apple compiled', 'apple cached']);
  expect(readFileSync(path).includes('apple')).toBe(true);
  expect(statSync(path).mode & 0o777).toBe(0o600);
});

test.each([
  ['another program of the same length', { word: 'lemon' }],
  ['other settings of V8', { word: 'apple', flags: ['--jitless'] }],
])('is replaced for %s', (_, other) => {
  run();
  expect([run(other), run(other)]).toEqual([`${other.word} compiled`, `${other.word} cached`]);
});

test.each([
  ['damaged', () => writeFileSync(path, readFileSync(path, 'latin1').replace('apple', 'lemon'), 'latin1')],
  ['cut off', () => truncateSync(path, 10)],
  ['not finished', () => renameSync(path, `${path}.new`)],
  ['open to others', () => chmodSync(path, 0o660)],
  [
    'a link',
    () => {
      renameSync(path, join(root, 'other'));
      symlinkSync('../other', path);
    },
  ],
])('is replaced if it is %s', (_, spoil) => {
  run();
  spoil();
  expect([run(), run()]).toEqual(['apple compiled', 'apple cached']);
  expect(readdirSync(folder)).toEqual(['run']);
});

test('is not used in a folder that others can write', () => {
  run();
  chmodSync(folder, 0o777);
  expect(run()).toBe('apple compiled');
});

test.each([
  ['folder', () => writeFileSync(folder, '')],
  ['file', () => mkdirSync(path, { recursive: true })],
])('the program runs if the %s cannot be made', (_, block) => {
  block();
  expect(run()).toBe('apple compiled');
});

test.each([
  ['/srv/vmcl.cjs', 'backup work back-up', '/run/minime/code/run'],
  ['/srv/vmcl.cjs', 'backup restore web', '/run/minime/code/restore'],
  ['/srv/vmcl.cjs', 'backup work ../other', '/run/minime/code/work'],
  ['/srv/vmcl.cjs', 'agent', undefined],
  ['/home/b/.minime/vmcl-1.cjs', 'backup serve /b', '/home/b/.minime/vmcl-1.cjs.cache'],
  ['/home/b/.minime/vmcl-1.cjs', 'backup init /b', undefined],
])('%s %s has the cache %s', (program, command, expected) => {
  expect(cacheOf(program, command.split(' '))).toBe(expected);
});
