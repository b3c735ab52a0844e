import type { Page } from 'playwright-core';
import { CLUSTER, type Shot } from './shot.ts';

/** Changes the priorities with the keyboard. */
async function editPriorities(page: Page): Promise<void> {
  await page.getByRole('row', { name: /web-1/ }).focus();
  for (const key of ['Alt+ArrowUp', 'Alt+ArrowUp', 'Alt+ArrowUp']) await page.keyboard.press(key);
  await page.getByRole('row', { name: /monitoring/ }).focus();
  await page.keyboard.press('Alt+ArrowUp');
}

export const prioritiesShots: readonly Shot[] = [
  ...['prioritized', 'hundreds', 'thousands', 'healthy', 'hostDown'].map((scenario) => ({
    name: `priorities-${scenario}`,
    scenario,
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page: Page) => page.getByText(/would start|^No VM would restart/).waitFor(),
  })),
  {
    name: 'priorities-dragging',
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page) => {
      await page.getByText(/would start/).waitFor();
      await page.getByRole('row', { name: /web-1/ }).focus();
      for (const key of ['Space', 'ArrowUp', 'ArrowUp', 'ArrowUp', 'ArrowUp']) await page.keyboard.press(key);
      await page.waitForTimeout(300);
    },
  },
  {
    name: 'priorities-review',
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page) => {
      await editPriorities(page);
      await page.getByRole('button', { name: 'Review and apply' }).click();
    },
  },
  {
    name: 'priorities-conflict',
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page) => {
      await editPriorities(page);
      await page.evaluate('window.otherAdmin()');
      await page.getByRole('button', { name: 'Compare and decide' }).click();
    },
  },
  ...['Rules', 'Thresholds', 'Failover'].map((tab) => ({
    name: `priorities-${tab.toLowerCase()}`,
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page: Page) => page.getByRole('tab', { name: tab }).click(),
  })),
  {
    name: 'priorities-thresholds-wrong',
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page) => {
      await page.getByRole('tab', { name: 'Thresholds' }).click();
      await page.getByRole('button', { name: 'Set own value: memory of kvm1' }).click();
      await page.getByRole('spinbutton', { name: /^Highest CPU use of all/ }).fill('150');
    },
  },
  ...['Move to…', 'Rules…', 'New tier…'].map((button) => ({
    name: `priorities-dialog-${button.toLowerCase().replaceAll(/[^a-z]+/g, '-')}`,
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page: Page) => {
      await page.getByRole('row', { name: /web-1/ }).click();
      await page.getByRole('button', { name: button }).click();
    },
  })),
  ...['rules of erp-db', 'rule Web'].map((what) => ({
    name: `priorities-dialog-${what.replaceAll(' ', '-')}`,
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page: Page) => {
      await page.getByRole('tab', { name: 'Rules' }).click();
      await page.getByRole('button', { name: `Edit ${what}` }).click();
    },
  })),
  {
    name: 'priorities-rule-not-kept',
    scenario: 'prioritized',
    hash: `#/clusters/${CLUSTER}/priorities`,
    act: async (page) => {
      await page.getByRole('tab', { name: 'Rules' }).click();
      await page.getByRole('button', { name: 'Edit rule Web' }).click();
      await page.getByLabel('Keep apart if possible').check();
      await page.getByRole('button', { name: 'Change', exact: true }).click();
      await page.getByRole('button', { name: /^kvm1/ }).click();
      await page.getByRole('button', { name: /web-2.*not apart/ }).click();
    },
  },
];
