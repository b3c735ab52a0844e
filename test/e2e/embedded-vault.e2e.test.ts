import { cp, readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { acceptProposal, deployNow, untilDeployed } from './console/deployment.ts';
import { findingsInBothThemes } from './console/look.ts';
import { freshConsoles } from './embedded/consoles.ts';
import { breakIt, openTab, startEmbedded } from './embedded/steps.ts';

describe('the vault of the embedded cluster', { concurrent: false }, () => {
  const consoles = freshConsoles();
  let key;
  const inDialog = (name: string) => consoles.page.getByRole('dialog').getByRole('button', { name }).click();

  test('is set up in one dialog, once its key is typed back', async () => {
    const { page } = consoles;
    await startEmbedded(page, { speed: 'Five times as fast' });
    await openTab(page, 'Backups');
    await page.getByRole('button', { name: 'Set up backups' }).click();
    await inDialog('Set up backups');
    await page.getByText('17 of 17 VMs up to date').waitFor();
    await page.getByRole('button', { name: 'Set up a vault' }).click();
    await inDialog('Check the store');
    await page.getByText('The first copy uploads about').waitFor();
    const [file] = await Promise.all([page.waitForEvent('download'), inDialog('Save the sheet')]);
    [key] = /^AGE.*/m.exec(await readFile(await file.path(), 'utf8'));
    await page.getByLabel('Type the key').fill(key.slice(0, -1));
    await inDialog('Save, and lock');
    await page.getByText('This is not the key').waitFor();
    await page.getByLabel('Type the key').fill(key.toLowerCase());
    await inDialog('Save, and lock');
    await page
      .getByRole('link', { name: /locked until/ })
      .nth(16)
      .waitFor();
    expect(await findingsInBothThemes(page, 'vault')).toEqual([]);
  });

  test('has the files and the VM that an intruder has deleted', async () => {
    const { page } = consoles;
    await breakIt(page, 'More for embedded-1');
    await page.getByRole('menuitem', { name: 'An intruder deletes everything' }).click();
    await page.getByText('Copies in the vault are still there').waitFor();
    await page
      .getByRole('row', { name: /^ci-runner/ })
      .getByRole('link', { name: /locked until/ })
      .click();
    await page.getByRole('button', { name: /^Files of/ }).click();
    await page.getByRole('dialog').getByRole('row').nth(1).waitFor();
    await page.keyboard.press('Escape');
    await page
      .getByRole('button', { name: /^Restore/ })
      .first()
      .click();
    await page.getByRole('radio', { name: 'Roll back ci-runner' }).check();
    await inDialog('Roll back ci-runner');
    await page.getByText('ci-runner is restored on embedded-1 and runs.').waitFor();
    expect(await findingsInBothThemes(page, 'vault-points')).toEqual([]);
  });

  test('gives a new cluster the priorities of the lost one', async () => {
    await consoles.openOther();
    const { other: page } = consoles;
    const click = (name) => page.getByRole('button', { name }).last().click();
    await startEmbedded(page, { speed: 'Five times as fast', bare: true });
    await page.getByRole('main').getByRole('link', { name: 'Deploy a cluster' }).click();
    await page.getByText('embedded-1, embedded-2, embedded-3', { exact: true }).waitFor();
    await acceptProposal(page, async () => undefined);
    await deployNow(page);
    await untilDeployed(page, async () => undefined);
    await page.getByRole('link', { name: 'Open e2e' }).click();
    const bucketOf = (folder) => `${folder}/embedded/clusters/embedded/shared/.bucket`;
    await cp(bucketOf(consoles.dataFolder), bucketOf(consoles.otherDataFolder), {
      recursive: true,
      preserveTimestamps: true,
    });
    await openTab(page, 'Backups');
    await click('Open a vault');
    await page.getByLabel('Key on the recovery sheet').fill(key);
    await page.getByLabel('Since when may an intruder').fill('none');
    await click('Check the store');
    await click(/^Save/);
    await click('Restore all…');
    await page.getByLabel(/^crm, as of/).check();
    await click('Restore 1 VM');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await openTab(page, 'Priorities');
    await page.getByText('Services', { exact: true }).first().waitFor();
    expect(await page.getByRole('main').innerText()).toMatch(/Infrastructure.*dns.*Databases.*erp/s);
  });
});
