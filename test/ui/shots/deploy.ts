import type { Page } from 'playwright-core';
import { press, type Shot } from './shot.ts';

/** Opens the settings of one part of the proposal. */
const change = (page: Page, what: string) => page.getByRole('button', { name: `Change ${what}` }).click();

/** Deploys the proposed cluster. */
async function deploy(page: Page): Promise<void> {
  await page.getByLabel(/^Erase th/).check();
  await press(page, 'Deploy now');
}

async function chooseWitness(page: Page): Promise<void> {
  await change(page, 'hosts');
  await page.getByLabel('Select kvm3').uncheck();
  await press(page, 'Done');
  await change(page, 'shared folder');
  await press(page, 'Remove shared folder 1');
  await press(page, 'Done');
  await change(page, 'witness');
  await page.getByLabel('Witness', { exact: true }).selectOption({ index: 1 });
}

export const deployShots: readonly Shot[] = [
  {
    name: 'deploy-1-proposal',
    picture: 'deploy-proposal-light.png',
    scenario: 'bare',
    hash: '#/deploy',
    act: (page) => page.getByText('have their disks there').waitFor(),
  },
  { name: 'deploy-2-witness', scenario: 'bare', hash: '#/deploy', act: chooseWitness },
  {
    name: 'deploy-1-sharing-nothing',
    scenario: 'bare',
    hash: '#/deploy',
    act: (page) => chooseWitness(page).then(() => press(page, 'Done')),
  },
  { name: 'deploy-1-refused', scenario: 'bare', hash: '#/deploy', fail: 'preflight', act: deploy },
  { name: 'deploy-2-hosts', scenario: 'bare', hash: '#/deploy', act: (page) => change(page, 'hosts') },
  {
    name: 'deploy-2-network-wrong',
    scenario: 'bare',
    hash: '#/deploy',
    act: async (page) => {
      await change(page, 'cluster name');
      await page.getByLabel('Cluster name').fill('über uns');
      await page.getByLabel('Node name of kvm2.example.net').fill('kvm1');
      await page.getByLabel('Address of kvm3.example.net on link 1').fill('10.77.1.300');
      await page.getByLabel('UDP broadcast').check();
      await press(page, 'Done');
    },
  },
  {
    name: 'deploy-2-serial-cables',
    scenario: 'bare',
    hash: '#/deploy',
    act: async (page) => {
      await change(page, 'heartbeat links');
      await press(page, 'Find cables');
    },
  },
  {
    name: 'deploy-2-storage',
    scenario: 'bare',
    hash: '#/deploy',
    act: (page) => change(page, 'shared folder'),
  },
  {
    name: 'deploy-1-checked',
    scenario: 'bare',
    hash: '#/deploy',
    act: async (page) => {
      await press(page, 'Check only');
      await page.getByText('would do').first().waitFor();
    },
  },
  { name: 'deploy-2-fencing', scenario: 'bare', hash: '#/deploy', act: (page) => change(page, 'fencing') },
  {
    name: 'deploy-2-fencing-agent',
    scenario: 'bare',
    hash: '#/deploy',
    act: async (page) => {
      await change(page, 'fencing');
      await page.getByLabel('Fence agent', { exact: true }).check();
      await page.getByRole('combobox').selectOption('fence_ipmilan');
      await page.getByRole('textbox', { name: 'password' }).waitFor();
      await press(page, 'Done');
    },
  },
  {
    name: 'deploy-3-review',
    scenario: 'bare',
    hash: '#/deploy',
    act: async (page) => {
      await page.getByLabel(/^Erase th/).check();
      await press(page, 'Every file and command');
      await press(page, 'Show Corosync configuration');
    },
  },
  { name: 'deploy-4-running', scenario: 'bare', hash: '#/deploy', fail: 'hold', act: deploy },
  { name: 'deploy-4-failed', scenario: 'bare', hash: '#/deploy', fail: 'deploy', act: deploy },
  { name: 'deploy-5-done', scenario: 'bare', hash: '#/deploy', act: deploy },
  {
    name: 'activity',
    scenario: 'bare',
    hash: '#/deploy',
    fail: 'deploy',
    act: async (page) => {
      await deploy(page);
      await page.getByText('Your settings are kept').waitFor();
      // A narrow window folds the navigation, and the bar at the bottom has the same link.
      await page.evaluate("location.hash = '#/activity'");
      await page.getByRole('main').getByRole('link', { name: 'Deploy cluster1' }).click();
    },
  },
  { name: 'activity-empty', scenario: 'healthy', hash: '#/activity' },
];
