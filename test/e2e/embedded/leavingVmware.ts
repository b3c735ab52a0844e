import { describe, expect, test } from 'vitest';
import { axeFindings } from '../../support/pageFindings.ts';
import { freshConsoles } from './consoles.ts';
import { breakIt, openTab, startEmbedded } from './steps.ts';

/** A VM of an embedded ESXi host is backed up, moved to KVM, and taken back. Each step builds on the one before. */
export function leavingVmware(): void {
  describe('the ESXi hosts of the embedded cluster', { concurrent: false }, () => {
    const consoles = freshConsoles();
    const rowOf = (table: string, name: string) =>
      consoles.page.getByRole('grid', { name: table }).getByRole('row').filter({ hasText: name });
    const press = (name: string) => consoles.page.getByRole('button', { name, exact: true }).click();
    const confirm = (name: string) =>
      consoles.page.getByRole('dialog').getByRole('button', { name, exact: true }).click();

    test('their VMs are backed up by the job for all VMs', async () => {
      const { page } = consoles;
      await startEmbedded(page, { speed: 'Five times as fast' });
      await rowOf('ESXi hosts', 'esxi-2').getByText('Online').waitFor();
      await openTab(page, 'Backups');
      await press('Set up backups');
      await confirm('Set up backups');
      await page.getByText('17 of 17 VMs up to date').waitFor();
      await page.getByRole('link', { name: 'crm', exact: true }).click();
      await page.getByText('Read over NFC').waitFor();
    });

    test('one is restored to ESXi as a new VM', async () => {
      const { page } = consoles;
      await page.getByRole('button', { name: /^Restore/ }).click();
      await page.getByText(/Its network cards are disconnected/).waitFor();
      await confirm('Create the VM');
      await openTab(page, 'VMware');
      await rowOf('VMs on ESXi', 'crm-restored').getByText('Off', { exact: true }).waitFor();
    });

    test('one moves to KVM', async () => {
      const { page } = consoles;
      await press('Actions for intranet');
      await page.getByRole('menuitem', { name: 'Move to KVM…' }).click();
      await confirm('Start copying');
      await press('Switch: intranet');
      await confirm('Switch');
      await rowOf('Moves to KVM', 'intranet').getByText('On KVM', { exact: true }).waitFor();
      await rowOf('VMs on ESXi', 'intranet').waitFor({ state: 'detached' });
      expect(await axeFindings(page)).toEqual([]);
      await openTab(page, 'Overview');
      await page.getByText('13 running', { exact: true }).waitFor();
    });

    test('it goes back, and runs only on ESXi', async () => {
      const { page } = consoles;
      await openTab(page, 'VMware');
      await press('Go back: intranet');
      await confirm('Go back');
      await rowOf('VMs on ESXi', 'intranet').getByText('Running').waitFor();
      await openTab(page, 'Overview');
      await page.getByText('12 running', { exact: true }).waitFor();
    });

    test('a host without power is shown as silent until it is back', async () => {
      const { page } = consoles;
      await breakIt(page, 'Kill esxi-2');
      await rowOf('ESXi hosts', 'esxi-2').getByText('Not answering').waitFor();
      await breakIt(page, 'Boot esxi-2');
      await rowOf('ESXi hosts', 'esxi-2').getByText('Online').waitFor();
    });
  });
}
