import { CLUSTER, press, type Shot } from './shot.ts';

export const vmsShots: readonly Shot[] = [
  {
    name: 'vms-new',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: (page) => press(page, 'New VM…'),
  },
  { name: 'vms-list', scenario: 'backedUp', hash: `#/clusters/${CLUSTER}/vms`, picture: 'vm-list-light.png' },
  { name: 'vms-storage-full', scenario: 'storageFull', hash: `#/clusters/${CLUSTER}/vms` },
  {
    name: 'vm-snapshots',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/vms/uuid-files`,
    act: (page) => page.getByText('marks it as tainted').scrollIntoViewIfNeeded(),
  },
  { name: 'guest-hung', scenario: 'deadGuests', hash: `#/clusters/${CLUSTER}/vms/uuid-erp-db` },
  { name: 'guest-not-watched', scenario: 'deadGuests', hash: `#/clusters/${CLUSTER}/vms/uuid-mail` },
  { name: 'guest-problems', scenario: 'deadGuests', hash: `#/clusters/${CLUSTER}/overview` },
  {
    name: 'guest-cut-off',
    scenario: 'deadGuests',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => press(page, 'Migrate 2 VMs…'),
  },
  { name: 'vm-last-vote', scenario: 'restarted', hash: `#/clusters/${CLUSTER}/vms/uuid-mail` },
  { name: 'vm-page', scenario: 'recovered', hash: `#/clusters/${CLUSTER}/vms/uuid-files` },
  {
    name: 'vms',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) =>
      page
        .getByRole('row', { name: /gpu-render/ })
        .getByRole('button', { name: 'Details' })
        .click(),
  },
  {
    name: 'vms-menu',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Actions for web-1' }).press('Enter');
      await page.getByRole('menuitem', { name: 'Reboot' }).hover();
    },
  },
  {
    name: 'vms-chosen',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      await page.getByLabel('Select all VMs').press('Space');
      await page.getByRole('button', { name: /selected VM/ }).click();
    },
  },
  {
    name: 'vms-force-off',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      for (const name of ['web-1', 'web-2']) await page.getByLabel(`Select ${name}`).check();
      await page.getByRole('button', { name: /selected VM/ }).click();
      await page.getByRole('menuitem', { name: 'Force off' }).click();
    },
  },
  {
    name: 'vms-migrate',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Actions for web-1' }).click();
      await page.getByRole('menuitem', { name: 'Migrate' }).click();
      await page.getByRole('radio', { name: 'kvm1' }).check();
    },
  },
  {
    name: 'vms-start',
    scenario: 'failedOver',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      // The list renders only the rows in view, which need not be these.
      await press(page, 'Down (3)');
      for (const name of ['print', 'data-warehouse']) await page.getByLabel(`Select ${name}`).check();
      await page.getByRole('button', { name: /selected VM/ }).click();
      await page.getByRole('menuitem', { name: 'Start on' }).click();
      await page.getByRole('radio', { name: 'The best host for each' }).waitFor();
    },
  },
  {
    name: 'vms-migrating',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      for (const name of ['web-1', 'web-2']) await page.getByLabel(`Select ${name}`).check();
      await page.getByRole('button', { name: /selected VM/ }).click();
      await page.getByRole('menuitem', { name: 'Migrate' }).click();
      await page.getByRole('radio', { name: 'kvm1' }).check();
      await page.getByRole('button', { name: 'Migrate', exact: true }).click();
      await page.getByText('62 %').first().waitFor();
    },
  },
  {
    name: 'vms-ignored',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Actions for web-1' }).click();
      await page.getByRole('menuitem', { name: 'Shut down' }).click();
      await page.getByRole('button', { name: 'Force off web-1' }).waitFor();
    },
  },
  {
    name: 'vms-trial-failed',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: (page) => page.getByRole('row', { name: /mail/ }).getByRole('button', { name: 'Details' }).click(),
  },
  {
    name: 'vm-screen',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms/uuid-web-1/screen`,
    act: (page) => page.getByText('Connected through').waitFor(),
  },
  {
    name: 'vm-console',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/vms/uuid-web-1/console`,
    act: (page) => page.getByText('Connected').waitFor(),
  },
  { name: 'vm-off', scenario: 'healthy', hash: `#/clusters/${CLUSTER}/vms/uuid-build-agent/screen` },
  { name: 'vms-troubled', scenario: 'troubled', hash: `#/clusters/${CLUSTER}/vms` },
  { name: 'vms-large', scenario: 'large', hash: `#/clusters/${CLUSTER}/vms` },
  { name: 'vms-failed-over', scenario: 'failedOver', hash: `#/clusters/${CLUSTER}/vms` },
  { name: 'vms-recovered', scenario: 'recovered', hash: `#/clusters/${CLUSTER}/vms` },
];
