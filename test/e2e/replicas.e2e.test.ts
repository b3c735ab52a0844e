import { describe, expect, test } from 'vitest';
import { axeFindings } from '../support/pageFindings.ts';
import { freshConsoles } from './embedded/consoles.ts';
import { breakIt, findVm, openRecord, openTab, startEmbedded } from './embedded/steps.ts';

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
    await see(/^On embedded-\d, up to .* behind/);
    await see(/^Restarts on embedded-\d/);
  });

  test('records what a failover has lost', async () => {
    const { page } = consoles;
    await openTab(page, 'Overview');
    await breakIt(page, 'Kill embedded-3');
    await see(/3 VMs lost up to .* of writes/);
    await openRecord(page, 'embedded-3');
    await page.getByText('3 of 3', { exact: true }).waitFor();
    await see(/from its replica: lost up to/);
  });

  test('replicates VMs of ESXi, to the other host and to KVM', async () => {
    const { page } = consoles;
    // Only this one is sure to have room.
    await openTab(page, 'Overview');
    await breakIt(page, 'Boot embedded-3');
    await page.getByText('3 of 3 at home').waitFor();
    await openTab(page, 'Hosts');
    await click('Protect…');
    await click('Protect 2 hosts');
    await page.getByText('Failover is on for 2 of 2 VMware hosts').waitFor();
    for (const [vm, peer] of [
      ['crm', ''],
      ['intranet', 'embedded-3'],
      ['accounting', 'esxi-2'],
    ]) {
      await findVm(page, vm);
      await click(`Actions for ${vm}`);
      await page.getByRole('menuitem', { name: 'Replica…' }).click();
      await page.getByLabel('Host for the replica').selectOption(peer);
      await see('It starts only once you confirm');
      await click('Replicate');
    }
    await click('Actions for accounting');
    await page.getByRole('menuitem', { name: 'Shut down' }).click();
    await page.getByRole('row', { name: /accounting shut off/ }).waitFor();
    await findVm(page, 'esxi-1');
    await page
      .getByText(/^would lose/)
      .nth(2)
      .waitFor();
    await see('embedded-3 (KVM)');
  });

  test('shows the loss before they start, also for one that was off', async () => {
    const { page } = consoles;
    await openTab(page, 'Overview');
    await breakIt(page, 'Kill esxi-1');
    await click('Confirm that esxi-1 is off…');
    await see(/lose at most this much: crm/);
    await page.getByRole('dialog').getByRole('textbox').fill('esxi-1');
    await click('esxi-1 is off: start its VMs elsewhere');
    await see('2 of 2 VMs running again');
    await findVm(page, 'accounting');
    await page.getByRole('link', { name: 'accounting', exact: true }).click();
    await click('Start accounting from its replica…');
    await see(/It loses up to/);
    await page.getByRole('radio', { name: /replica on esxi-2/i, checked: true }).waitFor();
    await click('Accept the loss and start');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await findVm(page, 'accounting');
    await see(/^accounting\s*running.*ESXi\s*esxi-2/);
  });
});

describe('the backups of an embedded cluster without shared storage', { concurrent: false }, () => {
  const consoles = freshConsoles();

  test('go to a machine outside the cluster, and raise no warning', async () => {
    const { page } = consoles;
    await startEmbedded(page, { speed: 'Five times as fast', replicas: true, esxi: false });
    await openTab(page, 'Backups');
    await page.getByRole('button', { name: 'Set up backups' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
    await page.getByText('12 of 12 VMs up to date').waitFor();
    await page.getByText('nas.invalid').first().waitFor();
    await openTab(page, 'Overview');
    await page.getByRole('button', { name: '3 acknowledged problems' }).waitFor();
    await page.getByRole('main').getByText('No new problems', { exact: true }).waitFor();
    expect(await page.getByRole('main').innerText()).not.toMatch(/\/shared|poison|of 100 MiB/i);
  });
});
