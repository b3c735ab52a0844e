import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFailed, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import { bareHost, replaceHost } from '../lab/recovery/hosts.ts';
import {
  addVms,
  type Before,
  backUpSite,
  mustBeBack,
  mustContinueChain,
  retired,
  webhook,
} from '../lab/recovery/site.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { LabConsole } from '../support/labConsole.ts';
import { noteProgress } from '../support/progress.ts';
import { addHost } from './console/hosts.ts';
import { findingsInBothThemes } from './console/look.ts';
import { startWebConsole, type WebConsole } from './console/webConsole.ts';
import { headlessPath } from './prerequisites.ts';

/** A host with Debian 12 is lost with its console. All that is done to the new host is done in the browser. */

const labName = 'recovery';
let lab: Lab;
let before: Before;
let web: WebConsole;
let browser: Browser;
let page: Page;
let sheet: string;

const click = (name: string) => page.getByRole('button', { name, exact: true }).last().click();

async function openNewConsole(): Promise<void> {
  web = await startWebConsole();
  page = await openPage(browser);
  await page.goto(web.address);
  await addHost(page, lab.host('n1'), { user: 'root', identityFile: lab.sshKeyPath });
}

beforeAll(async () => {
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  browser = await openBrowser(headlessPath);
  lab = await bareHost(labName, '12', noteProgress);
  await addVms(lab, noteProgress);
  const first = await LabConsole.open(lab);
  before = await backUpSite(first);
  const key = (await first.view('n1')).sections.cluster?.id;
  await first.close();
  await openNewConsole();
  await page.evaluate((hash) => location.assign(hash), `#/clusters/${key}/backups`);
  const saved = page.waitForEvent('download');
  await click('Recovery sheet');
  sheet = await readFile(await (await saved).path(), 'utf8');
  await page.close();
  await web.close();
  lab = await replaceHost(lab, noteProgress);
});

afterAll(async () => {
  await browser?.close();
  await web?.close();
  await Lab.down(labName);
});

test('a bare host with Debian 13, the repository and the sheet give the site back', async () => {
  onTestFailed(async () => void (await page.screenshot({ path: 'test-results/recovery-failed.png' })));
  await openNewConsole();
  const dialog = page.getByRole('dialog');
  await click('Restore from an existing repository');
  await dialog.getByLabel(/^Folder/).fill(/Backups: (\S+)/.exec(sheet)?.[1] ?? '');
  await click('Restore from an existing repository');
  await page.getByLabel('Trust them').check();
  await dialog.locator('button[type=submit]').click();
  await click('Restore all…');
  await dialog.getByText('Checked 5 of 5 VMs on n1.', { exact: true }).waitFor();
  expect(await dialog.getByRole('checkbox', { name: retired }).isChecked()).toBe(false);
  const said = await dialog.innerText();
  for (const text of [
    'It had been deleted',
    'no machine type pc-i440fx-2.1',
    'OVMF_CODE_4M.fd',
    'Network office',
  ])
    expect(said).toContain(text);
  expect(said).not.toContain('are reset');
  const picture = async (theme: string) =>
    void (await page.screenshot({ path: `test-results/recovery-${theme}.png`, animations: 'disabled' }));
  expect.soft(await findingsInBothThemes(page, 'restore-all', picture)).toEqual([]);
  await dialog.getByLabel(/^Address of the webhook/).fill(webhook);
  await picture('settings');
  await click('Restore 5 VMs');
  await mustBeBack(lab, before);
  await page.getByRole('button', { name: /^Back up ledger/ }).click();
  await mustContinueChain(lab);

  // The new host's backups have not replaced what the repository knows of the lost one.
  await page.reload();
  await click('Restore all…');
  await dialog.getByText('It had been deleted').waitFor();
});
