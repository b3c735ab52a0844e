import { expect, test } from 'vitest';
import { examine } from '../console/look.ts';
import type { Consoles } from './consoles.ts';
import { applyPriorities, breakIt, openRecord, openTab } from './steps.ts';

/** Steps from the death of a host to its return, with all VMs running at the end. */
export function aHostIsKilled(consoles: Consoles): void {
  test('a third click kills a host; one place shows what happens to its VMs, and those without room are started by hand', async () => {
    const { page } = consoles;
    // From now on only one of its three VMs fits elsewhere.
    await openTab(page, 'Priorities');
    await page.getByRole('tab', { name: 'Thresholds' }).click();
    const keepFree = page.getByRole('spinbutton', { name: 'Memory to keep free on all hosts, in GiB' });
    await keepFree.fill('12');
    await keepFree.press('Enter');
    await applyPriorities(page);
    await page.getByText(/Applied as revision/).waitFor();
    await openTab(page, 'Overview');
    await breakIt(page, 'Kill embedded-3');
    await page.getByText(/^Fencing embedded-3: \d+ s of about \d+ s/).waitFor();
    expect(await page.getByRole('button', { name: /^Confirm that embedded-3 is off/ }).count()).toBe(0);
    const card = page.getByRole('region', { name: /^embedded-3 failed/ });
    await card.getByText('2 VMs are down', { exact: true }).waitFor();
    expect(await examine(page, 'overview-failover')).toEqual([]);
    for (const [vm, host] of [
      ['erp', 'embedded-2'],
      ['monitoring', 'embedded-1'],
    ] as const) {
      await card.getByRole('button', { name: `Start on: ${vm}` }).click();
      const dialog = page.getByRole('dialog', { name: `Start ${vm}` });
      await dialog.getByRole('radio', { name: host }).check();
      await dialog.getByRole('button', { name: 'Start', exact: true }).click();
      await dialog.waitFor({ state: 'detached' });
      await card.getByRole('button', { name: `Start on: ${vm}` }).waitFor({ state: 'detached' });
    }
    await card.getByText('3 of 3 VMs running again').waitFor();
    await openTab(page, 'Virtual machines');
    await page.getByRole('button', { name: 'Away from home (3)' }).click();
    await page
      .getByText(/^moved from embedded-3/)
      .first()
      .waitFor();
    await openRecord(page, 'embedded-3');
    // Reloads during the failover, or just after it on a busy machine. The page must show it again.
    await page.reload();
    await page
      .getByText(/^(In progress|Completed)/)
      .first()
      .waitFor();
    await page.getByText('3 of 3', { exact: true }).waitFor();
    await page.getByText('Completed', { exact: true }).first().waitFor();
  });

  test('the run record shows where each VM went, when and why', async () => {
    const { page } = consoles;
    await page.getByRole('button', { name: 'Expand all' }).click();
    expect(await examine(page, 'record')).toEqual([]);
  });

  test('the history lists the failover and what the admins did', async () => {
    const { page } = consoles;
    await openTab(page, 'History');
    // The bar at the bottom shows the same link.
    await page.getByRole('main').getByRole('link', { name: 'Failover of embedded-3' }).waitFor();
    expect(await examine(page, 'history')).toEqual([]);
  });

  test('the host is booted and its VMs return home', async () => {
    const { page } = consoles;
    await breakIt(page, 'Boot embedded-3');
    await openTab(page, 'Overview');
    await page.getByText('3 of 3 online').waitFor();
    await page.getByText('3 of 3 at home').waitFor();
    await openTab(page, 'Hosts');
    await page.getByRole('link', { name: 'embedded-3', exact: true }).click();
    await page.getByRole('button', { name: 'Move 3 VMs home' }).click();
    await page.getByRole('button', { name: 'Move 3 VMs home' }).waitFor({ state: 'detached' });
  });
}
