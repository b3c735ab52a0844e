import { totalmem } from 'node:os';
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { Lab } from '../../lab/lab.ts';
import { openTab } from '../embedded/steps.ts';

const mebibyte = 1024 ** 2;
const gibibyte = 1024 ** 3;

/**
 * Half of the memory that lab hosts report. If that much must stay free, no failover finds room for a VM of this
 * size, but an admin can start it.
 */
export const halfMemoryMiB = Math.floor(totalmem() / 2 / mebibyte);

/** Selects an entry in the menu of a VM in the list. */
export async function chooseFor(page: Page, vm: string, entry: string): Promise<void> {
  await page.getByRole('button', { name: `Actions for ${vm}`, exact: true }).click();
  await page.getByRole('menuitem', { name: entry, exact: true }).click();
}

/**
 * Types a letter into the open serial console, and waits until the guest answers with its capital. Returns the ID
 * that the guest has since its boot.
 */
export async function typeIntoConsole(page: Page): Promise<string> {
  await page.getByText('Connected', { exact: true }).waitFor();
  const text = () => page.locator('.xterm-rows').innerText();
  await expect.poll(text).toMatch(/boot=[0-9A-F]{16}/);
  await page.keyboard.type('q');
  await expect.poll(text).toMatch(/boot=[0-9A-F]{16}Q/);
  return /boot=([0-9A-F]{16})/.exec(await text())?.[1] ?? '';
}

/** Migrates the VM whose page is open. */
export async function migrateTo(page: Page, vm: string, host: string): Promise<void> {
  await page.getByRole('button', { name: 'Migrate…' }).click();
  const dialog = page.getByRole('dialog', { name: `Migrate ${vm}` });
  await dialog.getByRole('radio', { name: host, exact: true }).check();
  await dialog.getByRole('button', { name: 'Migrate', exact: true }).click();
  await page.getByText(`running on ${host}`).waitFor();
}

/** Makes failovers keep half of the memory free on all hosts. */
export async function keepHalfFree(page: Page): Promise<void> {
  await openTab(page, 'Priorities');
  await page.getByRole('tab', { name: 'Thresholds' }).click();
  const field = page.getByRole('spinbutton', { name: 'Memory to keep free on all hosts, in GiB' });
  await field.fill(String(Math.ceil(totalmem() / 2 / gibibyte)));
  await field.press('Enter');
  await page.getByRole('button', { name: 'Review and apply' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Apply', exact: true }).click();
  await page.getByText('Applied as revision 1').waitFor();
}

/** Waits until a host has recorded that these VMs are to run. If it dies before, no other host starts them. */
export async function untilRecorded(lab: Lab, host: string, vms: readonly string[]): Promise<void> {
  const record = () => lab.exec(host, ['cat', `${hostPaths.quorumDisks}/${host}/running.json`]);
  for (const vm of vms) await expect.poll(record).toContain(vm);
}
