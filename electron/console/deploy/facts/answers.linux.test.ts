import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readCommand, readResult } from '../../ssh/command/files.ts';
import { localHost } from '../testing/localHost.ts';
import { outputIfThere, testPath } from './answers.ts';
import { type Probe, probeOf } from './probe.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-answers-'));
const at = (name: string): string => join(folder, name);
/** A link to itself fails even for root. */
const loop = 'loop: No such file or directory';
writeFileSync(at('file'), 'text');
symlinkSync('none', at('dangling'));
symlinkSync(loop, at(loop));
afterAll(() => rmSync(folder, { recursive: true }));

const probe = probeOf(localHost('n1'));

/** Runs scripts with this code in place of stat. */
const withStat = (code: string): Probe => ({
  ...probe,
  exec: (...argv) => probe.exec(...argv.with(2, `stat() { ${code}; }\n${argv[2] ?? ''}`)),
});

async function read(on: Probe, path: string): Promise<string | undefined> {
  const { code, stdout, stderr } = await on.exec(...readCommand(path, 100));
  return readResult('n1', path, 100, {
    code,
    stdout: Buffer.from(stdout),
    stderr: Buffer.from(stderr),
  })?.toString();
}

it.each([
  ['-f', 'file', true],
  ['-d', 'file', false],
  ['-x', 'file', false],
  ['-L', 'file', false],
  ['-e', 'none/below', false],
  ['-e', 'file/below', false],
  ['-e', 'dangling', false],
  ['-L', 'dangling', true],
] as const)('test %s %s is %s', async (test, name, answer) => {
  expect(await testPath(probe, test, at(name))).toBe(answer);
});

it('reads a file, and knows a missing one with both kinds of coreutils', async () => {
  const rust = withStat(`echo "stat: cannot stat 'x': No such file or directory (os error 2)" >&2; false`);
  expect(await read(probe, at('file'))).toBe('text');
  for (const on of [probe, rust]) expect(await read(on, at('none'))).toBeUndefined();
});

it.each([
  ['ELOOP', probe, /Too many levels/],
  ['ESTALE', withStat(`echo "stat: cannot statx 'x': Stale file handle" >&2; false`), /Stale/],
  ['a killed tool', withStat(`sh -c 'kill -9 $$'`), /Killed|printed nothing/],
])('does not take %s for a missing path', async (_, on, cause) => {
  const error = { info: { kind: 'storage', host: 'n1', cause: expect.stringMatching(cause) } };
  await expect(testPath(on, '-e', at(`${loop}/x`))).rejects.toMatchObject(error);
  await expect(read(on, at(`${loop}/x`))).rejects.toMatchObject(error);
});

it('excuses a failed tool only if its path does not exist', async () => {
  expect(await outputIfThere(probe, folder, ['ls', folder])).toContain('dangling');
  expect(await outputIfThere(probe, at('none'), ['ls', at('none')])).toBeUndefined();
  await expect(outputIfThere(probe, folder, ['cat', folder])).rejects.toThrow('failed on n1');
});
