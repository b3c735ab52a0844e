import { type Page } from 'playwright-core';
import { CLUSTER, type Shot } from './shot.ts';

const click = (page: Page, name: string): Promise<void> => page.getByRole('button', { name }).click();
const acts: Record<string, (page: Page) => Promise<unknown>> = {
  panel: (page) => page.getByText('7E4A-519D').scrollIntoViewIfNeeded(),
  new: (page) => click(page, 'Set up a vault'),
  usb: async (page) => {
    await click(page, 'Set up a vault');
    await page.getByLabel('Where', { exact: true }).selectOption('usb');
  },
  sheet: async (page) => {
    await click(page, 'Set up a vault');
    for (const label of ['Bucket', 'Access key ID', 'Secret key'])
      await page.getByLabel(label).fill('minime');
    await click(page, 'Check the store');
    await page.getByText('is locked.').waitFor();
  },
  open: (page) => click(page, 'Open a vault'),
  watch: (page) => click(page, 'Watch: the vault'),
};

const ofOverview: Shot[] = Object.entries(acts).map(([name, act]) => ({
  name: `backups-vault-${name}`,
  scenario: 'withVaults',
  hash: `#/clusters/${CLUSTER}/backups`,
  act,
}));

const actsOnPoints: typeof acts = {
  'verify-all': (page) => click(page, 'Verify all'),
  'past-damage': async (page) => {
    await page
      .getByRole('button', { name: /^Restore / })
      .first()
      .click();
    await page.getByLabel('Go on past damage').check();
  },
};

export const vaultShots: Shot[] = [
  ...ofOverview,
  { name: 'backups-vault-marked', scenario: 'afterIntrusion', hash: `#/clusters/${CLUSTER}/backups` },
  ...Object.entries(actsOnPoints).map(
    ([name, act]): Shot => ({
      name: `backups-vault-${name}`,
      scenario: 'withVaults',
      hash: `#/clusters/${CLUSTER}/backups/off-site/uuid-erp-db`,
      act,
    }),
  ),
];
