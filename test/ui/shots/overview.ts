import { CLUSTER, type Shot } from './shot.ts';

export const overviewShots: readonly Shot[] = [
  {
    name: 'overview-at-work',
    scenario: 'atWork',
    hash: `#/clusters/${CLUSTER}/overview`,
    picture: 'cluster-light.png',
  },
  {
    name: 'overview-restarted',
    scenario: 'restarted',
    hash: `#/clusters/${CLUSTER}/overview`,
    picture: 'failover-light.png',
    height: 748,
  },
  { name: 'overview-healthy', scenario: 'healthy', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-one-host', scenario: 'singleHost', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-two-hosts', scenario: 'twoLeft', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-witness', scenario: 'withWitness', hash: `#/clusters/${CLUSTER}/overview` },
  {
    name: 'overview-confirm-hosts',
    scenario: 'unconfirmed',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Review hosts…' }).click(),
  },
  {
    name: 'overview-hook',
    scenario: 'backupsFail',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByText('The hook 50-mount failed').first().scrollIntoViewIfNeeded(),
  },
  { name: 'overview-softdog', scenario: 'softdog', hash: `#/clusters/${CLUSTER}/overview` },
  {
    name: 'watchdog-tests',
    scenario: 'watchdogsOnly',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('list', { name: 'Watchdog tests' }).scrollIntoViewIfNeeded(),
  },
  {
    name: 'watchdog-test',
    scenario: 'watchdogsOnly',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Test the watchdog…' }).last().click(),
  },
  {
    name: 'watchdog-test-refused',
    scenario: 'watchdogsOnly',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Test the watchdog…' }).first().click(),
  },
  { name: 'overview-host-down', scenario: 'hostDown', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-storage-full', scenario: 'storageFull', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-vms-down', scenario: 'vmsDown', hash: `#/clusters/${CLUSTER}/overview` },
  {
    name: 'overview-leave-off',
    scenario: 'vmsDown',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Leave off…' }).first().click(),
  },
  {
    name: 'overview-fence-host',
    scenario: 'silentHost',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Fence kvm2…' }).click(),
  },
  { name: 'overview-silent-host', scenario: 'silentHost', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-troubled', scenario: 'troubled', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-large', scenario: 'large', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-72-hosts', scenario: 'seventyTwoHosts', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-recovered', scenario: 'recovered', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-taking-over', scenario: 'takingOver', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-locks', scenario: 'waitingForLocks', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-cut-off', scenario: 'cutOff', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-unfenced', scenario: 'unfenced', hash: `#/clusters/${CLUSTER}/overview` },
  { name: 'overview-failed-over', scenario: 'failedOver', hash: `#/clusters/${CLUSTER}/overview` },
  {
    name: 'overview-consequences',
    scenario: 'failedOver',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: /related problems?$/ }).click(),
  },
  {
    name: 'overview-start-on',
    scenario: 'failedOver',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Start on: print' }).click(),
  },
  {
    name: 'overview-acknowledge',
    scenario: 'failedOver',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) =>
      page
        .getByRole('button', { name: /^Acknowledge/ })
        .first()
        .click(),
  },
  {
    name: 'overview-accept',
    scenario: 'withRisks',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: async (page) => {
      await page.getByRole('button', { name: /^Acknowledge or accept: desk/ }).click();
      await page.getByRole('radio', { name: /^For good/ }).check();
    },
  },
  {
    name: 'overview-acknowledged',
    scenario: 'acknowledged',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: '3 acknowledged problems' }).click(),
  },
  {
    name: 'overview-confirm-off',
    scenario: 'unfenced',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: /^Confirm that kvm3 is off/ }).click(),
  },
  {
    name: 'overview-why',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: async (page) => {
      for (const host of ['kvm1', 'kvm2']) {
        await page.getByRole('button', { name: `Show why VMs would stay down if ${host} failed` }).click();
      }
    },
  },
  {
    name: 'overview-add-virtual-ip',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Add virtual IP' }).click(),
  },
  {
    name: 'overview-move-virtual-ip',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: (page) => page.getByRole('button', { name: 'Move web', exact: true }).click(),
  },
  {
    name: 'fence-test',
    scenario: 'healthy',
    hash: `#/clusters/${CLUSTER}/overview`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Cluster', exact: true }).click();
      await page.getByRole('menuitem', { name: 'Test fencing' }).click();
    },
  },
];
