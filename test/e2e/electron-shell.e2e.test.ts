import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { withTimeout } from '../../src/util/time.ts';
import { type Breakage, breakShell, brokenShells, shellCopy } from './electron/breakages.ts';
import * as checks from './electron/checks.ts';
import {
  launchShell,
  makeFolder,
  onDouble,
  projectFolder,
  removeFolder,
  runShell,
  type Shell,
  testedOn,
} from './electron/shell.ts';

beforeAll(() => {
  execFileSync(process.execPath, [join(projectFolder, 'scripts/build.mjs'), '--quiet'], { stdio: 'inherit' });
});

describe(`the Electron shell (${testedOn})`, () => {
  let shell: Shell;
  beforeAll(async () => {
    shell = await launchShell();
  });
  afterAll(() => shell.close());

  test.for(Object.entries(checks))('%s', async ([, check]) => {
    await expect(check(shell)).resolves.toBeUndefined();
  });
});

describe(`the checks detect a shell broken on purpose (${testedOn})`, () => {
  const isRefused = (shell: readonly Breakage[]): boolean =>
    onDouble && shell.some(({ refusedByDouble }) => refusedByDouble !== undefined);
  const named = (shells: readonly Breakage[][]) =>
    shells.map((shell) => [shell.map(({ name }) => name).join(', '), shell] as const);
  const started = brokenShells.filter((shell) => !isRefused(shell));
  let appFolder: string;
  beforeEach(() => {
    appFolder = shellCopy();
  });
  afterEach(() => removeFolder(appFolder));

  test('without a breakage, all checks pass', async () => {
    const shell = await launchShell({ appFolder });
    try {
      for (const { noticedBy } of started.flat()) await expect(noticedBy(shell)).resolves.toBeUndefined();
    } finally {
      await shell.close();
    }
  });

  test.for(named(brokenShells.filter(isRefused)))('%s', async ([, breakages]) => {
    for (const breakage of breakages) breakShell(appFolder, breakage);
    const dataFolder = makeFolder();
    const { code, output } = await runShell(appFolder, dataFolder);
    await removeFolder(dataFolder);
    expect(code).toBe(1);
    expect(output).toMatch(breakages[0]?.refusedByDouble ?? /never/);
  });

  test.for(named(started))('%s', async ([, breakages]) => {
    for (const breakage of breakages) breakShell(appFolder, breakage);
    const shell = await launchShell({ appFolder, patientMs: 1500 });
    try {
      for (const { name, noticedBy } of breakages) {
        const noticed = withTimeout(noticedBy(shell), 120_000, {
          message: 'The check has not ended within two minutes.',
        });
        const said = await noticed.then(() => 'nothing', String);
        expect({ name, said }).toEqual({ name, said: expect.stringMatching(/: (expected|no event came)/) });
      }
    } finally {
      await shell.close();
    }
  });
});
