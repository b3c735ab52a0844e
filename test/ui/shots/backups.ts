import type { Page } from 'playwright-core';
import { CLUSTER, press, type Shot } from './shot.ts';
import { vaultShots } from './vaults.ts';

const openFiles = (page: Page): Promise<void> =>
  page
    .getByRole('button', { name: /^Files of/ })
    .first()
    .click();

export const backupsShots: readonly Shot[] = [
  { name: 'backups', scenario: 'backedUp', hash: `#/clusters/${CLUSTER}/backups` },
  { name: 'report', scenario: 'reported', hash: `#/clusters/${CLUSTER}/report` },
  {
    name: 'backups-rates',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.evaluate('window.backUpForAWhile()');
      await page.getByRole('figure', { name: 'Rate of files' }).waitFor();
    },
  },
  {
    name: 'backups-repositories',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: (page) => page.getByText('ssh://').scrollIntoViewIfNeeded(),
  },
  {
    name: 'backups-limits',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: (page) => page.getByRole('button', { name: 'Limits of Backups' }).click(),
  },
  {
    name: 'backups-tracking',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Edit Databases' }).click();
      for (const more of await page.getByRole('dialog').getByRole('button', { name: /^More/ }).all())
        await more.click();
      await page.getByRole('checkbox', { name: /^Track the changes/ }).scrollIntoViewIfNeeded();
    },
  },
  {
    name: 'backups-per-host',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByRole('button', { name: 'at a time on each host' }).click();
      await page.getByRole('dialog').getByRole('checkbox').uncheck();
    },
  },
  { name: 'backups-fail', scenario: 'backupsFail', hash: `#/clusters/${CLUSTER}/backups` },
  ...vaultShots,
  { name: 'backups-none', scenario: 'healthy', hash: `#/clusters/${CLUSTER}/backups` },
  ...Object.entries({
    folder: (page: Page) => page.getByLabel('Folder').fill('/srv/backup'),
    disk: async (page: Page) => {
      await page.getByLabel('A disk or LUN').check();
      await page.getByLabel('wwn-0x60060160a1b02d00').check();
    },
    machine: (page: Page) => page.getByLabel('A machine over SSH').check(),
    wrong: async (page: Page) => {
      await page.getByRole('button', { name: /^Change the VMs/ }).click();
      const days = page.getByLabel('Keep, Days', { exact: true });
      await days.clear();
      await days.pressSequentially('1,5');
      await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
    },
  }).map(([name, act]) => ({
    name: `backups-first-${name}`,
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page: Page) => {
      await press(page, 'Set up backups');
      await act(page);
    },
  })),
  {
    name: 'backups-left-out',
    scenario: 'vmwareProtected',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await press(page, 'Edit Databases');
      await page.getByRole('radio', { name: 'All VMs' }).check();
      await page.getByLabel('crm: sdb').check();
    },
  },
  {
    name: 'backups-set-up',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Set up backups' }).click();
      await page.getByLabel('Folder').fill('/srv/backup');
      await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
    },
  },
  {
    name: 'backups-foreign',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Set up backups' }).click();
      await page.getByLabel('Folder').fill('/mnt/old');
      await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
    },
  },
  {
    name: 'backups-machine',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Add repository' }).click();
      await page.getByLabel('A machine over SSH').check();
      await page.getByLabel('Address').fill('backup@nas.example:2222');
      await page.getByLabel('Folder').fill('/volume1/minime');
      await page.getByRole('textbox', { name: 'Name' }).fill('NAS');
      await page.getByRole('dialog').getByRole('button', { name: 'Add repository' }).click();
    },
  },
  {
    name: 'backups-on-disk',
    scenario: 'backedUpToDisk',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: (page) => page.getByLabel('Backup repositories').scrollIntoViewIfNeeded(),
  },
  {
    name: 'backups-disk',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Add repository' }).click();
      await page.getByLabel('A disk or LUN').check();
      await page.getByLabel('wwn-0x60060160a1b02d00').check();
      await page.getByRole('textbox', { name: 'Name' }).fill('SAN 1');
      await page.getByRole('dialog').getByRole('button', { name: 'Add repository' }).click();
    },
  },
  {
    name: 'backups-disk-restore',
    scenario: 'backedUpToDisk',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: (page) =>
      page
        .getByRole('button', { name: /^Restore / })
        .first()
        .click(),
  },
  {
    name: 'backups-machine-again',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: (page) => page.getByRole('button', { name: 'Set up again: Offsite' }).click(),
  },
  {
    name: 'backups-machine-points',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Offsite/uuid-erp-db`,
  },
  {
    name: 'backups-gone',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByRole('link', { name: 'Restore old-shop' }).click();
      await page
        .getByRole('button', { name: /^Restore/ })
        .first()
        .click();
    },
  },
  {
    name: 'recovery-found',
    scenario: 'afterLoss',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: (page) => page.getByText('The repository also holds').scrollIntoViewIfNeeded(),
  },
  {
    name: 'recovery-settings',
    scenario: 'afterLoss',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: (page) => page.getByText('Restore settings…').click(),
  },
  {
    name: 'recovery-all',
    scenario: 'afterLoss',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: async (page) => {
      await page.getByText('Restore all…').click();
      await page.getByText('Checked 4 of 4').waitFor();
    },
  },
  {
    name: 'backups-job',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups`,
    act: (page) => page.getByRole('button', { name: 'Edit Databases' }).click(),
  },
  { name: 'backups-points', scenario: 'backedUp', hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db` },
  {
    name: 'backups-points-few',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-web-1`,
  },
  {
    name: 'backups-points-many',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-dc01`,
  },
  {
    name: 'backups-point-damaged',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await page.getByRole('slider').focus();
      await page.keyboard.press('Home');
      for (let steps = 0; steps < 5; steps += 1) await page.keyboard.press('ArrowRight');
    },
  },
  {
    name: 'backups-point-booted',
    picture: 'restore-points-light.png',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await page.getByRole('slider').focus();
      for (let steps = 0; steps < 5; steps += 1) await page.keyboard.press('ArrowLeft');
      await page.getByRole('img', { name: 'The screen of erp-db' }).waitFor();
    },
  },
  {
    name: 'backups-points-list',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: (page) => press(page, 'List'),
  },
  {
    name: 'backups-restore',
    picture: 'restore-light.png',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: (page) =>
      page
        .getByRole('button', { name: /^Restore/ })
        .first()
        .click(),
  },
  {
    name: 'backups-restore-device',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await page
        .getByRole('button', { name: /^Restore/ })
        .first()
        .click();
      await page.getByLabel('Roll back erp-db').check();
      await page.getByLabel('Storage for its disks').selectOption('devices');
      await page.getByLabel('Device for vda').fill('/dev/vg0/erp-new');
      await page.getByText('overwrites all of').waitFor();
      await page.getByLabel('Overwrite /dev/vg0/erp-new').scrollIntoViewIfNeeded();
    },
  },
  {
    name: 'backups-images',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await page
        .getByRole('button', { name: /^Restore/ })
        .first()
        .click();
      await page.getByLabel('Disk images only').check();
      await press(page, 'Write disk images');
    },
  },
  {
    name: 'backups-changes',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Show changes' }).click();
      await page.getByRole('button', { name: 'Zoom in' }).click();
    },
  },
  {
    name: 'backups-screen',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await press(page, 'List');
      await page
        .getByRole('button', { name: /^Screen of/ })
        .first()
        .click();
    },
  },
  {
    name: 'backups-files',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: (page) => openFiles(page),
  },
  {
    name: 'backups-files-folder',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await openFiles(page);
      await page.getByRole('button', { name: '/dev/vda2' }).click();
      await page.getByRole('button', { name: 'etc/' }).click();
      await page.getByRole('checkbox', { name: 'Select nginx' }).check();
      await page.getByRole('button', { name: 'Download' }).click();
      await page.getByText('Saved as').waitFor();
    },
  },
  {
    name: 'backups-files-lacking',
    scenario: 'backedUp',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: async (page) => {
      await openFiles(page);
      await page.getByRole('button', { name: '/dev/vda2' }).click();
      await page.getByRole('checkbox', { name: 'Select all' }).check();
      await page.getByRole('button', { name: 'Download' }).click();
      await page.getByText('Saved as').waitFor();
    },
  },
  {
    name: 'backups-files-missing',
    scenario: 'backedUp',
    fail: 'files',
    hash: `#/clusters/${CLUSTER}/backups/Backups/uuid-erp-db`,
    act: (page) => openFiles(page),
  },
];
