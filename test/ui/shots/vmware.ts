import type { Page } from 'playwright-core';
import { CLUSTER, press, type Shot } from './shot.ts';

const hash = `#/clusters/${CLUSTER}/vmware`;
const hosts = `#/clusters/${CLUSTER}/hosts`;
const vms = `#/clusters/${CLUSTER}/vms`;
const points = `#/clusters/${CLUSTER}/backups/Backups/uuid-phones`;

/** Also with long names. */
const pressFor = (page: Page, name: string): Promise<void> => page.getByRole('button', { name }).click();

async function choose(page: Page, name: string, item: string): Promise<void> {
  await page.getByRole('main').getByRole('textbox').fill(name);
  await pressFor(page, `Actions for ${name}`);
  await page.getByRole('menuitem', { name: item }).click();
}

const restore = (page: Page): Promise<void> => page.getByRole('button', { name: /^Restore/ }).click();

export const vmwareShots: readonly Shot[] = [
  { name: 'vmware-hosts', scenario: 'vmware', hash, picture: 'vmware.png', height: 975 },
  { name: 'vmware-vms', scenario: 'esxiFailed', hash: vms },
  { name: 'vmware-vm', scenario: 'vmwareProtected', hash: `${vms}/uuid-crm` },
  { name: 'vmware-troubled', scenario: 'vmwareTroubled', hash },
  {
    name: 'vmware-host',
    scenario: 'esxiFailed',
    hash: hosts,
    act: (page) => page.getByRole('main').getByRole('link', { name: 'esxi-1' }).click(),
  },
  { name: 'vmware-thousands', scenario: 'vmwareThousands', hash: vms },
  { name: 'vmware-overview', scenario: 'vmwareTroubled', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'vmware-protected', scenario: 'vmwareProtected', hash: hosts },
  { name: 'vmware-readiness', scenario: 'vmwareProtected', hash: `#/clusters/${CLUSTER}/overview` },
  {
    name: 'vmware-protect',
    scenario: 'vmwareProtected',
    hash: hosts,
    act: (page) => pressFor(page, 'Change protection'),
  },
  {
    name: 'vmware-board',
    scenario: 'vmwareProtected',
    hash: hosts,
    act: (page) => choose(page, 'esxi-2', 'Management board'),
  },
  {
    name: 'vmware-to-kvm',
    scenario: 'vmwareProtected',
    hash: vms,
    act: (page) => choose(page, 'accounting', 'Failover to KVM'),
  },
  {
    name: 'vmware-replica',
    scenario: 'vmwareProtected',
    hash: vms,
    act: async (page) => {
      await choose(page, 'accounting', 'Replica');
      await page.getByLabel('Host for the replica').selectOption({ index: 2 });
    },
  },
  { name: 'vmware-incident', scenario: 'esxiFailed', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'vmware-found', scenario: 'esxiFound', hash: '#/hosts' },
  {
    name: 'vmware-workstation-login',
    scenario: 'vmware',
    hash: hosts,
    act: async (page) => {
      await press(page, 'Add host');
      await page.getByRole('menuitem', { name: 'Add Workstation host' }).click();
    },
  },
  { name: 'vmware-workstation-found', scenario: 'workstationFound', hash },
  {
    name: 'vmware-probe',
    scenario: 'vmwareTroubled',
    hash,
    act: (page) => pressFor(page, 'Probe of esxi-1'),
  },
  {
    name: 'vmware-remove',
    scenario: 'vmwareTroubled',
    hash: hosts,
    act: (page) => choose(page, 'esxi-2', 'Remove'),
  },
  {
    name: 'vmware-move',
    scenario: 'vmware',
    hash: vms,
    act: (page) => choose(page, 'phones', 'Move to KVM'),
  },
  { name: 'vmware-switch', scenario: 'vmwareTroubled', hash, act: (page) => pressFor(page, 'Switch: crm') },
  { name: 'vmware-go-back', scenario: 'vmware', hash, act: (page) => pressFor(page, 'Go back: mail') },
  {
    name: 'vmware-forget',
    scenario: 'vmware',
    hash,
    act: (page) => pressFor(page, 'Remove from the list: mail'),
  },
  { name: 'vmware-restore-esxi', scenario: 'vmwareTroubled', hash: points, act: restore },
  {
    name: 'vmware-restore-kvm',
    scenario: 'vmware',
    hash: points,
    act: async (page) => {
      await restore(page);
      await page.getByLabel('Create a new VM on KVM').check();
    },
  },
  {
    name: 'vmware-import',
    scenario: 'vmware',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      await press(page, 'Import a VM…');
      await page.getByLabel('Files of the VM').fill('/mnt/old/shop.ova');
      await page.getByLabel('Folder for its disks').fill('/srv/vms');
      await press(page, 'Preview');
    },
  },
  {
    name: 'vmware-import-disk',
    scenario: 'vmware',
    hash: `#/clusters/${CLUSTER}/vms`,
    act: async (page) => {
      await press(page, 'Import a VM…');
      await page.getByLabel('Files of the VM').fill('/mnt/old/files.vhdx');
      await page.getByLabel('Folder for its disks').fill('/srv/vms');
      await press(page, 'Preview');
    },
  },
];
