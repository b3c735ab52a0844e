import { execFileSync } from 'node:child_process';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest';
import { openBrowser, openPage } from '../../support/browser.ts';
import { startWebConsole, type WebConsole } from '../console/webConsole.ts';
import { headlessPath } from '../prerequisites.ts';
import { errorsIn, startWindowsConsole } from '../windows/windowsConsole.ts';

const isOnWindows = process.env.MINIME_ON_WINDOWS === '1';

/** Web consoles that were started for the first time, each with its own data folder. */
export interface Consoles {
  readonly page: Page;
  /** Folder with the state of the first console. */
  readonly dataFolder: string;
  /** The console of another admin. */
  readonly other: Page;
  readonly otherDataFolder: string;
  openOther(): Promise<void>;
}

/**
 * Starts a console for the suite that calls it. Its steps build on each other: after one has failed, the rest fails
 * at once, because it would only run into its timeouts.
 */
export function freshConsoles(): Consoles {
  let browser: Browser;
  const open: { name: string; page: Page; web: WebConsole }[] = [];
  /** Errors reported by the pages themselves. A browser logs refused styles and scripts here. */
  const pageErrors: string[] = [];
  let failedBefore = false;

  const start = async (name: string): Promise<void> => {
    // The other admin stays on Linux, which can read the keys of the first.
    const web = await (isOnWindows && open.length === 0 ? startWindowsConsole() : startWebConsole());
    const page = await openPage(browser);
    open.push({ name, page, web });
    page.on('console', (message) => {
      if (message.type() === 'error') pageErrors.push(message.text());
    });
    page.on('pageerror', (error) => pageErrors.push(error.message));
    await page.goto(web.address);
  };
  const at = (index: number) => {
    const found = open[index];
    if (found === undefined) throw new Error(`Console ${index + 1} was not opened.`);
    return found;
  };

  beforeAll(async () => {
    execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
    browser = await openBrowser(headlessPath);
    await start('');
  });
  afterAll(async () => {
    const log = open.map(({ web }) => web.output()).join('');
    for (const { web } of open) await web.close();
    await browser?.close();
    if (isOnWindows) expect(errorsIn(log)).toEqual([]);
  });
  beforeEach(() => {
    if (failedBefore) throw new Error('Not tried: a step before it has failed.');
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail' && !failedBefore) {
      failedBefore = true;
      const step = task.name.replaceAll(/[^a-z0-9]+/gi, '-');
      for (const { name, page } of open) await page.screenshot({ path: `test-results/${step}${name}.png` });
    }
    expect(pageErrors.splice(0)).toEqual([]);
  });

  return {
    get page() {
      return at(0).page;
    },
    get dataFolder() {
      return at(0).web.dataFolder;
    },
    get otherDataFolder() {
      return at(1).web.dataFolder;
    },
    get other() {
      return at(1).page;
    },
    openOther: () => start('-other'),
  };
}
