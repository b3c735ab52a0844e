import { expect, it } from 'vitest';
import {
  alone,
  backupOf,
  jobFor,
  type Monitored,
  statusWith,
  vmNamed,
} from '../../src/host/api/monitoring/testing/statuses.ts';

const problemsWith = (change: (sections: Monitored) => unknown): string[] =>
  statusWith((sections) => {
    alone(sections);
    change(sections);
  }).problems.map(({ severity, title }) => `${severity}: ${title}`);

const only = (...names: string[]) => jobFor({ kind: 'only', vms: names.map((name) => `uuid-${name}`) });

it.each<[string, (sections: Monitored) => unknown]>([
  ['warning: No VM is backed up: there is no backup job', ({ backups }) => backups.settings.jobs.pop()],
  ['warning: new: no restore point is known yet', ({ vms }) => vms.vms.push(vmNamed('new'))],
  [
    'warning: new: in no backup job',
    ({ vms, backups }) => [vms.vms.push(vmNamed('new')), backups.settings.jobs.fill(only('web'))],
  ],
  [
    'error: new: in a job, but not backed up',
    ({ vms, backups }) => [
      vms.vms.push(vmNamed('new')),
      Object.assign(backups, { passedOver: { 'uuid-new': 'Transient.' } }),
    ],
  ],
  [
    'warning: The job Nightly names uuid-old, which no host has any more',
    ({ backups }) => backups.settings.jobs.fill(only('web', 'old')),
  ],
  [
    'warning: The job Nightly finds no VM named db-*',
    ({ backups }) => backups.settings.jobs.fill(jobFor({ kind: 'named', pattern: 'w*, db-*' })),
  ],
  [
    'warning: The job Copy copies from Old, where no job backs up its VMs',
    ({ backups }) => backups.settings.jobs.push({ ...only('web'), name: 'Copy', from: 'Old' }),
  ],
  [
    'warning: desk: neither backed up nor restarted by Minime',
    ({ system }) =>
      Object.assign(system, { foreignVms: [{ name: 'desk', kind: 'qemu:///session', user: 'ops' }] }),
  ],
  [
    'warning: Nobody would be notified of a failure',
    ({ policy }) => Object.assign(policy, { notifications: { revision: 0, email: null, webhook: null } }),
  ],
  [
    'error: VMs of n1 were reported as down, and not yet as running',
    ({ policy }) => Object.assign(policy, { alarms: ['n1'] }),
  ],
])('says %s', (expected, change) => {
  expect(problemsWith(change)).toEqual([expected]);
});

it('calls no VM gone while a host has not reported', () => {
  const { problems } = statusWith(({ backups }) => backups.settings.jobs.push(only('elsewhere')));
  expect(problems).toEqual([]);
});

it.each([
  ['/dev/sda1', ['/dev/sda1'], true],
  ['tank/vms', ['/dev/sdb1'], true],
  ['nas:/vms', ['NAS.example.net:/backup'], true],
  ['nas:/vms', ['//nas/backup', 'ssh://backup@nas/srv'], true],
  ['[2001:db8::1]:/vms', ['ssh://backup@[2001:db8::1]/srv'], true],
  ['n1:/vms', ['/dev/sdb1'], true],
  ['192.0.2.1:/vms', ['192.0.2.2:/vms'], false],
  ['nas:/vms', ['/dev/sdb1'], false],
  ['/dev/sda1', ['/dev/sda1', 'ssh://backup@nas/srv'], false],
])('with VMs on %s and points on %j, one loss takes all: %s', (source, places, isLost) => {
  const problems = problemsWith(({ vms, backups }) => {
    vms.vms = [vmNamed('web', { disks: [{ target: 'vda', source: '/vms/web.qcow2', shared: false }] })];
    vms.storage = [{ folder: '/vms', source, shared: false, space: { size: 2, free: 1 } }];
    backups.repositories = places.map((name) =>
      name.startsWith('ssh:') ? { name, folder: name } : { name, folder: '/b', source: name },
    );
    backups.vms = places.map((repository) => backupOf('web', { repository }));
  });
  expect(problems.map((text) => text.split(' (')[0])).toEqual(
    isLost ? ['warning: Some VMs are backed up only to the machine that holds their disks'] : [],
  );
});

it('raises no alarm about a VM whose host has just booted, and has not looked at its backups yet', () => {
  expect(problemsWith(({ backups }) => Object.assign(backups, { repositories: [], vms: [] }))).toEqual([]);
});
