import { CLUSTER, type Shot } from './shot.ts';

export const consoleShots: readonly Shot[] = [
  { name: 'start', scenario: 'empty', hash: '#/' },
  {
    name: 'search',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: async (page) => {
      await page.keyboard.press('Control+k');
      await page.keyboard.type('kvm2');
    },
  },
  {
    name: 'tasks',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: /^Tasks/ }).click(),
  },
  { name: 'problems', scenario: 'severalClusters', hash: '#/problems' },
  { name: 'clusters', scenario: 'severalClusters', hash: '#/' },
  {
    name: 'embedded-try',
    scenario: 'empty',
    hash: '#/',
    act: async (page) => {
      await page.getByRole('button', { name: 'Try the embedded cluster' }).click();
    },
  },
  { name: 'embedded-starting', scenario: 'embeddedStarting', hash: '#/embedded' },
  { name: 'embedded-failed', scenario: 'embeddedFailed', hash: '#/embedded' },
  { name: 'embedded-cluster', scenario: 'embedded', hash: `#/clusters/${CLUSTER}/overview` },
  {
    name: 'embedded-break',
    scenario: 'embedded',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Break it' }).click(),
  },
  { name: 'embedded-hosts', scenario: 'embedded', hash: `#/clusters/${CLUSTER}/hosts` },
  {
    name: 'embedded-tour',
    scenario: 'embedded',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Take the tour' }).click();
      await page.getByRole('button', { name: 'Next', exact: true }).click();
      await page.waitForTimeout(300);
    },
  },
  { name: 'settings', scenario: 'healthy', hash: '#/settings' },
  {
    name: 'link-lost',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: async (page) => {
      await page.evaluate('window.scripted.setLink(false)');
    },
  },
];
