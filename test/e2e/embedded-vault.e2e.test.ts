import { readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { findingsInBothThemes } from './console/look.ts';
import { freshConsoles } from './embedded/consoles.ts';
import { breakIt, openTab, startEmbedded } from './embedded/steps.ts';

describe('the vault of the embedded cluster', { concurrent: false }, () => {
  const consoles = freshConsoles();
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
    const [key] = /^AGE.*/m.exec(await readFile(await file.path(), 'utf8'));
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
});
