import assert from 'node:assert/strict';
import type { BackupRequest } from '../../../src/contract/backups/backupRequest.ts';
import type { BackupTask } from '../../../src/contract/backups/backupStatus.ts';
import { vm } from './guest.ts';
import type { HostName } from './hardware.ts';
import { during, say } from './progress.ts';
import type { Site } from './site.ts';

/** Mounted from the NFS server, if there is one. */
export const repository = { name: 'nas', folder: '/srv/backup' };

export async function backUp(site: Site, node: HostName): Promise<void> {
  const clusterId = await site.clusterId();
  const { hosts } = await during('the repository is made', () =>
    site.console.call('backups.look', { clusterId, folder: repository.folder, make: true }),
  );
  assert.deepEqual(
    hosts.map(({ error }) => error),
    Array.from(site.console.hostIds, () => undefined),
  );
  const settings = { repositories: [repository], jobs: [] };
  await during('the repository is in the settings', () =>
    site.console.call('backups.set', { clusterId, settings, revision: 0 }),
  );
  await site.untilHost(node, `${node} can use the repository`, ({ backups }) =>
    backups?.repositories.some(({ id }) => id !== undefined),
  );
  await carryOut(site, node, { kind: 'back-up', vm, repository: repository.name });
}

export async function testBoot(site: Site, node: HostName): Promise<void> {
  const clusterId = await site.clusterId();
  const { points } = await during('the restore points are listed', () =>
    site.console.call('backups.points', { clusterId, node, folder: repository.folder, vm: vm.uuid }),
  );
  assert.equal(points.length, 1);
  const point = points[0]?.name ?? '';
  const result = await carryOut(site, node, { kind: 'test-boot', vm, repository: repository.name, point });
  assert.match(result, /asked for a login/);
  assert.equal(await site.machines[node].shell('virsh list --all --name | grep test-boot || true'), '');
}

export async function endedTask(site: Site, node: HostName, request: BackupRequest): Promise<BackupTask> {
  const clusterId = await site.clusterId();
  const { id } = await site.console.call('backups.ask', { clusterId, node, request });
  return await site.untilHost(node, `the task "${request.kind}" has ended`, ({ backups }) =>
    backups?.tasks.find((one) => one.id === id && one.endedAt !== undefined),
  );
}

/** Resolves with the result of the task, and throws if it fails. */
export async function carryOut(site: Site, node: HostName, request: BackupRequest): Promise<string> {
  const task = await endedTask(site, node, request);
  assert.equal(task.state, 'done', JSON.stringify(task));
  say(task.result ?? '');
  return task.result ?? '';
}
