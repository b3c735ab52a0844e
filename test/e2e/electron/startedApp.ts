import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chromium, type Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { pageTimeoutMs } from '../../support/pageTimeout.ts';
import { makeFolder, noOutsideHosts, privateEnvironment, removeFolder } from './shell.ts';

export interface StartedApp {
  page: Page;
  dataFolder: string;
  /** Everything that the program has written so far. */
  output: () => string;
  /** Closes the window. Resolves with the exit code of the program. */
  closeWindow: () => Promise<number | null>;
}

/**
 * Starts Minime as a user does, with Chromium's sandbox, and connects to its window. Playwright's own launcher
 * switches the sandbox off, and needs Node's inspector, which the fuses of a package forbid. No fuse forbids
 * Chromium's debugging port, which reaches the page but not the main process.
 */
export async function startApp(
  program: string,
  words: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<StartedApp> {
  const dataFolder = makeFolder();
  // These two keep the app away from the developer's keyring, and from a dialog that nobody would answer.
  const noKeyring = ['--use-mock-keychain', '--password-store=basic'];
  const child = spawn(program, [...words, '--remote-debugging-port=0', noOutsideHosts, ...noKeyring], {
    env: { ...privateEnvironment(dataFolder), ...variables },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => (output += data.toString()));
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  const exitCode = async () => {
    await expect.poll(hasEnded).toBe(true);
    return child.exitCode;
  };
  await once(child, 'spawn');
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.error(`${program} wrote:\n${output.slice(-8000)}`);
    child.kill();
    await exitCode().finally(() => child.kill('SIGKILL'));
    await removeFolder(dataFolder);
  });

  const address = () => /DevTools listening on (ws:\S+)\s/.exec(output)?.[1];
  await expect.poll(() => address() ?? hasEnded()).toBeTruthy();
  if (hasEnded()) throw new Error(`${program} has ended without a window.`);
  const browser = await chromium.connectOverCDP(address() ?? '', {
    noDefaults: true,
    timeout: pageTimeoutMs,
  });
  const pages = () => browser.contexts().flatMap((context) => context.pages());
  await expect.poll(() => pages().length).toBe(1);
  const [page] = pages() as [Page];
  page.setDefaultTimeout(pageTimeoutMs);
  await page.locator('#root > *').first().waitFor({ state: 'attached' });
  return {
    page,
    dataFolder,
    output: () => output,
    async closeWindow() {
      await page.close();
      return await exitCode();
    },
  };
}
