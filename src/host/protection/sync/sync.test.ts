import { chmod, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { PassedDevice } from '../../../contract/vm/passedDevice.ts';
import type { VmState } from '../../../contract/vm/vm.ts';
import { decodeDefinition } from '../../cluster/quorum-disk/format.ts';
import { readLastSync } from '../../cluster/quorum-disk/syncMark.ts';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { readSyncState, withSyncShown } from '../../cluster/run-files/syncProgress.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { fullFolder } from '../../testing/fullFolder.ts';
import { sync } from './sync.ts';

const a = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const b = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
let folder = '';
let fake: FakeHost;
const disk = (): string => fake.disks[0]?.folder ?? '';
const definitions = (): Promise<string[]> => readdir(join(disk(), 'definitions'));

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-sync-'));
  fake = new FakeHost(folder);
  await mkdir(disk(), { recursive: true });
  fake.define(a, 'web "a" \u00dc');
  fake.define(b, 'b');
});
afterEach(async () => {
  await chmod(disk(), 0o755);
  await rm(folder, { recursive: true });
});

describe('sync', () => {
  it('writes only what changed', async () => {
    expect(await sync(fake.host)).toMatchObject({ written: 2, unchanged: 0, removed: 0, problems: [] });
    expect(await sync(fake.host)).toMatchObject({ written: 0, unchanged: 2 });
    fake.define(b, 'b', '<domain>changed</domain>');
    expect(await sync(fake.host)).toMatchObject({ written: 1 });
    expect(await definitions()).toEqual([`${a}.json`, `${b}.json`]);
    expect(await readLastSync(disk())).toBe(fake.now);
  });

  it('saves the definitions although the remembered autostart is damaged', async () => {
    await mkdir(fake.host.paths.state, { recursive: true });
    await writeFile(join(fake.host.paths.state, 'autostart.json'), '{');
    expect(await sync(fake.host)).toMatchObject({ written: 2 });
  });

  it('saves the other VMs if one cannot be read, and keeps the saved definition of that one', async () => {
    await sync(fake.host);
    const odd = fake.vms.get(a);
    if (odd !== undefined) odd.unreadable = 'It is odd.';
    fake.define(b, 'b', '<domain>changed</domain>');
    expect(await sync(fake.host)).toMatchObject({
      written: 1,
      removed: 0,
      problems: [{ id: 'definition-not-read', severity: 'warning', subject: 'web "a" \u00dc' }],
    });
    expect(await definitions()).toEqual([`${a}.json`, `${b}.json`]);
  });

  it('keeps what the disks of a VM were when it last ran: after a boot they may not be mounted', async () => {
    const known = { kind: 'file' as const, at: '/srv/vms/a.qcow2', type: 'nfs4' };
    const saved = async () => {
      await sync(fake.host);
      const verdict = decodeDefinition(
        await readFile(join(disk(), 'definitions', `${a}.json`)),
        await fake.host.clusterKey(),
      );
      return verdict.state === 'good' ? verdict.definition.content.devices : verdict;
    };
    const define = (state: VmState, devices: PassedDevice[], xml = '<domain/>'): void => {
      fake.define(a, 'a', xml);
      const vm = fake.vms.get(a);
      if (vm !== undefined) Object.assign(vm, { state, content: { xml, tpm: [], devices } });
    };
    define('running', [known]);
    expect(await saved()).toEqual([known]);
    define('shut-off', []);
    expect(await saved()).toEqual([known]);
    define('shut-off', [], '<domain>changed</domain>');
    expect(await saved()).toEqual([]);
    define('running', [known]);
    await saved();
    // Its disks were moved to local storage.
    define('running', []);
    expect(await saved()).toEqual([]);
  });

  it('saves a VM whose UUID matches no version of RFC 9562', async () => {
    fake.vms.clear();
    fake.define('b41d7c52-0f3e-c9a6-3d18-7e5f60a2c914', 'ledger');
    expect(await sync(fake.host)).toMatchObject({ written: 1, problems: [] });
    expect(await sync(fake.host)).toMatchObject({ unchanged: 1, problems: [] });
  });

  it('saves the other VMs if the disk does not return one definition', async () => {
    await sync(fake.host);
    await rm(join(disk(), 'definitions', `${a}.json`));
    await mkdir(join(disk(), 'definitions', `${a}.json`));
    fake.define(b, 'b', '<domain>changed</domain>');
    expect(await sync(fake.host)).toMatchObject({ written: 1, problems: [{ subject: 'web "a" \u00dc' }] });
  });

  it('removes the definition of a VM that the admin undefined, and keeps it aside', async () => {
    await sync(fake.host);
    fake.vms.delete(b);
    expect(await sync(fake.host)).toMatchObject({ removed: 1, problems: [] });
    expect(await definitions()).toEqual([`${a}.json`]);
    expect(await readdir(join(disk(), 'removed'))).toEqual([`${b}.json`]);
  });

  it('removes nothing while the hypervisor does not answer, and reports why', async () => {
    await sync(fake.host);
    const before = await readLastSync(disk());
    fake.reachable = false;
    fake.now += 1000;
    expect(await sync(fake.host)).toMatchObject({
      removed: 0,
      problems: [{ id: 'sync-failed', severity: 'error' }],
    });
    expect(await definitions()).toHaveLength(2);
    expect(await readLastSync(disk())).toBe(before);
  });

  it('retries once if the hypervisor is too busy to answer', async () => {
    fake.late = 1;
    expect(await sync(fake.host)).toMatchObject({ written: 2, problems: [] });
    fake.late = 2;
    expect(await sync(fake.host)).toMatchObject({
      problems: [{ id: 'sync-failed', title: 'virsh gave no answer.' }],
    });
  });

  it('does not accept the loss of all VMs at once', async () => {
    await sync(fake.host);
    fake.vms.clear();
    const report = await sync(fake.host);
    expect(report.problems.map(({ id }) => id)).toEqual(['definition-kept-many', 'definition-kept-many']);
    expect(await definitions()).toHaveLength(2);
    fake.now += 11 * 60_000;
    expect(await sync(fake.host)).toMatchObject({ removed: 2, problems: [] });
  });

  it('keeps the definitions of all VMs aside if libvirt has lost its configuration', async () => {
    const uuids = Array.from({ length: 60 }, (_, index) => `${10_000_000 + index}${a.slice(8)}`);
    for (const uuid of uuids) fake.define(uuid, uuid);
    await sync(fake.host);
    fake.vms.clear();
    await sync(fake.host);
    fake.now += 11 * 60_000;
    await sync(fake.host);
    expect(await readdir(join(disk(), 'removed'))).toHaveLength(62);
  });

  it('saves everything while the host has no room for its own files', async () => {
    const systemDisk = fullFolder(fake.host.paths.state);
    const { hypervisor } = fake.host;
    const vms = hypervisor.vms.bind(hypervisor);
    hypervisor.vms = async () => (await vms()).map((vm) => ({ ...vm, autostart: true }));
    try {
      expect(await sync(fake.host)).toMatchObject({
        written: 2,
        problems: [{ id: 'autostart-not-taken-over', severity: 'warning' }],
      });
      expect(await readFile(join(disk(), 'running.json'), 'utf8')).toContain(b);
      expect(await readSyncState(fake.host)).toMatchObject({ last: { written: 2 } });
    } finally {
      systemDisk.stop();
    }
  });

  it('replaces a definition that was tampered with', async () => {
    await sync(fake.host);
    const path = join(disk(), 'definitions', `${a}.json`);
    const evil = (await readFile(path, 'utf8')).replace('<domain>', '<domain>evil');
    await writeFile(path, evil);
    expect(await sync(fake.host)).toMatchObject({ written: 1 });
    expect(await readFile(path, 'utf8')).not.toContain('evil');
  });

  it('refuses the valid definition of another VM in its place', async () => {
    await sync(fake.host);
    const pathOf = (uuid: string): string => join(disk(), 'definitions', `${uuid}.json`);
    await writeFile(pathOf(a), await readFile(pathOf(b)));
    expect(await sync(fake.host)).toMatchObject({ written: 1 });
    expect(await readFile(pathOf(a), 'utf8')).toContain(a);
  });

  it('replaces a damaged run record only after the rejoin, which must notice it', async () => {
    await sync(fake.host);
    const path = join(disk(), 'running.json');
    await writeFile(path, 'damaged');
    fake.bootId = 'boot-2';
    await sync(fake.host);
    expect(await readFile(path, 'utf8')).toBe('damaged');
    await setFlag(fake.host, 'rejoined');
    await sync(fake.host);
    expect(await readFile(path, 'utf8')).toContain('boot-2');
  });

  it('removes half-written files that a crash left', async () => {
    await mkdir(join(disk(), 'tmp'), { recursive: true });
    await writeFile(join(disk(), 'tmp', a), '{"format":1');
    await sync(fake.host);
    expect(await readdir(join(disk(), 'tmp'))).toEqual([]);
  });

  it('reports that the disk is not mounted here, but only as a warning', async () => {
    fake.disks = [];
    expect(await sync(fake.host)).toMatchObject({
      written: 0,
      problems: [{ id: 'quorum-disk-not-here', severity: 'warning' }],
    });
    fake.disks = [{ home: 'n1', folder: join(folder, 'disk'), source: '', readOnly: false }];
  });

  it('is shown while it is in progress, and its result afterwards', async () => {
    const { engine } = fake.host;
    const seen: unknown[] = [];
    engine.publish = async () => void seen.push(await readSyncState(fake.host));
    expect(await readSyncState(fake.host)).toEqual({});
    const began = fake.now;
    const first = await sync(fake.host);
    fake.now += 1000;
    fake.reachable = false;
    const failed = await sync(fake.host);
    expect(seen).toEqual([{ runningSince: began }]);
    expect(await readSyncState(fake.host)).toEqual({ last: failed });
    expect(failed.at).toBe(first.at + 1000);
  });

  it('does not count as in progress for longer than half a minute if it was killed', async () => {
    await expect(
      withSyncShown(fake.host, async () => {
        fake.held.clear();
        fake.now += 30_000;
        throw new Error(JSON.stringify(await readSyncState(fake.host)));
      }),
    ).rejects.toThrow('{}');
  });

  it('publishes facts about this host for the peers', async () => {
    await sync(fake.host);
    expect(JSON.parse(fake.published.get('n1') ?? '')).toMatchObject({ format: 1, bridges: ['vmbr0'] });
  });

  it('has nothing to do on a host without a cluster', async () => {
    fake.config = undefined;
    await expect(sync(fake.host)).rejects.toMatchObject({ kind: 'not-found' });
  });
});
