import { RECORD_ID } from '../../../src/ui/testing/fixtures/failoverRecords.ts';
import { CLUSTER, type Shot } from './shot.ts';

export const failoversShots: readonly Shot[] = [
  { name: 'history', scenario: 'recovered', hash: `#/clusters/${CLUSTER}/history`, height: 672 },
  { name: 'history-running', scenario: 'takingOver', hash: `#/clusters/${CLUSTER}/history` },
  {
    name: 'drill-rehearsed',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/drill`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Dry run' }).click();
      await page.getByText('If kvm1 failed now').waitFor();
    },
  },
  {
    name: 'drill-confirm',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/drill`,
    act: (page) => page.getByRole('button', { name: 'Real drill…' }).click(),
  },
  { name: 'notifications', scenario: 'recovered', hash: `#/clusters/${CLUSTER}/notifications`, height: 1400 },
  {
    name: 'notifications-sent',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/notifications`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Send test' }).click();
      await page.getByText('Accepted by the mail system').waitFor();
    },
  },
  {
    name: 'notifications-wrong',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/notifications`,
    act: async (page) => {
      await page.getByRole('textbox', { name: 'To' }).fill('ops@example.net, anna');
      await page.getByRole('button', { name: 'Save' }).click();
    },
  },
  { name: 'history-empty', scenario: 'unfenced', hash: `#/clusters/${CLUSTER}/history` },
  {
    name: 'record',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/history/${RECORD_ID}`,
    act: async (page) => {
      await page.getByRole('button', { name: 'Expand all' }).click();
    },
  },
  { name: 'record-folded', scenario: 'recovered', hash: `#/clusters/${CLUSTER}/history/${RECORD_ID}` },
  { name: 'record-running', scenario: 'takingOver', hash: `#/clusters/${CLUSTER}/history/${RECORD_ID}` },
  {
    name: 'record-rejoin',
    scenario: 'recovered',
    hash: `#/clusters/${CLUSTER}/history/${RECORD_ID.replace(/1$/, '2')}`,
  },
];
