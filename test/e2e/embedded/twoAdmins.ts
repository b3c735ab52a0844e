import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { axeFindings } from '../../support/pageFindings.ts';
import { addHost } from '../console/hosts.ts';
import { examine } from '../console/look.ts';
import { carryTo, order, vmRow } from '../priorities/drag.ts';
import type { Consoles } from './consoles.ts';
import { applyPriorities, openTab, waysTo } from './steps.ts';

const moveDown = async (on: Page, vm: string): Promise<void> => {
  await vmRow(on, vm).focus();
  await on.keyboard.press('Alt+ArrowDown');
  await on.getByText('1 change not applied').waitFor();
};

/** Steps in which an admin edits the priorities, at last against another admin with a console of their own. */
export function twoAdminsEditPriorities(consoles: Consoles): void {
  test('dragging a VM before another updates the failure forecast', async () => {
    const { page } = consoles;
    await page.getByRole('button', { name: /^embedded-3/ }).click();
    await page.getByRole('button', { name: /^embedded-1/, pressed: true }).click();
    await page.getByText('3 VMs would start').waitFor();
    expect((await order(page)).slice(0, 5)).toEqual([
      'Infrastructure',
      'dns',
      'directory',
      'Databases',
      'db',
    ]);
    await carryTo(page, vmRow(page, 'erp'), vmRow(page, 'dns'), 'top');
    await page.getByText('With erp in tier Infrastructure, before dns:').waitFor();
    await page.mouse.up();
    await page.getByText('With your draft:').waitFor();
    expect((await order(page)).slice(0, 5)).toEqual([
      'Infrastructure',
      'erp',
      'dns',
      'directory',
      'Databases',
    ]);
    expect(await examine(page, 'priorities')).toEqual([]);
  });

  test('the keyboard moves a VM, and all changes are reviewed and applied', async () => {
    const { page } = consoles;
    await vmRow(page, 'wiki').focus();
    for (let step = 0; step < 4; step++) await page.keyboard.press('Alt+ArrowUp');
    const now = await order(page);
    expect(now.slice(now.indexOf('Services'))[1]).toBe('wiki');
    await page.getByRole('button', { name: 'Review and apply' }).click();
    await page.getByRole('dialog').getByText(/wiki/).first().waitFor();
    expect(await examine(page, 'priorities-review')).toEqual([]);
    await page.getByRole('dialog').getByRole('button', { name: 'Apply' }).click();
    await page.getByText(/Applied as revision 2/).waitFor();
  });

  test('a second console adds a host after its fingerprint was confirmed', async () => {
    await consoles.openOther();
    const { dataFolder, other } = consoles;
    const { host, identityFile } = waysTo(dataFolder, 'embedded-1');
    await addHost(other, host, { user: 'root', identityFile });
    await other.getByRole('link', { name: 'Open embedded' }).click();
    // This console did not deploy the cluster, so it must confirm the hosts.
    await other.getByRole('button', { name: 'Review hosts…' }).click();
    const dialog = other.getByRole('dialog', { name: 'Are these the hosts of embedded?' });
    await dialog.getByRole('button', { name: 'Confirm 1 host' }).click();
    await dialog.waitFor({ state: 'detached' });
    await openTab(other, 'Priorities');
    await other.getByText(/Revision 2/).waitFor();
  });

  test('if two consoles edit at once, the second is notified, sees both versions and reapplies its changes', async () => {
    const { other, page } = consoles;
    await moveDown(other, 'web-1');
    await moveDown(page, 'mail');
    await applyPriorities(other);
    await other.getByText(/Applied as revision 3/).waitFor();
    await page
      .getByText(/applied revision 3 while you were editing revision 2/)
      .first()
      .waitFor();
    await page.getByRole('button', { name: 'Compare and decide' }).click();
    const conflict = page.getByRole('dialog');
    await conflict
      .getByRole('region', { name: /^What (?!you).* changed$/ })
      .getByText(/web-1|files/)
      .first()
      .waitFor();
    await conflict.getByRole('region', { name: 'What you changed' }).getByText(/mail/).first().waitFor();
    expect(await examine(page, 'priorities-conflict')).toEqual([]);
    await conflict.getByRole('button', { name: 'Reapply my changes' }).click();
    await applyPriorities(page);
    await page.getByText(/Applied as revision 4/).waitFor();
    await other.getByText(/Revision 4/).waitFor();
  });

  test('a host that does not answer is reported as unreachable, with a remedy', async () => {
    const { other } = consoles;
    await other.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'New hosts' }).click();
    await other.getByRole('button', { name: 'Add host' }).first().click();
    const dialog = other.getByRole('dialog', { name: 'Add host' });
    await dialog.getByLabel('Address').fill('127.0.0.1');
    await dialog.getByLabel('Port').fill('1');
    await dialog.getByRole('button', { name: 'Add host' }).click();
    await other
      .getByText(/cannot be reached/)
      .first()
      .waitFor();
    expect(await axeFindings(other)).toEqual([]);
  });
}
