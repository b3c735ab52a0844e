import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { _electron, type ElectronApplication, type Page } from 'playwright-core';
import { withTimeout } from '../../../src/util/time.ts';
import { pageTimeoutMs } from '../../support/pageTimeout.ts';
import { double, runtimeForTests } from './runtime.ts';

export const projectFolder = join(import.meta.dirname, '../../..');

export const runtime = runtimeForTests(join(projectFolder, 'node_modules/electron'), process.env);
export const onDouble = runtime === double;
/** For `test.each`: declares the test once on the double, and not at all on Electron. */
export const onlyOnDouble = onDouble ? ['double'] : [];
export const testedOn = onDouble ? 'tested on a double of Electron' : 'tested on Electron';

/** The running shell. */
export interface Shell {
  app: ElectronApplication;
  page: Page;
  dataFolder: string;
  /** How long checks wait for something that must happen, in milliseconds. */
  patientMs: number;
  /** Everything the main process has written to stdout and stderr so far. */
  output(): string;
  close: () => Promise<void>;
}

export interface ShellOptions {
  /** Folder with the package.json and `out/` to run. */
  appFolder?: string;
  /** The caller keeps this folder. If absent, a temporary folder is used and removed with the shell. */
  dataFolder?: string;
  /** Short if a check is expected to fail. The default is long enough for a busy machine. */
  patientMs?: number;
  /** For the double: see docs/electron-shell.md. */
  switches?: readonly string[];
}

/** Some shells are broken on purpose, and would load the addresses that the checks try. */
export const noOutsideHosts = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost';

/** The variables of a shell with this data folder. It is the home folder too, which hides the developer's own ~/.ssh. */
export function privateEnvironment(dataFolder: string): Record<string, string> {
  // Windows derives these folders from the home folder, and Electron fails if they do not exist.
  if (process.platform === 'win32')
    for (const name of ['Local', 'Roaming'])
      mkdirSync(join(dataFolder, 'AppData', name), { recursive: true });
  return {
    ...withoutUndefined(process.env),
    MINIME_DATA: dataFolder,
    HOME: dataFolder,
    USERPROFILE: dataFolder,
  };
}

export async function launchShell(options: ShellOptions = {}): Promise<Shell> {
  const dataFolder = options.dataFolder ?? makeFolder();
  // node_modules/electron reads this when Playwright asks for the path of the executable.
  if (onDouble) process.env.ELECTRON_OVERRIDE_DIST_PATH = dirname(double);
  const app = await _electron.launch({
    args: [options.appFolder ?? projectFolder, noOutsideHosts, ...(options.switches ?? [])],
    env: { ...privateEnvironment(dataFolder), MINIME_LOG_LEVEL: 'trace' },
    // Playwright would make the page light, whatever the shell's theme is.
    colorScheme: null,
    timeout: 120_000,
  });
  const said: string[] = [];
  for (const stream of [app.process().stdout, app.process().stderr]) {
    stream?.on('data', (data: Buffer) => said.push(data.toString()));
  }
  const ended = new Promise<void>((resolve) => {
    if (app.process().exitCode !== null) resolve();
    app.process().once('exit', () => resolve());
  });
  const close = async () => {
    // Playwright waits forever for an answer from a process that has ended.
    const closed = Promise.race([app.close(), ended]).then(() => ended);
    try {
      await withTimeout(closed, 60_000, { message: 'The shell has not ended within a minute.' });
    } catch (error) {
      app.process().kill('SIGKILL');
      throw new Error(`${String(error)} It wrote:\n${said.join('').slice(-4000)}`);
    }
    if (options.dataFolder === undefined) await removeFolder(dataFolder);
  };
  try {
    const page = await Promise.race([openedPage(app), ended.then(() => null)]);
    if (page === null) throw new Error('its process ended');
    const { patientMs = pageTimeoutMs } = options;
    return { app, page, dataFolder, patientMs, output: () => said.join(''), close };
  } catch (error) {
    await close();
    throw new Error(`The shell did not open its window: ${String(error)}\n${said.join('')}`);
  }
}

async function openedPage(app: ElectronApplication): Promise<Page> {
  const page = await app.firstWindow({ timeout: 120_000 });
  page.setDefaultTimeout(pageTimeoutMs);
  await page.waitForLoadState('load');
  await page.waitForFunction(() => document.querySelector('#root')?.hasChildNodes());
  return page;
}

export interface ShellRun {
  code: number | null;
  output: string;
}

/**
 * Starts the shell without Playwright and waits until it exits: for starts that must fail. Works on the
 * double only.
 */
export async function runShell(appFolder: string, dataFolder: string): Promise<ShellRun> {
  const child = spawn(double, [appFolder], {
    env: { ...process.env, MINIME_DATA: dataFolder },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const said: string[] = [];
  child.stdout.on('data', (data: Buffer) => said.push(data.toString()));
  child.stderr.on('data', (data: Buffer) => said.push(data.toString()));
  const timer = setTimeout(() => child.kill('SIGKILL'), 120_000);
  const [code] = (await once(child, 'close')) as [number | null];
  clearTimeout(timer);
  return { code, output: said.join('') };
}

export const makeFolder = () => mkdtempSync(join(tmpdir(), 'minime-shell-'));

/**
 * Chromium's helper processes outlive it by some milliseconds and still write to its profile. `rmSync` does
 * not help: its retries do not list the folder again.
 */
export const removeFolder = (folder: string): Promise<void> =>
  rm(folder, { recursive: true, force: true, maxRetries: 20, retryDelay: 50 });

function withoutUndefined(environment: NodeJS.ProcessEnv): Record<string, string> {
  return Object.fromEntries(
    Object.entries(environment).filter((entry): entry is [string, string] => entry[1] !== undefined),
  );
}
