import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { aborted } from '../../../util/time.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { askForBackup } from './requests.ts';
import { BackupScheduler } from './scheduler.ts';
import { setBackupSettings } from './settings.ts';

it('has saved the outcome of a backup that ends while the agent stops', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-keeper-'));
  onTestFinished(() => rm(folder, { recursive: true, maxRetries: 5 }));
  const [fake, vm] = [new FakeHost(folder), { uuid: crypto.randomUUID(), name: 'web' }];
  fake.define(vm.uuid, vm.name);
  let hasBegun = false;
  fake.host.backupWork.do = async (_name, _params, options) => {
    hasBegun = true;
    await aborted(options?.signal as AbortSignal);
    const point = { name: '2026-12-17T02-00-00Z', at: 1, consistency: 'clean', stored: 1 };
    return { point, read: 1, points: 1, deleted: 0 } as never;
  };
  const settings = { repositories: [{ name: 'Main', folder: '/srv/backup' }], jobs: [] };
  await setBackupSettings(fake.host, settings, { revision: 0, by: 'admin' });
  const scheduler = await BackupScheduler.begin(fake.host);
  await askForBackup(fake.host, { kind: 'back-up', vm, repository: 'Main' }, 'admin');
  await scheduler.takeRequests();
  await expect.poll(() => hasBegun).toBe(true);
  await scheduler.stop();
  expect((await readBackupStatus(fake.host))?.tasks).toMatchObject([{ state: 'done' }]);
});
