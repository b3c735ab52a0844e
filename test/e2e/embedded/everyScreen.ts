import { describe, expect, test } from 'vitest';
import { examine, findingsInBothThemes } from '../console/look.ts';
import { allBackedUp } from './allBackedUp.ts';
import { freshConsoles } from './consoles.ts';
import { aHostIsKilled } from './killedHost.ts';
import { breakIt, openBreakPanel, openTab, startEmbedded } from './steps.ts';
import { twoAdminsEditPriorities } from './twoAdmins.ts';

/**
 * What an admin without any host does with Minime on the embedded cluster, starting at the first screen. Each
 * step builds on the one before.
 */
export function everyScreen(): void {
  describe('every screen of the embedded cluster', { concurrent: false }, () => {
    const consoles = freshConsoles();

    test('a cluster with KVM and ESXi hosts starts from the first screen', async () => {
      const { page } = consoles;
      await page.getByText('Add your first host').waitFor();
      await startEmbedded(page);
      await page.getByText(/embedded-3: 3 VMs would restart/).waitFor();
      expect(await findingsInBothThemes(page, 'embedded-overview')).toEqual([]);
    });

    test('the tour leads from screen to screen and can be closed', async () => {
      const { page } = consoles;
      await page.getByRole('button', { name: 'Take the tour' }).click();
      const tour = page.getByRole('complementary', { name: 'Tour' });
      await tour.getByRole('heading', { name: 'What is wrong right now' }).waitFor();
      expect(await examine(page, 'tour')).toEqual([]);
      for (const _ of [2, 3]) await tour.getByRole('button', { name: 'Next' }).click();
      await page.getByRole('heading', { name: 'Priorities of embedded' }).waitFor();
      await tour.getByRole('button', { name: 'Skip the tour' }).click();
      await tour.waitFor({ state: 'detached' });
    });

    twoAdminsEditPriorities(consoles);

    test('rules, thresholds, failover, fire drill, notifications and a virtual IP are on the screen', async () => {
      const { page } = consoles;
      const findings: string[] = [];
      const look = async (name: string) => void findings.push(...(await examine(page, name)));
      for (const tab of ['Rules', 'Thresholds', 'Failover']) {
        await page.getByRole('tab', { name: tab }).click();
        await look(`priorities-${tab.toLowerCase()}`);
      }
      await openTab(page, 'Notifications');
      await page.getByText('Not configured').waitFor();
      await look('notifications');
      await openTab(page, 'Fire drill');
      await page.getByLabel('Host', { exact: true }).selectOption('embedded-3');
      await page.getByRole('button', { name: 'Dry run' }).click();
      await page.getByRole('heading', { name: 'If embedded-3 failed now' }).waitFor();
      await look('drill');
      await page.getByRole('button', { name: 'Real drill…' }).click();
      await look('drill-confirm');
      await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click();
      await openTab(page, 'Overview');
      await page.getByRole('button', { name: 'Add virtual IP' }).click();
      const dialog = page.getByRole('dialog', { name: 'Add virtual IP' });
      await dialog.getByLabel('Name').fill('storage');
      await dialog.getByLabel('Address').fill('192.0.2.10/24');
      await look('virtual-ip-add');
      await dialog.getByRole('button', { name: 'Add virtual IP' }).click();
      await dialog.waitFor({ state: 'detached' });
      await page
        .getByText(/192\.0\.2\.10/)
        .first()
        .waitFor();
      expect(findings).toEqual([]);
    });

    test('all VMs are backed up, and one with a deleted disk is restored', async () => {
      const { page } = consoles;
      await openTab(page, 'Backups');
      await page.getByRole('button', { name: 'Set up backups' }).click();
      expect(await examine(page, 'backups-set-up')).toEqual([]);
      await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
      // A host that misses the request to begin looks for itself within a minute.
      await allBackedUp(page);
      expect(await findingsInBothThemes(page, 'backups')).toEqual([]);
      await openTab(page, 'Overview');
      await openBreakPanel(page);
      await page.getByLabel('VM to break').selectOption({ label: 'ci-runner, 8 GiB, on embedded-1' });
      await breakIt(page, 'Delete its disk');
      await openTab(page, 'Backups');
      await page.getByRole('link', { name: 'ci-runner', exact: true }).click();
      await page.getByRole('button', { name: /^Restore/ }).click();
      expect(await findingsInBothThemes(page, 'restore')).toEqual([]);
      // A new VM is selected, since a rollback discards what the VM has written since.
      await page.getByRole('radio', { name: 'Roll back ci-runner' }).check();
      await page.getByRole('dialog').getByRole('button', { name: 'Roll back ci-runner' }).click();
      await page.getByText('ci-runner is restored on embedded-1 and runs.').waitFor();
      expect(await findingsInBothThemes(page, 'restore-points')).toEqual([]);
    });

    aHostIsKilled(consoles);

    test('verification checks links, quorum, fencing and what can be read back from the quorum disks', async () => {
      const { page } = consoles;
      await openTab(page, 'Overview');
      await page.getByRole('button', { name: 'Verify' }).click();
      await page.getByRole('heading', { name: 'Verify embedded' }).waitFor();
      await page.getByRole('status').getByText('Done', { exact: true }).first().waitFor();
      await page.getByRole('button', { name: /^Checks passed/ }).click();
      await page.getByText('The fence device fence-sbd answers').waitFor();
      expect(await examine(page, 'verify')).toEqual([]);
    });

    test('the cluster is removed, and the first screen returns', async () => {
      const { page } = consoles;
      await openTab(page, 'Overview');
      await page.getByRole('button', { name: 'Remove the embedded cluster' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Remove the embedded cluster' }).click();
      await page.getByText('Add your first host').waitFor();
    });
  });
}
