import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { launchShell, type Shell, testedOn } from './electron/shell.ts';
import { allBackedUp } from './embedded/allBackedUp.ts';
import { breakIt, openRecord, openTab, startEmbedded } from './embedded/steps.ts';

/**
 * Checks that pages, core and embedded hosts work together in the shell. The browser tests cover the pages
 * themselves.
 */
describe(`the embedded cluster in the Electron shell (${testedOn})`, () => {
  let shell: Shell;
  beforeAll(async () => {
    execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
    shell = await launchShell();
  });
  afterAll(() => shell?.close());

  test('starts, backs up KVM and VMware, restarts the VMs of a killed host on the others, and is removed', async () => {
    const { page } = shell;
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
    expect(shell.output()).not.toContain('BoringSSL lacks');
  });
});
