import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { double, runtimeForTests } from './electron/runtime.ts';
import { makeFolder, onDouble, projectFolder, removeFolder, testedOn } from './electron/shell.ts';
import { startApp } from './electron/startedApp.ts';

test(`the command opens the window, and ends when that is closed (${testedOn})`, async () => {
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  const { page, closeWindow } = await startApp(
    process.execPath,
    [join(projectFolder, 'bin/minime.cjs'), '--electron'],
    onDouble ? { ELECTRON_EXEC_PATH: double, DISPLAY: ':0' } : {},
  );
  expect(await page.evaluate("minime.call('snapshot', {})")).toMatchObject({
    value: { app: { shell: 'electron' } },
  });
  expect(await closeWindow()).toBe(0);
});

test('with MINIME_REQUIRE_ELECTRON, the tests take Electron or fail, and never take the double', () => {
  const folder = makeFolder();
  onTestFinished(() => removeFolder(folder));
  const required = { MINIME_REQUIRE_ELECTRON: '1', DISPLAY: ':0' };
  expect(runtimeForTests(folder, { DISPLAY: ':0' })).toBe(double);
  expect(() => runtimeForTests(folder, required)).toThrow('npm run runtime');
  mkdirSync(join(folder, 'dist'));
  writeFileSync(join(folder, 'dist/electron'), '');
  writeFileSync(join(folder, 'path.txt'), 'electron');
  expect(runtimeForTests(folder, required)).toBe(join(folder, 'dist/electron'));
});
