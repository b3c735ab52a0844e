import { cp, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestCore } from '../../electron/console/testing/testCore.ts';
import type { BackupRequest } from '../../src/contract/backups/backupRequest.ts';
import type { BackupTask, VmBackup } from '../../src/contract/backups/backupStatus.ts';
import type { CallOutput, HostView } from '../../src/contract/console-api/consoleApi.ts';
import { overdueOnce } from '../support/schedule.ts';
import { launchInProcess } from './inProcess.ts';

const speed = 20;
const patienceMs = 200_000;
const folder = '/shared/backup';
const repository = 'Main';

type Snapshot = CallOutput<'snapshot'>;

/** Real SSH, host program, console core and backup engine. Embedded guests write to real files. */
describe('backups of the embedded cluster', { timeout: 300_000, concurrent: false }, () => {
  let dataFolder: string;
  let core: TestCore;
  let clusterId: string;

  beforeAll(async () => {
    dataFolder = await mkdtemp(join(tmpdir(), 'minime-embedded-backups-'));
    core = await TestCore.start({ dataFolder, launchEmbedded: launchInProcess });
    await core.call('embedded.start', { hosts: 3, speed, esxi: false });
    const up = await until('everything to be up', (now) => {
      const running = now.embedded?.vms.filter(({ state }) => state === 'running');
      return running?.length === 12 && isWhole(now);
    });
    clusterId = up.embedded?.clusters[0]?.id ?? '';
  });
  afterAll(async () => {
    await core.stop();
    await rm(dataFolder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  });

  const until = async (what: string, holds: (now: Snapshot) => boolean): Promise<Snapshot> => {
    let now: Snapshot | undefined;
    await core.until(
      async () => {
        now = await core.call('snapshot', {});
        return holds(now);
      },
      () => `${what}; it is ${JSON.stringify(now?.hosts.map(({ sections }) => sections.backups))}`,
      patienceMs,
    );
    return now as Snapshot;
  };
  const isOnline = ({ connection }: HostView): boolean => connection.state === 'online';
  const isWhole = ({ hosts }: Snapshot): boolean =>
    hosts.length === 3 &&
    hosts.every(
      ({ connection, sections: { backups, cluster } }) =>
        connection.state === 'online' &&
        backups !== undefined &&
        cluster?.quorate === true &&
        cluster.members.every(({ online }) => online),
    );
  const vmsIn = ({ hosts }: Snapshot): VmBackup[] =>
    hosts.filter(isOnline).flatMap(({ sections }) => sections.backups?.vms ?? []);
  const taskIn = ({ hosts }: Snapshot, id: string): BackupTask | undefined =>
    hosts.flatMap(({ sections }) => sections.backups?.tasks ?? []).find((task) => task.id === id);
  const vmIn = (now: Snapshot, name: string) => {
    const vm = now.embedded?.vms.find((each) => each.name === name);
    if (vm === undefined) throw new Error(`there is no VM ${name}`);
    return vm;
  };
  /** Resolves with the sentence that reports the result. */
  const carriedOut = async (node: string, request: BackupRequest): Promise<string> => {
    const { id } = await core.call('backups.ask', { clusterId, node, request });
    const done = await until('the task to end', (now) => taskIn(now, id)?.endedAt !== undefined);
    const { state, result, error } = taskIn(done, id) ?? {};
    return state === 'done' ? (result ?? '') : `${state}: ${error?.message}`;
  };
  const pointsOf = async (vm: string) => {
    const params = { clusterId, node: 'embedded-1', folder, vm };
    return (await core.call('backups.points', params)).points;
  };

  it('begin as soon as there is a job, for every VM', async () => {
    const seen = await core.call('backups.look', { clusterId, folder, make: true });
    expect(seen.hosts.map(({ place }) => place?.holds)).toEqual(['repository', 'repository', 'repository']);
    expect(new Set(seen.hosts.map(({ place }) => place?.id)).size).toBe(1);
    const settings = {
      repositories: [{ name: repository, folder }],
      jobs: [
        {
          ...{
            name: 'Every night',
            repository,
            limit: 100,
            verify: 'blocks' as const,
            vms: { kind: 'all' as const, except: [] },
          },
          schedule: overdueOnce(),
          retention: { last: 3, days: 7, weeks: 4, months: 0, years: 0 },
        },
      ],
    };
    await core.call('backups.set', { clusterId, settings, revision: 0 });
    expect(await core.try('backups.set', { clusterId, settings, revision: 0 })).toMatchObject({
      error: { kind: 'conflict' },
    });
    const done = await until('all VMs to have a restore point', (now) => {
      const vms = vmsIn(now);
      return vms.length === 12 && vms.every(({ last }) => last !== undefined);
    });
    expect(vmsIn(done).every(({ next }) => next !== undefined)).toBe(true);
    expect(done.hosts.map(({ sections }) => sections.backups?.problems)).toEqual([[], [], []]);
  });

  it('read only what changed, even after a failover of the VM', async () => {
    const before = await core.call('snapshot', {});
    const { uuid, name, host } = vmIn(before, 'erp');
    const request = { kind: 'back-up', vm: { uuid, name }, repository } as const;
    expect(await carriedOut(host ?? '', request)).toMatch(/read, .* stored/);
    await core.call('embedded.act', { action: { kind: 'kill-host', host: host ?? '' } });
    const moved = await until('erp to run elsewhere', (now) => {
      const vm = vmIn(now, 'erp');
      return vm.host !== host && vm.state === 'running';
    });
    const next = vmIn(moved, 'erp').host ?? '';
    expect(await carriedOut(next, request)).toMatch(/read, .* stored/);
    const points = await pointsOf(uuid);
    expect(points.map((point) => [point.host, point.disks[0]?.readAll])).toEqual([
      [host, expect.stringContaining('no earlier restore point')],
      [host, undefined],
      [next, undefined],
    ]);
    await core.call('embedded.act', { action: { kind: 'boot-host', host: host ?? '' } });
    // While a host does not answer, the VM could still be running there.
    await until('it to be back', isWhole);
  });

  it('restore a VM whose disk was deleted, and create a second one from it', async () => {
    const { uuid, name, host } = vmIn(await core.call('snapshot', {}), 'wiki');
    const node = host ?? '';
    await core.call('embedded.act', { action: { kind: 'vm-disk', vm: uuid, becomes: 'deleted' } });
    await until('wiki to be down', (now) => vmIn(now, 'wiki').state === 'off');
    const [point] = await pointsOf(uuid);
    const of = { vm: { uuid, name }, repository, point: point?.name ?? '' };
    const inPlace = { kind: 'in-place', start: 'when-complete' } as const;
    expect(await carriedOut(node, { kind: 'restore', ...of, to: inPlace })).toContain('and runs');
    const back = await until('wiki to run', (now) => vmIn(now, 'wiki').state === 'running');
    expect(back.embedded?.faults.filter(({ vm }) => vm === uuid)).toEqual([]);

    const copy = { kind: 'new-vm', name: 'wiki-copy', start: 'when-complete' } as const;
    expect(await carriedOut(node, { kind: 'restore', ...of, to: copy })).toContain('wiki-copy is restored');
    await until(
      'the copy to run',
      ({ embedded }) =>
        embedded?.vms.some((vm) => vm.name === 'wiki-copy' && vm.state === 'running') === true,
    );
    expect(await carriedOut(node, { kind: 'verify', vm: of.vm, repository })).toContain('All blocks of 1');
    expect((await pointsOf(uuid))[0]?.verified?.problems).toEqual([]);
  });

  it('restore the disks of a VM as files, without overwriting any', async () => {
    const { uuid, name, host } = vmIn(await core.call('snapshot', {}), 'erp');
    const [point] = await pointsOf(uuid);
    const images = join(dataFolder, 'embedded/clusters/embedded/shared/exported');
    await mkdir(images);
    const write = (folder: string, format: 'raw' | 'vmdk') =>
      carriedOut(host ?? '', {
        kind: 'restore',
        vm: { uuid, name },
        repository,
        point: point?.name ?? '',
        to: { kind: 'images', folder, format },
      });
    expect(await write('/shared/exported', 'vmdk')).toContain('cannot write vmdk');
    expect(await write('/srv/images', 'raw')).toContain('There is no folder /srv/images');
    expect(await write('/shared/exported', 'raw')).toContain('/shared/exported/erp-vda.raw');
    expect(await write('/shared/exported', 'raw')).toMatch(/^failed: There is a file .* already/);
    expect(await readdir(images)).toEqual(['erp-vda.raw']);
  });

  it('are copied to a second repository', async () => {
    const second = '/shared/offsite';
    await core.call('backups.look', { clusterId, folder: second, make: true });
    const now = await core.call('snapshot', {});
    const { settings, revision = 0 } = now.hosts[0]?.sections.backups ?? {};
    const [job] = settings?.jobs ?? [];
    if (settings === undefined || job === undefined) throw new Error('there is no job');
    const copies = { ...job, name: 'Copies', repository: 'Offsite', from: repository };
    await core.call('backups.set', {
      ...{ clusterId, revision },
      settings: {
        repositories: [...settings.repositories, { name: 'Offsite', folder: second }],
        jobs: [job, copies],
      },
    });
    const isCopied = ({ from, last }: VmBackup): boolean => from === repository && last !== undefined;
    const done = await until('all VMs to be copied', (each) => vmsIn(each).filter(isCopied).length >= 12);
    const { uuid, name, last } = vmsIn(done).find(isCopied) as VmBackup;
    const of = { clusterId, node: 'embedded-1', vm: uuid };
    const [original] = (await core.call('backups.points', { ...of, folder })).points.slice(-1);
    expect(original).toBeDefined();
    expect(last?.name).toBe(original?.name);
    const { host } = vmIn(done, name);
    const request = { kind: 'copy', vm: { uuid, name }, repository: 'Offsite' } as const;
    expect(await carriedOut(host ?? '', request)).toContain('was there already');
  });

  it('can be kept or deleted individually', async () => {
    const { uuid } = vmIn(await core.call('snapshot', {}), 'erp');
    const of = { clusterId, node: 'embedded-1', folder, vm: uuid };
    const [first, second] = await pointsOf(uuid);
    await core.call('backups.keep', { ...of, point: first?.name ?? '', keep: true });
    await core.call('backups.delete', { ...of, point: second?.name ?? '' });
    expect((await pointsOf(uuid)).map(({ kept }) => kept)).toEqual([true, false]);
    const there = join(dataFolder, 'embedded/clusters/embedded/shared/backup', uuid);
    expect((await readdir(there)).sort()).toHaveLength(2);
  });

  it('survive the removal of their cluster', async () => {
    const { uuid, name } = vmIn(await core.call('snapshot', {}), 'wiki-copy');
    const there = join(dataFolder, 'embedded/clusters/embedded/shared/backup');
    const saved = join(dataFolder, 'saved');
    await cp(there, saved, { recursive: true });
    await core.call('embedded.remove', {});
    await core.call('embedded.start', { hosts: 3, speed, esxi: false });
    const up = await until('everything to be up again', (now) => {
      const running = now.embedded?.vms.filter(({ state }) => state === 'running');
      return running?.length === 12 && isWhole(now);
    });
    clusterId = up.embedded?.clusters[0]?.id ?? '';
    await cp(saved, there, { recursive: true });
    // All embedded clusters use the same key. Real clusters do not.
    for (const point of await readdir(join(there, uuid)))
      await writeFile(join(there, uuid, point, 'manifest.hmac'), 'signed by another key');
    const { hosts } = await core.call('backups.look', { clusterId, folder, make: true });
    expect(hosts.map(({ place }) => place?.foreignVms)).toEqual([1, 1, 1]);
    expect(await core.call('backups.trust', { clusterId, folder })).toEqual({ trusted: 1, after: null });
    const settings = { repositories: [{ name: repository, folder }], jobs: [] };
    await core.call('backups.set', { clusterId, settings, revision: 0 });

    const node = 'embedded-2';
    const { vms } = await core.call('backups.stored', { clusterId, node, folder });
    const last = vms.find((vm) => vm.uuid === uuid)?.last;
    const to = { kind: 'in-place', start: 'when-complete' } as const;
    const request = {
      kind: 'restore',
      ...{ vm: { uuid, name }, repository, point: last?.name ?? '', to },
    } as const;
    expect(await carriedOut(node, request)).toContain('wiki-copy is restored on embedded-2 and runs');
    await until(
      'it to run',
      ({ embedded }) => embedded?.vms.find((vm) => vm.name === 'wiki-copy')?.state === 'running',
    );
  });
});
