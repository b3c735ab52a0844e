import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { runBackupTask } from '../support/backupTasks.ts';
import { isHealthy } from '../support/goodOrder.ts';
import type { LabConsole } from '../support/labConsole.ts';
import { openDeployedLab } from '../support/openLab.ts';
import { waitUntil } from '../support/progress.ts';
import { endedFailover } from './failover/ended.ts';
import { guestDiskPath } from './guestXml.ts';
import { hostLogs } from './hostLogs.ts';
import type { Lab } from './lab.ts';
import { sharedMountPoint } from './names.ts';
import { bootsOf, hostsRunning } from './runningGuests.ts';

/** Restores that meet a power cut. Afterwards one copy of the VM runs, and it is the restored one. */

const repository = 'Main';
const folder = `${sharedMountPoint}/backup`;
/** SBD and Pacemaker wait for most of a host's return. */
const returnMs = 240_000;
let lab: Lab;
let console_: LabConsole;
let clusterId: string;

beforeAll(async () => {
  ({ lab, console_ } = await openDeployedLab({ name: process.env.MINIME_LAB ?? 'copies', hosts: 3 }));
  clusterId = (await console_.view('n1')).sections.cluster?.id ?? '';
  await console_.call('backups.look', { clusterId, folder, make: true });
  const settings = { repositories: [{ name: repository, folder }], jobs: [] };
  const { revision } = await console_.call('backups.set', { clusterId, settings, revision: 0 });
  await console_.until('all hosts know the repository', ({ hosts }) =>
    hosts.every(({ sections }) => sections.backups?.revision === revision),
  );
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.log(await hostLogs(lab, task.result.startTime ?? 0));
});
afterAll(async () => {
  await console_?.close();
  await lab?.down();
});

/** Resolves with a request to restore that backup, but for its target. */
async function startAndBackUp(node: string, name: string) {
  await lab.startVm(node, name);
  await untilWritten(node, name);
  await lab.exec(node, ['vmcl', 'sync']);
  const vm = { name, uuid: (await lab.exec(node, ['virsh', 'domuuid', name])).trim() };
  await runBackupTask(console_, node, { kind: 'back-up', vm, repository });
  const { points } = await console_.call('backups.points', { clusterId, node, folder, vm: vm.uuid });
  return { kind: 'restore', vm, repository, point: points[0]?.name ?? '' } as const;
}

/** Asks QEMU, since this machine can read neither a local disk nor one that builds on a restore point. */
const untilWritten = (host: string, vm: string): Promise<void> =>
  waitUntil(`${vm} has written some records`, async () => {
    const counts = await lab.exec(host, ['virsh', 'domblkstat', vm, 'vda']);
    return Number(/wr_req (\d+)/.exec(counts)?.[1]) >= 6;
  });

async function cutPower(host: string): Promise<void> {
  const since = Date.now();
  await lab.kill(host);
  await endedFailover(console_, clusterId, { kind: 'failover', failed: [host], since });
}

async function boot(host: string): Promise<void> {
  await lab.boot(host);
  await console_.until(
    `${host} has rejoined`,
    (now) => isHealthy(now, 3) && now.hosts.every(({ sections }) => sections.failover?.rejoined === true),
    returnMs,
  );
}

test('a VM that runs from its backup fails over with what it has written, and its disk is completed', async () => {
  const replaced = guestDiskPath({ name: 'db' });
  const needsPoint = async (): Promise<boolean> =>
    (await lab.exec('n1', ['qemu-img', 'info', '-U', guestDiskPath({ name: 'db-vda' })])).includes(
      'backing file',
    );
  await lab.addVm('n2', { name: 'db' });
  // Enough data that the copy can be caught, and slowed down until the power is cut.
  await lab.exec('n2', ['qemu-img', 'resize', replaced, '576M']);
  await lab.exec('n2', ['qemu-io', '-c', 'write -P 7 64M 512M', replaced]);
  const restore = await startAndBackUp('n2', 'db');
  const slowDown = 'until virsh blockjob db vda --bandwidth 1 2>/dev/null; do sleep 0.02; done';
  await lab.exec('n2', ['systemd-run', '--unit=slow-down', 'sh', '-c', slowDown]);
  const request = { ...restore, to: { kind: 'in-place', start: 'at-once' } } as const;
  await console_.call('backups.ask', { clusterId, node: 'n2', request });
  await console_.until('the disk of db is being copied', async () =>
    (await lab.run('n2', ['virsh', 'blockjob', 'db', 'vda'])).stdout.includes('Bandwidth limit'),
  );
  await untilWritten('n2', 'db');
  const abandoned = await lab.guests.records('db');
  expect(await needsPoint()).toBe(true);

  await cutPower('n2');
  const hosts = await hostsRunning(lab, 'db');
  expect(hosts).toHaveLength(1);
  await console_.until('the disk of db is complete', async () => !(await needsPoint()));
  await boot('n2');

  expect(await hostsRunning(lab, 'db')).toEqual(hosts);
  // Before the backup, from the backup, and after the failover.
  expect(await bootsOf(lab, 'db-vda')).toHaveLength(3);
  await lab.exec('n1', ['qemu-io', '-rU', '-c', 'read -P 7 64M 512M', guestDiskPath({ name: 'db-vda' })]);
  expect(await lab.guests.records('db')).toEqual(abandoned);
});

test('a VM with a local disk and autostart is restored while its host is dead, and its old copy never starts', async () => {
  const web = { name: 'web', disk: 'local', autostart: true } as const;
  await lab.addVm('n3', web);
  const restore = await startAndBackUp('n3', 'web');
  const starts = () => lab.exec('n3', ['grep', '--count', 'starting up', '/var/log/libvirt/qemu/web.log']);
  const startsBefore = await starts();

  await cutPower('n3');
  const to = { kind: 'in-place', folder: sharedMountPoint, start: 'when-complete' } as const;
  await runBackupTask(console_, 'n1', { ...restore, to });
  await boot('n3');

  expect(await hostsRunning(lab, 'web')).toEqual(['n1']);
  expect(await starts()).toBe(startsBefore);
  expect(await bootsOf(lab, 'web-vda')).toHaveLength(2);
  await console_.until('the old copy is shown as outdated', ({ hosts }) =>
    JSON.stringify(hosts).includes('"id":"copy-outdated"'),
  );
  const start = { clusterId, action: 'start' as const, vms: [{ node: 'n3', uuid: restore.vm.uuid }] };
  await lab.stopVm('n1', 'web');
  const { operationId } = await console_.call('vm.power', start);
  const refused = await console_.finished(operationId);
  expect(refused.state).toBe('failed');
  expect(JSON.stringify(refused)).toContain('outdated');
  expect(await starts()).toBe(startsBefore);
  // It holds what web wrote after its backup.
  await lab.exec('n3', ['test', '-s', guestDiskPath(web)]);
});

test('the old copy is made the VM while it runs, and stays so after a return to an earlier snapshot', async () => {
  const uuid = (await lab.exec('n3', ['virsh', 'domuuid', 'web'])).trim();
  await lab.exec('n3', ['virsh', 'snapshot-create-as', 'web', 'unmarked']);
  await lab.startVm('n3', 'web');
  await lab.exec('n3', ['vmcl', 'copies', 'choose', 'web', '--host', 'n3', '--yes']);
  const list = () => lab.exec('n2', ['vmcl', 'copies', 'list']);
  const chosen = /n1: outdated.*\n.*n3: the VM, power o\w+ \(kvm:\w/;
  expect(await list()).toMatch(chosen);

  const { operationId } = await console_.call('vm.changeSnapshot', {
    clusterId,
    node: 'n3',
    uuid,
    change: { what: 'revert', name: 'unmarked' },
  });
  expect((await console_.finished(operationId)).state).toBe('done');
  expect(await list()).toMatch(chosen);
  await lab.exec('n1', ['vmcl', 'copies', 'remove', 'web', '--host', 'n1', '--yes']);
  await lab.exec('n1', ['sh', '-c', 'grep -q web-vda /var/lib/minime/outdated-copies/*/domain.xml']);
});
