import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import type { NewHost } from '../console/hosts.ts';

/**
 * What an admin does with the embedded cluster on the screen. Waiting for something to appear is an
 * assertion.
 */

const bareLabel = 'Not set up: you deploy it, as on real hosts';

interface Beginning {
  speed?: string;
  /** True to start it without high availability. */
  bare?: boolean;
  /** False to leave the dialog as a newcomer would, without ESXi hosts. */
  esxi?: boolean;
}

/**
 * From the empty first screen to running hosts and the overview of their cluster: two clicks, plus one for
 * each option.
 */
export async function startEmbedded(
  page: Page,
  { speed, bare = false, esxi = true, replicas = false }: Beginning & { replicas?: boolean } = {},
): Promise<void> {
  await page.getByRole('button', { name: 'Try the embedded cluster' }).click();
  const dialog = page.getByRole('dialog', { name: 'Try the embedded cluster' });
  if (speed !== undefined) await dialog.getByLabel('Speed').selectOption({ label: speed });
  if (bare) await dialog.getByLabel('High availability').selectOption({ label: bareLabel });
  if (replicas) await dialog.getByLabel('High availability').selectOption({ index: 1 });
  if (esxi && !bare) await dialog.getByLabel('Add 2 ESXi hosts with 5 VMs').check();
  await dialog.getByRole('button', { name: 'Start it' }).click();
  if (bare) {
    await page.getByRole('heading', { name: 'High availability is not set up yet' }).waitFor();
    return;
  }
  await page.getByText('3 of 3 online').waitFor();
  await page.getByText(esxi ? '17 running' : '12 running', { exact: true }).waitFor();
  await page.getByText('3 of 3 at home').waitFor();
}

export async function openTab(page: Page, name: string): Promise<void> {
  await page
    .getByRole('navigation', { name: 'Main' })
    .getByRole('link', { name, exact: true })
    .first()
    .click();
}

/** Only rows in view are in the page. */
export async function findVm(page: Page, words: string): Promise<void> {
  await openTab(page, 'Virtual machines');
  await page.getByLabel('Filter by name, host or uuid').fill(words);
}

/** Opens the panel that breaks the cluster, unless it is open. */
export async function openBreakPanel(page: Page): Promise<Locator> {
  const panel = page.getByRole('region', { name: 'Break it' });
  const opens = page.getByRole('button', { name: 'Break it', exact: true });
  // Hosts without high availability have the panel, and no button.
  await panel.or(opens).first().waitFor();
  if (!(await panel.isVisible())) await opens.click();
  return panel;
}

export async function breakIt(page: Page, button: string): Promise<void> {
  const panel = await openBreakPanel(page);
  await panel.getByRole('button', { name: button, exact: true }).click();
}

/** Applies the changed priorities. */
export async function applyPriorities(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Review and apply' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Apply' }).click();
}

/** Opens the record of the latest failover of this host from the history, as soon as it exists. */
export async function openRecord(page: Page, host: string): Promise<void> {
  await openTab(page, 'History');
  await page
    .getByRole('main')
    .getByRole('link', { name: `Failover of ${host}` })
    .first()
    .click();
  await page.getByRole('heading', { name: `Failover of ${host}`, level: 1 }).waitFor();
}

/** How another console connects to an embedded host of the console with this data folder. */
export function waysTo(dataFolder: string, name: string): { host: NewHost; identityFile: string } {
  const folder = join(dataFolder, 'embedded/console/.ssh');
  const servers = JSON.parse(readFileSync(join(folder, 'servers.json'), 'utf8')) as {
    name: string;
    port: number;
    hostKey: string;
  }[];
  const server = servers.find((each) => each.name === name);
  if (server === undefined)
    throw new Error(`${name} is not among ${servers.map((each) => each.name).join()}`);
  const key = Buffer.from(server.hostKey.split(' ')[1] ?? '', 'base64');
  const hostKeyFingerprint = `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;
  return {
    host: { address: '127.0.0.1', port: server.port, hostKeyFingerprint },
    identityFile: join(folder, 'id_ecdsa'),
  };
}
