import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { errorsIn } from './vitestErrors.ts';

test.each([
  ['an assertion', 'expect("the fault").toBe("")'],
  [
    'a timer',
    'setTimeout(() => { throw new Error("the fault"); }); await new Promise((end) => setTimeout(end, 20))',
  ],
])('a run that fails in %s is reported by that, without the tests that passed', (_, body) => {
  const folder = mkdtempSync(join(tmpdir(), 'minime-vitest-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const tests = [
    'test("innocent", () => console.log("chatter"));',
    `test("other", async () => { ${body} });`,
  ];
  writeFileSync(join(folder, 'a.test.js'), tests.join('\n'.repeat(9)));
  const argv = [resolve('node_modules/vitest/vitest.mjs'), 'run', '--globals', '--reporter=verbose'];
  const { stdout, stderr } = spawnSync(process.execPath, argv, { cwd: folder, encoding: 'utf8' });
  expect(stdout).toContain('innocent');
  const errors = errorsIn(stdout + stderr);
  expect(errors.split('\n', 2).join()).toContain('the fault');
  expect(errors).not.toContain('innocent');
});
