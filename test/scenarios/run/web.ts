import { expect } from 'vitest';
import type { BackupTask } from '../../../src/contract/backups/backupStatus.ts';
import { uuidOf } from '../../../src/embedded/description.ts';
import { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';

export const uuid = uuidOf('web');
export const ofWeb = { vm: { uuid, name: 'web' }, repository: 'Main' };
export const copyS = 60;
type Start = 'at-once' | 'when-complete' | 'no';

/**
 * web runs on n3. Its restore point has the data [1], and its disk [1, 2], so 2 marks the original. Whatever `work`
 * does, web must never run twice.
 */
export const withWeb = (
  web: { local?: boolean; autostart?: boolean },
  work: (site: VmwareSite) => Promise<void>,
): Promise<void> =>
  VmwareSite.run(
    {
      hosts: [],
      linux: { vms: [{ name: 'web', host: 'n3', ...web }] },
      timing: { diskCopyMs: copyS * 1000 },
    },
    async (site) => {
      site.write('web');
      expectDone(await backUp(site, 'n3'));
      site.write('web');
      site.starts.length = 0;
      await work(site);
      expect(site.cluster.guests.doubleStarts).toEqual([]);
    },
  );

export const expectDone = ({ state, error }: BackupTask): void =>
  expect({ state, error }).toEqual({ state: 'done' });

export const backUp = async (site: VmwareSite, host: string): Promise<BackupTask> =>
  await site.task(host, await site.ask(host, { kind: 'back-up', ...ofWeb }));

export const beginRestore = (
  site: VmwareSite,
  host: string,
  start: Start = 'when-complete',
): Promise<string> =>
  site.ask(host, {
    kind: 'restore',
    ...ofWeb,
    point: site.points('web')[0]?.name ?? '',
    to: { kind: 'in-place', start },
  });

export const restore = async (site: VmwareSite, host: string, start?: Start): Promise<BackupTask> =>
  await site.task(host, await beginRestore(site, host, start));

export const power = (site: VmwareSite, host: string, action: 'start' | 'shut-down') =>
  site.order(host, 'vm.power', { uuids: [uuid], action, by: 'admin' });

/** Long enough for fencing and a failover. */
export async function kill(site: VmwareSite, host: string): Promise<void> {
  site.cluster.kill(host);
  await site.wait(60);
}

export async function boot(site: VmwareSite, host: string): Promise<void> {
  site.cluster.powerOn(host);
  await site.wait(120);
}

export const running = (site: VmwareSite): { host: string; data: number[] }[] =>
  site.copies('web').flatMap(({ runsOn, data }) => runsOn.map((host) => ({ host, data })));
