import { CLUSTER, press, type Shot } from './shot.ts';

const hash = `#/clusters/${CLUSTER}/update`;

export const updatesShots: readonly Shot[] = [
  { name: 'patch-preview', scenario: 'atWork', hash, picture: 'update-preview-light.png', height: 640 },
  {
    name: 'patch-packages',
    scenario: 'atWork',
    hash,
    act: (page) => page.getByText('4 packages').first().click(),
  },
  { name: 'patch-blocked', scenario: 'atWork', hash, fail: 'update' },
  { name: 'patch-running', scenario: 'updating', hash },
  { name: 'patch-cancel', scenario: 'updating', hash, act: (page) => press(page, 'End the update early…') },
  {
    name: 'patch-stopped',
    scenario: 'updateStopped',
    hash,
    picture: 'update-stopped-light.png',
    height: 640,
  },
  { name: 'patch-close', scenario: 'updateStopped', hash, act: (page) => press(page, 'Close the update…') },
  { name: 'patch-done', scenario: 'updated', hash },
  { name: 'patch-single', scenario: 'singleHost', hash },
  { name: 'patch-single-host', scenario: 'singleHost', hash: '#/hosts/kvm1' },
  { name: 'patch-hosts', scenario: 'updateStopped', hash: `#/clusters/${CLUSTER}/hosts` },
  { name: 'patch-witness', scenario: 'withWitness', hash },
  { name: 'patch-embedded', scenario: 'embedded', hash },
  {
    name: 'patch-unattended',
    scenario: 'withUnattendedUpgrades',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => press(page, 'Leave these updates to Minime…'),
  },
];
