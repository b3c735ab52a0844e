import { execFileSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { extractAll } from '@electron/asar';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { REPORT_SWITCH, startReports } from '../../electron/shell/startReport.ts';
import { firstMinute } from './electron/firstMinute.ts';
import { fuses, fusesOf, fuseWire, packageOn } from './electron/packaging.ts';
import { double } from './electron/runtime.ts';
import { makeFolder, removeFolder } from './electron/shell.ts';
import { startApp } from './electron/startedApp.ts';
import { putProgram } from './packages/runtimes.ts';

/** The executable of a package that `npm run package` has made. */
const given = process.env.MINIME_PACKAGED_APP;
if (!given && process.env.MINIME_REQUIRE_ELECTRON)
  throw new Error('MINIME_REQUIRE_ELECTRON forbids the double, but MINIME_PACKAGED_APP names no executable.');

/** Packs Minime with a runtime that runs the content of the archive on the double. Returns the executable. */
async function packOnDouble(folder: string): Promise<string> {
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  const unpacked = join(folder, 'app');
  putProgram(join(folder, 'runtime/electron'), `#!/bin/sh\nexec '${double}' '${unpacked}' "$@"\n${fuseWire}`);
  const { code, output } = await packageOn(join(folder, 'runtime'), folder, ['--linux', 'dir']);
  if (code !== 0) throw new Error(output);
  const [product = ''] = globSync(join(folder, 'linux*-unpacked'));
  extractAll(join(product, 'resources/app.asar'), unpacked);
  return join(product, 'minime');
}

describe(`the packaged app (${given || 'tested on a double of Electron'})`, () => {
  const folder = makeFolder();
  let executable: string;
  beforeAll(async () => {
    executable = given ? resolve(given) : await packOnDouble(folder);
  });
  afterAll(() => removeFolder(folder));

  test('has its fuses', async () => {
    expect(await fusesOf(executable)).toEqual(fuses);
  });

  test("has a keyring addon that loads on this machine's processor", () => {
    const resources = join(dirname(executable), process.platform === 'darwin' ? '../Resources' : 'resources');
    const addons = globSync(`app.asar.unpacked/**/keyring.${process.platform}-${process.arch}*.node`, {
      cwd: resources,
    });
    // npm may install the addon for musl beside that for glibc.
    const [addon = 'no addon'] = addons.filter((path) => !path.includes('musl'));
    const program = ['-p', 'typeof require(process.argv[1]).AsyncEntry', join(resources, addon)];
    expect(execFileSync(process.execPath, program, { encoding: 'utf8' }).trim()).toBe('function');
  });

  test('shows its window, runs the first minute of the embedded cluster, and ends cleanly', async () => {
    // Chromium's sandbox does not work for root.
    const sandbox = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
    const app = await startApp(executable, [`--${REPORT_SWITCH}`, ...sandbox]);
    await expect.poll(app.output).toContain(startReports.shown);
    await firstMinute(app.page);
    expect(existsSync(join(app.dataFolder, 'lock'))).toBe(true);
    expect(await app.closeWindow()).toBe(0);
    expect(existsSync(join(app.dataFolder, 'lock'))).toBe(false);
  });
});
