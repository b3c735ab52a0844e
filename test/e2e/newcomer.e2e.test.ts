import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openBrowser, openPage } from '../support/browser.ts';
import { breakIt, startEmbedded } from './embedded/steps.ts';
import { ltsNode, newestLts } from './newcomer/ltsNode.ts';
import { Newcomer } from './newcomer/newcomer.ts';
import { headlessPath } from './prerequisites.ts';

/* The first two commands of the README, as an ordinary user types them. */

let user: Newcomer;

async function outputOf(command: string, env?: NodeJS.ProcessEnv): Promise<string> {
  const { ended, output } = user.enter(command, env);
  // The runner ends a suite that is silent, and `npm test` prints nothing during a step.
  const progress = setInterval(() => console.log(`${command} is running:\n${output().slice(-500)}`), 120_000);
  const code = await ended.finally(() => clearInterval(progress));
  if (code !== 0) throw new Error(`${command} ended with exit code ${code}:\n${output()}`);
  return output();
}

beforeAll(async () => {
  user = new Newcomer(ltsNode());
  await outputOf('npm ci', user.network);
});
afterAll(() => user?.remove());

test(`the user is not root, and npm runs on Node ${newestLts}`, async () => {
  expect(Number(await outputOf('id -u'))).toBeGreaterThan(0);
  const { node } = JSON.parse(await outputOf('npm version --json')) as { node: string };
  expect(Number.parseInt(node, 10)).toBeGreaterThanOrEqual(newestLts);
});

test('npm start builds a console in which a host fails over, and Ctrl+C ends it', async () => {
  const terminal = user.enter('npm start');
  onTestFinished(terminal.close);
  const browser = await openBrowser(headlessPath);
  onTestFinished(() => browser.close());
  const address = /http:\/\/127\.0\.0\.1:\S+(?=\s)/;
  await expect.poll(terminal.output, { timeout: 300_000 }).toMatch(address);
  const page = await openPage(browser);
  await page.goto(address.exec(terminal.output())?.[0] ?? '');
  await startEmbedded(page);
  await page.getByText(/embedded-3: 3 VMs would restart/).waitFor();
  await breakIt(page, 'Kill embedded-3');
  await page
    .getByRole('region', { name: /^embedded-3 failed/ })
    .getByText('3 of 3 VMs running again')
    .waitFor();

  const lock = join(user.home, '.config/minime/lock');
  expect(existsSync(lock)).toBe(true);
  terminal.type('\x03');
  await terminal.ended;
  await expect.poll(() => existsSync(lock)).toBe(false);
  // Node's warnings, such as of a deprecated call.
  expect(terminal.output()).not.toMatch(/^\(node:\d+\)/m);
});

// No time limit: `npm test` itself ends a step that hangs.
test('npm test passes, and skips nothing', { timeout: 0 }, async () => {
  expect(await outputOf('npm test')).toMatch(/^\d{4,} passed, 0 failed, 0 skipped$/m);
});

test('npm run test:all passes, and names the steps that need root as skipped', { timeout: 0 }, async () => {
  const output = await outputOf('npm run test:all -- lint lengthy system browser hosts');
  for (const step of ['lint', 'lengthy', 'browser'])
    expect(output).toMatch(new RegExp(`^ok +${step}: [1-9]`, 'm'));
  expect(output).toMatch(/^Left out: system, hosts need root on Debian.*\n\d+ passed, 0 failed, 2 skipped$/m);
});
