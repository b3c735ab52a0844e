import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findPackage, findRuntime } from './electronRuntime.ts';

async function electronPackage() {
  const folder = await mkdtemp(join(tmpdir(), 'minime-electron-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, 'dist'));
  return folder;
}

describe("Electron's runtime", () => {
  test('is found where the package says, if the file exists', async () => {
    const folder = await electronPackage();
    expect(findRuntime(folder, {})).toBeNull();
    await writeFile(join(folder, 'path.txt'), 'electron');
    expect(findRuntime(folder, {})).toBeNull();
    await writeFile(join(folder, 'dist/electron'), '');
    expect(findRuntime(folder, {})).toBe(join(folder, 'dist/electron'));
  });

  test('is found where the environment says', async () => {
    const folder = await electronPackage();
    const elsewhere = await electronPackage();
    await writeFile(join(elsewhere, 'electron'), '');
    expect(findRuntime(folder, { ELECTRON_OVERRIDE_DIST_PATH: elsewhere })).toBe(join(elsewhere, 'electron'));
    expect(findRuntime(folder, { ELECTRON_OVERRIDE_DIST_PATH: folder })).toBeNull();
    expect(findRuntime(folder, { ELECTRON_EXEC_PATH: join(elsewhere, 'electron') })).toBe(
      join(elsewhere, 'electron'),
    );
  });
});

test.each([
  ['of a checkout', 'checkout', 'checkout/node_modules/electron', '45.0.0', true],
  ['beside an installed Minime', 'node_modules/minime', 'node_modules/electron', '100.1.0', true],
  ['that is too old', 'node_modules/minime', 'node_modules/electron', '9.4.0', false],
  ['in a folder beside a checkout', 'checkout', 'electron', '45.0.0', false],
])('the package %s', async (_, root, place, version, used) => {
  const folder = await electronPackage();
  await mkdir(join(folder, place), { recursive: true });
  await writeFile(join(folder, place, 'package.json'), JSON.stringify({ version }));
  expect(findPackage(join(folder, root), 45)).toBe(used ? join(folder, place) : null);
});
