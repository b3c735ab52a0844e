import type { Page } from 'playwright-core';
import { CLUSTER, press, type Shot } from './shot.ts';

async function chooseSuccessor(page: Page): Promise<void> {
  await press(page, 'Cluster');
  await page.getByRole('menuitem', { name: 'Replace a host' }).click();
  await page.getByLabel('New host').selectOption({ index: 1 });
}

export const hostsShots: readonly Shot[] = [
  { name: 'hosts', scenario: 'hostDown', hash: `#/clusters/${CLUSTER}/hosts` },
  { name: 'host', scenario: 'healthy', hash: '#/hosts/kvm2' },
  {
    name: 'host-self-test',
    scenario: 'selfTested',
    hash: '#/hosts/kvm2',
    act: (page) => page.getByText('Restore and compare').scrollIntoViewIfNeeded(),
  },
  { name: 'host-after-failover', scenario: 'restarted', hash: '#/hosts/kvm1' },
  { name: 'host-down', scenario: 'hostDown', hash: '#/hosts/kvm3' },
  {
    name: 'host-reboot',
    scenario: 'healthy',
    hash: '#/hosts/kvm2',
    act: async (page) => {
      await page.getByRole('button', { name: 'Host', exact: true }).click();
      await page.getByRole('menuitem', { name: 'Reboot' }).click();
    },
  },
  {
    name: 'host-log',
    scenario: 'healthy',
    hash: '#/hosts/kvm2/log',
    act: (page) => page.getByText('Token has not').waitFor(),
  },
  {
    name: 'host-terminal',
    scenario: 'healthy',
    hash: '#/hosts/kvm2/terminal',
    act: (page) => page.getByText('Connected').waitFor(),
  },
  { name: 'hosts-bare', scenario: 'bare', hash: '#/hosts' },
  { name: 'hosts-all-in-clusters', scenario: 'healthy', hash: '#/hosts' },
  {
    name: 'add-host',
    scenario: 'bare',
    hash: '#/hosts',
    act: async (page) => {
      await press(page, 'Add host');
      await page.getByRole('textbox', { name: 'Address' }).fill('kvm4.example.net');
      await page.getByRole('textbox', { name: 'User' }).fill('anna');
      await page.getByRole('checkbox', { name: 'Read-only' }).check();
    },
  },
  {
    name: 'add-host-wrong',
    scenario: 'bare',
    hash: '#/hosts',
    act: async (page) => {
      await page.getByRole('button', { name: 'Add host' }).click();
      await page.getByLabel('Port').fill('99999');
      await page.getByRole('dialog').getByRole('button', { name: 'Add host' }).click();
    },
  },
  { name: 'prompt-host-key', scenario: 'prompting', hash: '#/hosts' },
  {
    name: 'prompt-password',
    scenario: 'prompting',
    hash: '#/hosts',
    act: async (page) => page.getByRole('button', { name: 'Accept and connect' }).click(),
  },
  {
    name: 'host-enter-maintenance',
    scenario: 'healthy',
    hash: '#/hosts/kvm2',
    act: (page) => page.getByRole('button', { name: 'Enter maintenance' }).click(),
  },
  {
    name: 'host-leave-maintenance',
    scenario: 'recovered',
    hash: '#/hosts/kvm2',
    act: (page) => page.getByRole('button', { name: 'Leave maintenance' }).click(),
  },
  {
    name: 'host-leaves-cluster',
    scenario: 'healthy',
    hash: '#/hosts/kvm2',
    act: async (page) => {
      await page.getByRole('button', { name: 'Host', exact: true }).click();
      await page.getByRole('menuitem', { name: 'Remove from cluster' }).click();
    },
  },
  {
    name: 'replace-host',
    scenario: 'hostToReplace',
    hash: `#/clusters/${CLUSTER}/hosts`,
    act: chooseSuccessor,
  },
  {
    name: 'replace-host-preview',
    scenario: 'hostToReplace',
    hash: `#/clusters/${CLUSTER}/hosts`,
    act: (page) => chooseSuccessor(page).then(() => press(page, 'Preview')),
  },
  { name: 'two-hosts-left', scenario: 'twoLeft', hash: `#/clusters/${CLUSTER}` },
  {
    name: 'add-witness',
    scenario: 'twoLeft',
    hash: `#/clusters/${CLUSTER}`,
    act: async (page) => {
      await press(page, 'Add a witness');
      await page.getByLabel('Witness', { exact: true }).selectOption({ index: 1 });
    },
  },
  {
    name: 'hosts-shrink',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/hosts`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Cluster', exact: true }).click();
      await page.getByRole('menuitem', { name: 'Shrink to one host' }).click();
    },
  },
  { name: 'host-away', scenario: 'recovered', hash: '#/hosts/kvm3' },
  { name: 'host-maintenance', scenario: 'recovered', hash: '#/hosts/kvm2' },
  { name: 'hosts-recovered', scenario: 'recovered', hash: `#/clusters/${CLUSTER}/hosts` },
];
