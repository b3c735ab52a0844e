import type { Page } from 'playwright-core';
import { stateOf, waitUntil } from '../../support/progress.ts';

type Look = (step: string) => Promise<void>;

export const heading = async (page: Page, name: string): Promise<void> => {
  await page.getByRole('heading', { name, exact: true }).waitFor();
};

/** Accepts the proposed settings, except for the name of the cluster. */
export async function acceptProposal(page: Page, look: Look): Promise<void> {
  await page.getByRole('link', { name: 'Deploy', exact: true }).click();
  await page.getByText(/VMs? of .* (has its disk|have their disks) there/).waitFor();
  await page.getByRole('button', { name: 'Change cluster name' }).click();
  await page.getByLabel('Cluster name').fill('e2e');
  await look('deploy-network');
  await page.getByRole('button', { name: 'Done', exact: true }).click();
  await page.getByLabel(/^Erase th/).check();
  await look('deploy-proposed');
}

/** Starts the deployment with one click. It checks the hosts first. */
export async function deployNow(page: Page, look?: Look): Promise<void> {
  await page.getByRole('button', { name: 'Deploy now', exact: true }).click();
  await heading(page, 'Deploy');
  await look?.('deploy-running');
}

/** Waits until the deployment has finished its checks and is changing hosts. */
export async function untilChanging(page: Page): Promise<void> {
  await page
    .getByRole('main')
    .getByText(/^Download .*corosync/)
    .first()
    .waitFor({ state: 'attached' });
}

const runAgain = (page: Page) => page.getByRole('button', { name: 'Run again', exact: true });

/**
 * Waits until the deployment has failed and named this host. Then calls `mend` and runs the deployment again.
 */
export async function failAndRunAgain(
  page: Page,
  host: string,
  look: Look,
  mend: () => Promise<void>,
): Promise<void> {
  await runAgain(page).waitFor();
  await page
    .getByRole('main')
    .getByText(new RegExp(`\\b${host}\\b.*(cannot be reached|lost|closed|answer)`))
    .first()
    .waitFor();
  await look('deploy-failed');
  await mend();
  await runAgain(page).click();
  await runAgain(page).waitFor({ state: 'detached' });
}

export async function untilDeployed(page: Page, look: Look): Promise<void> {
  const opens = page.getByRole('link', { name: 'Open e2e' });
  let shown = '';
  await waitUntil('the deployment has ended', () => opens.or(runAgain(page)).isVisible(), {
    state: async () => {
      shown = await page.locator('main').innerText();
      return stateOf(shown);
    },
    explain: () => shown,
  });
  if (await runAgain(page).isVisible())
    throw new Error(`The deployment failed:\n${await page.locator('main').innerText()}`);
  await look('deploy-done');
}
