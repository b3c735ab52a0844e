import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildHostProgram } from './hostProgram.ts';
import { lazySchemas } from './lazySchemas.ts';
import { root } from './targets.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-program-'));
// As on a backup machine, so that it writes nothing outside this folder.
const program = join(folder, '.minime/vmcl.cjs');
const node = (args: string[], input = ''): string =>
  execFileSync(process.execPath, args, { input, encoding: 'utf8', maxBuffer: 2 ** 26 });

beforeAll(async () => void (await buildHostProgram(program)), 60_000);
afterAll(() => rmSync(folder, { recursive: true }));

test('is ASCII: one other character in a regular expression would double its size in memory', () => {
  expect(
    readFileSync(program, 'utf8')
      .split('\n')
      .filter((line) => /\P{ASCII}/u.test(line)),
  ).toEqual([]);
});

test('runs with its continued lines joined, as the checks of releases run it', () => {
  const joined = join(folder, '.minime/joined.cjs');
  writeFileSync(joined, readFileSync(program, 'utf8').replaceAll('\\\n', ''));
  expect(node([joined, '--help'])).toContain('backup');
});

test('a worker that gets no request exits', () => {
  expect(node([program, 'backup', 'work', 'restore'])).toBe('');
});

test.each(['survey', 'points', 'test-boot'])(
  '%s loads without WebAssembly, which SELinux may forbid',
  (name) => {
    const params = {
      folder: join(folder, 'none'),
      vm: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e',
      point: '2026-12-17T02-00-00Z',
    };
    const said = node(
      ['--jitless', program, 'backup', 'work', name],
      `${JSON.stringify({ name, params })}\n`,
    );
    expect(JSON.parse(said).error.kind).not.toBe('internal');
  },
);

test('a stack trace names the lines of the file', () => {
  const { error } = JSON.parse(node([program, 'backup', 'work'], '{}\n'));
  const lines = readFileSync(program, 'utf8').split('\n');
  const places = [...error.details.matchAll(/vmcl\.cjs:(\d+):(\d+)/g)];
  expect(places.map(([, line, column]) => lines[line - 1].slice(column - 1))).toContainEqual(
    expect.stringMatching(/^parse\(/),
  );
});

test('the schemas of the contract are the same when they are made on first use', async () => {
  const resolveDir = join(root, 'src/contract');
  const files = readdirSync(resolveDir, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /(?<!\.test|\.d)\.ts$/.test(name),
  );
  const contents = `const opened = (_, value) => value instanceof RegExp ? String(value) : value?._zod?.def ?? value;
    for (const module of [${files.map((name) => `require('./${name}')`).join()}])
      for (const [name, schema] of Object.entries(module).filter(([name]) => name.endsWith('Schema')))
        if (typeof schema !== 'function') console.log(name, JSON.stringify([
          [undefined, {}, [], 'a', 1].map((value) => schema.safeParse(value)).map(({ data, error }) => error?.issues ?? data),
          schema,
        ], opened));`;
  const described = async (plugins: Plugin[]): Promise<string[]> => {
    const outfile = join(folder, 'schemas.cjs');
    await build({ stdin: { contents, resolveDir }, outfile, bundle: true, platform: 'node', plugins });
    return node([outfile]).split('\n');
  };
  const eager = await described([]);
  expect(eager.length).toBeGreaterThan(100);
  expect(await described([lazySchemas])).toEqual(eager);
}, 60_000);
