import { expect, it } from 'vitest';
import type { BackupJob } from '../../../../contract/backups/backup.ts';
import { recoveredJobs, recoveryOrder } from './recovery.ts';
import type { StoredVm } from './useStored.ts';

const job = (name: string) => ({ name, repository: 'old', prunesOthers: true }) as BackupJob;
const vm = (name: string, rank: number | undefined, repository = 'usb', at = 2) =>
  ({
    uuid: name,
    name,
    repository,
    last: { at },
    recovery: { rank, jobs: [job(`of ${name}`), job('all')] },
  }) as StoredVm;

it('VMs come back in their order of priority, each from its latest point', () => {
  const order = recoveryOrder([vm('app', undefined), vm('web', 1), vm('web', 1, 'nas', 1), vm('dns', 0)]);
  expect(order.map(({ name, repository }) => `${name} ${repository}`)).toEqual([
    'dns usb',
    'web usb',
    'app usb',
  ]);
});

it('each job comes back once, for the repository as it is called now, and asks before it prunes', () => {
  const jobs = recoveredJobs([vm('web', 1), vm('dns', 0)], { repositories: [], jobs: [job('of web')] });
  expect(jobs).toEqual(['all', 'of dns'].map((name) => ({ name, repository: 'usb', prunesOthers: false })));
});
