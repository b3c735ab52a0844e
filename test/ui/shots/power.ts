import type { Page } from 'playwright-core';
import { CLUSTER, press, type Shot } from './shot.ts';

const tab = (name: string): string => `#/clusters/${CLUSTER}/${name}`;
const overview = tab('overview');

const fromMenu = (name: string) => async (page: Page) => {
  await press(page, 'Cluster');
  await page.getByRole('menuitem', { name }).click();
};

export const powerShots: readonly Shot[] = [
  {
    name: 'power-card',
    scenario: 'shortUps',
    hash: overview,
    picture: 'power-light.png',
    act: (page) => page.getByRole('region', { name: 'If the power fails?' }).scrollIntoViewIfNeeded(),
  },
  {
    name: 'power-ups',
    scenario: 'shortUps',
    hash: overview,
    act: (page) => press(page, 'Set the UPS’s time…'),
  },
  {
    name: 'power-stop',
    scenario: 'shortUps',
    hash: overview,
    picture: 'site-stop-light.png',
    act: fromMenu('Shut the site down'),
  },
  { name: 'power-stopping', scenario: 'siteStopping', hash: '#/activity/power' },
  { name: 'power-last-of-three', scenario: 'lastOfThree', hash: overview },
  {
    name: 'power-confirm-off',
    scenario: 'lastOfThree',
    hash: overview,
    act: (page) => press(page, 'Confirm that kvm2 is off…'),
  },
  { name: 'pause-dialog', scenario: 'atWork', hash: overview, act: fromMenu('Pause high availability') },
  { name: 'pause-overview', scenario: 'paused', hash: overview, picture: 'pause-light.png' },
  ...['hosts', 'vms', 'vms/uuid-mail', 'priorities', 'backups'].map((name) => ({
    name: `pause-${name.replace('/', '-')}`,
    scenario: 'paused',
    hash: tab(name),
  })),
  { name: 'pause-host', scenario: 'paused', hash: '#/hosts/kvm1' },
  { name: 'pause-refused', scenario: 'resumeRefused', hash: '#/activity/power' },
  { name: 'pause-resume', scenario: 'resumeRefused', hash: overview, act: (page) => press(page, 'Resume…') },
];
