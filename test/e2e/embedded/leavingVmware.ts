import { describe, expect, test } from 'vitest';
import { axeFindings } from '../../support/pageFindings.ts';
import { carryTo, order, vmRow } from '../priorities/drag.ts';
import { freshConsoles } from './consoles.ts';
import { breakIt, findVm, openTab, startEmbedded } from './steps.ts';

/** A VM of an embedded ESXi host is backed up, moved to KVM, and taken back. Then hosts fail over. Each step builds on the one before. */
export function leavingVmware(): void {
  describe('the ESXi hosts of the embedded cluster', { concurrent: false }, () => {
    const consoles = freshConsoles();
    const rowOf = (table: string, name: string) =>
      consoles.page.getByRole('grid', { name: table }).getByRole('row').filter({ hasText: name });
    const listed = async (vm: string, text: RegExp) => {
      await findVm(consoles.page, vm);
      await rowOf('Virtual machines', vm).filter({ hasText: text }).waitFor();
    };
    const press = (name: string) => consoles.page.getByRole('button', { name, exact: true }).click();
    const confirm = (name: string) =>
      consoles.page.getByRole('dialog').getByRole('button', { name, exact: true }).click();

    test('their VMs are backed up by the job for all VMs', async () => {
      const { page } = consoles;
      await startEmbedded(page, { speed: 'Five times as fast' });
      await rowOf('Hosts of embedded', 'esxi-2').getByText('Online').waitFor();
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
      await listed('crm-restored', /shut off/);
    });

    test('one moves to KVM', async () => {
      const { page } = consoles;
      await findVm(page, 'intranet');
      await press('Actions for intranet');
      await page.getByRole('menuitem', { name: 'Move to KVM…' }).click();
      await confirm('Start copying');
      await press('Switch: intranet');
      await confirm('Switch');
      await rowOf('Moves to KVM', 'intranet').getByText('On KVM', { exact: true }).waitFor();
      expect(await axeFindings(page)).toEqual([]);
      await listed('intranet', /running.*KVM/);
      await expect.poll(() => rowOf('Virtual machines', 'intranet').count()).toBe(1);
      await openTab(page, 'Overview');
      await page.getByText('17 running', { exact: true }).waitFor();
    });

    test('it goes back, and runs only on ESXi', async () => {
      const { page } = consoles;
      await openTab(page, 'VMware');
      await press('Go back: intranet');
      await confirm('Go back');
      await listed('intranet', /running.*ESXi/);
      await openTab(page, 'Overview');
      await page.getByText('17 running', { exact: true }).waitFor();
    });

    test('a host without power is shown as silent until it is back', async () => {
      const { page } = consoles;
      await breakIt(page, 'Kill esxi-2');
      await rowOf('Hosts of embedded', 'esxi-2').getByText('Not answering').waitFor();
      await breakIt(page, 'Boot esxi-2');
      await rowOf('Hosts of embedded', 'esxi-2').getByText('Online').waitFor();
    });

    test('one click protects both hosts, and the what-if and the dry run know them', async () => {
      const { page } = consoles;
      await openTab(page, 'Hosts');
      await press('Protect…');
      await page.getByText('6 of 6 VMs can start on another VMware host').waitFor();
      expect(await axeFindings(page)).toEqual([]);
      await confirm('Protect 2 hosts');
      await page.getByText('Failover is on for 2 of 2 VMware hosts').waitFor();
      await openTab(page, 'Priorities');
      await page.getByRole('button', { name: /^esxi-1/ }).click();
      await page.getByText(/^3 VMs would start/).waitFor();
      await page.getByText(/VMware’s locks take about/).waitFor();
      await openTab(page, 'Fire drill');
      await page.getByRole('main').getByLabel('Host', { exact: true }).selectOption('esxi-1');
      await press('Dry run');
      await page.getByText('3 VMs would restart').waitFor();
    });

    test('one of their VMs is dragged into a tier, and the what-if follows', async () => {
      const { page } = consoles;
      await openTab(page, 'Priorities');
      await page.getByRole('button', { name: /^esxi-1/, pressed: true }).waitFor();
      await vmRow(page, 'intranet').scrollIntoViewIfNeeded();
      await carryTo(page, vmRow(page, 'intranet'), vmRow(page, 'wiki'), 'top');
      await page.getByText('With intranet in tier Services, before wiki:').waitFor();
      await page.mouse.up();
      await page.getByText('With your draft:').waitFor();
      expect((await order(page)).join()).toContain('intranet,wiki');
      await press('Review and apply');
      await page
        .getByRole('dialog')
        .getByText(/intranet/)
        .first()
        .waitFor();
      await confirm('Apply');
      await page.getByText(/Applied as revision 2/).waitFor();
      await openTab(page, 'Overview');
      await page
        .getByRole('region', { name: 'If a host failed now' })
        .getByText('esxi-1: 3 VMs would restart')
        .waitFor();
    });

    test('the VMs of a killed host run on the other one', async () => {
      const { page } = consoles;
      await openTab(page, 'Overview');
      await breakIt(page, 'Kill esxi-1');
      const card = page.getByRole('region', { name: /^esxi-1 failed/ });
      await card.getByText('3 of 3 VMs running again').waitFor();
      await card.getByText('Running on esxi-2: intranet, accounting and crm.').waitFor();
      expect(await axeFindings(page)).toEqual([]);
      await listed('accounting', /running.*ESXi\s*esxi-2/);
      expect(await rowOf('Virtual machines', 'accounting').count()).toBe(1);
    });

    test('a real drill cuts the power through the board', async () => {
      const { page } = consoles;
      await openTab(page, 'Hosts');
      await breakIt(page, 'Boot esxi-1');
      await rowOf('Hosts of embedded', 'esxi-1').getByText('Online').waitFor();
      await press('Actions for esxi-2');
      await page.getByRole('menuitem', { name: 'Management board…' }).click();
      await page.getByRole('dialog').getByLabel('Address').fill('esxi-2-board.invalid');
      await confirm('Test');
      await page.getByText('The board answers: the power is on.').waitFor();
      await confirm('Save');
      await page.getByText('With a board').waitFor();
      await openTab(page, 'Fire drill');
      await page.getByRole('main').getByLabel('Host', { exact: true }).selectOption('esxi-2');
      await press('Real drill…');
      await page.getByRole('dialog').getByRole('textbox').fill('esxi-2');
      await confirm('Fence esxi-2');
      await page.getByText('esxi-2 stays off until you switch it on').waitFor();
      await press('Checks passed (3)');
      await page.getByText('Every VM ended up as in the dry run').waitFor();
    });

    test("with no ESXi host left, a chosen VM starts on KVM at the admin's word", async () => {
      const { page } = consoles;
      await listed('crm', /running.*ESXi\s*esxi-1/);
      await press('Actions for crm');
      await page.getByRole('menuitem', { name: 'Failover to KVM…' }).click();
      await page.getByText(/it would lose what it wrote in the last/).waitFor();
      await confirm('Save');
      // The drill has left esxi-2 off, so KVM is the place where the VM would start now.
      await listed('crm', /can start on embedded-\d \(KVM\), once you confirm/);
      await openTab(page, 'Overview');
      await breakIt(page, 'Kill esxi-1');
      const card = page.getByRole('region', { name: /^esxi-1 failed/ });
      await card.getByRole('button', { name: 'Confirm that esxi-1 is off…' }).click();
      await page.getByText(/since their last restore point: crm/).waitFor();
      await page.getByRole('dialog').getByRole('textbox').fill('esxi-1');
      await confirm('esxi-1 is off: start its VMs elsewhere');
      await card.getByText(/^Running on embedded-\d: crm\.$/).waitFor();
      await card.getByRole('button', { name: 'Leave off…' }).click();
      await page.getByRole('dialog').getByLabel('intranet').check();
      await confirm('Leave off');
      await card.getByText('1 VM is down', { exact: true }).waitFor();
    });
  });
}
