import { describe, expect, test } from 'vitest';
import { axeFindings } from '../support/pageFindings.ts';
import { freshConsoles } from './embedded/consoles.ts';
import { breakIt, openRecord, openTab, startEmbedded } from './embedded/steps.ts';

describe('an embedded cluster without shared storage', { concurrent: false }, () => {
  const consoles = freshConsoles();
  const click = (name) => consoles.page.getByRole('button', { name, exact: true }).click();
  const see = async (text) => {
    await consoles.page.getByText(text).first().waitFor();
    expect(await axeFindings(consoles.page)).toEqual([]);
  };

  test('says what each VM would lose', async () => {
    await startEmbedded(consoles.page, { speed: 'Five times as fast', replicas: true });
    await see(/embedded-3: 3 VMs would restart/);
    await openTab(consoles.page, 'Virtual machines');
    await see(/would lose \d+ s/);
  });

  test('deletes a replica, and offers a new one', async () => {
    const { page } = consoles;
    await page.getByRole('link', { name: 'erp', exact: true }).click();
    await click('Delete replica…');
    await click('Delete replica');
    await page.getByText('Its disks are only on its host.').waitFor();
    await openTab(page, 'Virtual machines');
    await click('Replicate…');
    await page.getByLabel('Interval in seconds').fill('1');
    await see('Enter a whole number from 10');
    await page.getByLabel('Interval in seconds').fill('20');
    await click('Replicate');
    await page.getByRole('link', { name: 'erp', exact: true }).click();
    await see(/It starts from its replica/);
  });

  test('records what a failover has lost', async () => {
    const { page } = consoles;
    await openTab(page, 'Overview');
    await breakIt(page, 'Kill embedded-3');
    await openRecord(page, 'embedded-3');
    await page.getByText('3 of 3', { exact: true }).waitFor();
    await see(/from its replica: lost up to/);
  });
});
