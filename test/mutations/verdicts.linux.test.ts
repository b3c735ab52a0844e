import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Mutation } from './mutation.ts';

/** A tiny product with its tests and its judge. The runner and Vitest are the real ones. */
const project = {
  'package.json': JSON.stringify({ type: 'module', scripts: { disasters: 'node judge.js' } }),
  'vitest.config.js': 'export default { test: { isolate: false } };',
  'guard.js': 'const limit = 5;\nexport const mayStart = (loss) =>\n  loss <=\n  limit;\n',
  'guard.test.js': `
    import { writeFileSync } from 'node:fs';
    import { describe, expect, test } from 'vitest';
    import { mayStart } from './guard.js';
    let hasRun = false;
    describe('a guard', () => test('refuses (9)', () => { hasRun = true; expect(mayStart(9)).toBe(false); }));
    test('needs the first', () => expect(hasRun).toBe(true));
    test.skip('is skipped', () => {});
    test('waits', async () => {
      if (!mayStart(9)) return;
      writeFileSync(process.env.TMPDIR + '/changed', '');
      await new Promise(() => {});
    }, 0);`,
  'judge.js': `
    import { mayStart } from './guard.js';
    console.log(mayStart(9) ? 'BROKEN old-data: web' : mayStart(1) ? 'HELD' : 'BROKEN old-data-kept: web');`,
};

const named = (name: string): Mutation['caughtBy'] => ({ file: 'guard.test.js', name });
const entry: Mutation = {
  name: 'limit',
  promise: 'It holds.',
  file: 'guard.js',
  from: 'loss <= limit',
  to: 'true',
  caughtBy: named('a guard > refuses (9)'),
};

let folder: string;
let root: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-verdicts-'));
  root = join(folder, 'project');
  await mkdir(root);
  await symlink(resolve('node_modules'), join(root, 'node_modules'));
  for (const [name, content] of Object.entries(project)) await writeFile(join(root, name), content);
});
afterEach(() => rm(folder, { recursive: true, force: true, maxRetries: 3 }));

function start(mutations: Mutation[]): ChildProcessByStdio<null, Readable, null> {
  const script = `import { runMutations } from './test/mutations/run/runMutations.ts';
    process.exitCode = await runMutations(...${JSON.stringify([root, mutations])});`;
  return spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '--eval', script], {
    env: { ...process.env, TMPDIR: folder },
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  });
}

async function run(mutations: Mutation[]): Promise<{ lines: string[]; code: number | null }> {
  const child = start(mutations);
  const [output] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  return { lines: output.trimEnd().split('\n'), code: child.exitCode };
}

test('a run in which every change is caught succeeds', async () => {
  expect(await run([entry])).toEqual({ lines: ['caught limit: It holds.', '1 caught, 0 missed'], code: 0 });
});

test('a change is caught only if its own check passes without it and fails with it', async () => {
  const cases: [Partial<Mutation>, RegExp][] = [
    [{}, /^caught/],
    [{ to: "process.kill(process.pid, 'SIGKILL')" }, /^MISSED.*proves nothing/],
    [{ from: '5', to: '6' }, /^MISSED.*still passes/],
    [{ from: 'gone' }, /^MISSED.*0 times/],
    [{ from: 'limit' }, /^MISSED.*2 times/],
    [{ file: 'gone.js' }, /^MISSED.*ENOENT/],
    [{ file: '../project/guard.js' }, /^MISSED.*outside the project/],
    [{ to: '(' }, /^MISSED.*Transform failed/],
    [{ from: '5', to: 'null.limit' }, /^MISSED.*does not load/],
    [{ to: 'renamed' }, /^MISSED.*renamed is not defined/],
    [{ caughtBy: named('a guard') }, /^MISSED.*has 0 tests/],
    [{ caughtBy: named('is skipped') }, /^MISSED.*was skipped/],
    [{ caughtBy: named('needs the first') }, /^MISSED.*does not pass without the change/],
    [{ caughtBy: { file: 'gone.test.js', name: 'any' } }, /^MISSED.*gone\.test\.js/],
  ];
  expect(await run(cases.map(([fields]) => ({ ...entry, ...fields })))).toEqual({
    lines: [...cases.map(([, line]): unknown => expect.stringMatching(line)), '1 caught, 13 missed'],
    code: 1,
  });
});

test('a sequence catches a change only by the rule that the entry names', async () => {
  const caughtBy = { sequence: 'plain; 1s kill n3', rule: 'old-data' };
  const { lines } = await run(
    ['true', 'false', 'loss < 2', 'renamed'].map((to) => ({ ...entry, to, caughtBy })),
  );
  expect(lines).toEqual([
    'caught limit: It holds.',
    expect.stringMatching(/^MISSED.*another rule/),
    expect.stringMatching(/^MISSED.*still passes/),
    expect.stringMatching(/^MISSED.*no verdict/),
    '1 caught, 3 missed',
  ]);
});

test('the project stays as it is during a change, and Ctrl-C removes the copy', async () => {
  const child = start([{ ...entry, caughtBy: named('waits') }]);
  const ended = once(child, 'exit');
  const copies = async (): Promise<string[]> =>
    (await readdir(folder)).filter((name) => name.startsWith('minime-mutations-'));
  try {
    await expect.poll(() => existsSync(join(folder, 'changed'))).toBe(true);
    expect(await readFile(join(root, 'guard.js'), 'utf8')).toBe(project['guard.js']);
    expect(await copies()).toHaveLength(1);
  } finally {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGINT');
    await ended;
  }
  expect(child.exitCode).toBe(130);
  expect(await copies()).toEqual([]);
});
