import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { allBackedUp } from '../embedded/allBackedUp.ts';
import { breakIt, openRecord, openTab, startEmbedded } from '../embedded/steps.ts';

/**
 * Starts the embedded cluster, backs up KVM and VMware, sees the VMs of a killed host restart on the others, and removes
 * it. This shows that pages, core and embedded hosts work together. The browser tests cover the pages themselves.
 */
export async function firstMinute(page: Page): Promise<void> {
  // The screen of a test machine may be so small that the navigation is folded away.
  await page.setViewportSize({ width: 1280, height: 820 });
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(error.message));
  await startEmbedded(page);
  await openTab(page, 'Backups');
  await page.getByRole('button', { name: 'Set up backups' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
  await allBackedUp(page);
  await openTab(page, 'Overview');
  await breakIt(page, 'Kill embedded-3');
  await openRecord(page, 'embedded-3');
  await page.getByText('3 of 3', { exact: true }).waitFor();
  await openTab(page, 'Overview');
  await page.getByRole('button', { name: 'Remove the embedded cluster' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove the embedded cluster' }).click();
  await page.getByText('Add your first host').waitFor();
  expect(errors).toEqual([]);
}
