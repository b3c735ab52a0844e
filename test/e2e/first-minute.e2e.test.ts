import { describe, expect, test } from 'vitest';
import { axeFindings } from '../support/pageFindings.ts';
import { freshConsoles } from './embedded/consoles.ts';
import { breakIt, openRecord, openTab, startEmbedded } from './embedded/steps.ts';

/** The shortest way through the built product: page, web shell, console core, SSH and the host program. */
describe('the first minute', { concurrent: false }, () => {
  const consoles = freshConsoles();

  test('a cluster with a dozen VMs starts from the first screen', async () => {
    const { page } = consoles;
    await page.getByText('Add your first host').waitFor();
    await startEmbedded(page, { speed: 'Five times as fast' });
    await page.getByText(/embedded-3: 3 VMs would restart/).waitFor();
    expect(await axeFindings(page)).toEqual([]);
  });

  test('all VMs are backed up', async () => {
    const { page } = consoles;
    await openTab(page, 'Backups');
    await page.getByRole('button', { name: 'Set up backups' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
    await page.getByText('17 of 17 VMs up to date').waitFor();
  });

  test('the VMs of a killed host restart on the others', async () => {
    const { page } = consoles;
    await openTab(page, 'Overview');
    await breakIt(page, 'Kill embedded-3');
    await openRecord(page, 'embedded-3');
    await page.getByText('3 of 3', { exact: true }).waitFor();
    await page.getByText('Completed', { exact: true }).first().waitFor();
  });

  test('the host returns, and every VM still runs once', async () => {
    const { page } = consoles;
    await breakIt(page, 'Boot embedded-3');
    await openTab(page, 'Overview');
    await page.getByText('3 of 3 online').waitFor();
    await page.getByText('3 of 3 at home').waitFor();
    await page.getByText('17 running', { exact: true }).waitFor();
  });

  test('the cluster is removed, and the first screen returns', async () => {
    const { page } = consoles;
    await page.getByRole('button', { name: 'Remove the embedded cluster' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove the embedded cluster' }).click();
    await page.getByText('Add your first host').waitFor();
  });
});
