import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import type { Pause } from '../../../contract/vm/vm.ts';
import { PortabilityReader } from '../../protection/portability/reader.ts';
import { notePaused } from '../../protection/sync/paused.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { VmsReader } from '../sections/vms.ts';
import { resumeVms } from './resumeVms.ts';

const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const mail = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
const waiting = { signal: new AbortController().signal };
let folder = '';
let fake: FakeHost;
const pause = (uuid: string, reason: Pause['reason']): void => {
  const vm = fake.vms.get(uuid);
  if (vm !== undefined) Object.assign(vm, { state: 'paused', pause: { reason, disks: ['vda'] } });
};

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-resume-'));
  fake = new FakeHost(folder);
  fake.define(web, 'web');
  fake.define(mail, 'mail');
});
afterEach(() => rm(folder, { recursive: true }));

it('resumes paused VMs', async () => {
  pause(web, 'no-space');
  await resumeVms(fake.host, [web, mail], waiting);
  expect(fake.vms.get(web)?.state).toBe('running');
});

it('reports which VM was paused again, and which cannot be resumed', async () => {
  pause(web, 'no-space');
  pause(mail, 'busy');
  fake.onResume = (uuid) => pause(uuid, 'no-space');
  await expect(resumeVms(fake.host, [web, mail], waiting)).rejects.toMatchObject({
    info: {
      kind: 'conflict',
      message: '2 of 2 VMs could not be resumed on n1.',
      cause: expect.stringMatching(/web was paused again: its storage is full\./),
    },
  });
});

it('records one event while VMs are paused, and none for VMs that an admin paused', async () => {
  const events = async (): Promise<string[]> => {
    const { readJournal } = await import('../../cluster/history/journal.ts');
    return (await readJournal(fake.host)).events.map(
      ({ text, until }) => `${text}${until === undefined ? '' : ' over'}`,
    );
  };
  pause(mail, 'admin');
  await notePaused(fake.host);
  expect(await events()).toEqual([]);
  pause(web, 'no-space');
  await notePaused(fake.host);
  await notePaused(fake.host);
  expect(await events()).toEqual(['1 VM is paused on n1.']);
  fake.define(web, 'web');
  await notePaused(fake.host);
  expect(await events()).toEqual(['1 VM is paused on n1. over']);
});

it('reports the thin pools that hold disks of VMs', async () => {
  const source = { kind: 'block' as const, path: '/dev/vg0/web' };
  const vm = fake.vms.get(web);
  if (vm !== undefined)
    vm.spec = { ...plainSpec, disks: [{ target: 'vda', device: 'disk', optional: false, source }] };
  const pool = { name: '/dev/vg0/data', volumes: ['/dev/vg0/web'], size: 10_000, free: 1234 };
  fake.thinPools = () => Promise.resolve([pool, { ...pool, name: '/dev/vg0/other', volumes: [] }]);
  expect((await new VmsReader(fake.host, new PortabilityReader(fake.host)).read()).storage).toEqual([
    { folder: '/dev/vg0/data', source: '/dev/vg0/data', shared: false, space: { size: 10_000, free: 1200 } },
  ]);
});

it('reports the storage of VMs, and does not keep asking storage that does not answer', async () => {
  const nfs = { fsType: 'nfs4', readOnly: false };
  fake.mounts = [
    { folder: '/', fsType: 'ext4', source: '/dev/sda1', readOnly: false },
    { ...nfs, folder: '/srv/vms', source: 'nas:/vms' },
    { ...nfs, folder: '/dead', source: 'gone:/vms' },
  ];
  const disk = (path: string) => ({
    target: 'vda',
    device: 'disk' as const,
    optional: false,
    source: { kind: 'file' as const, path },
  });
  const vm = fake.vms.get(web);
  if (vm !== undefined) vm.spec = { ...plainSpec, disks: [disk('/srv/vms/a.qcow2'), disk('/dead/b.qcow2')] };
  const asked: string[] = [];
  fake.space = async (path) => {
    asked.push(path);
    if (path === '/dead') throw new MinimeError({ kind: 'timeout', message: 'No answer.' });
    return { size: 10_000, free: 1234 };
  };
  const reader = new VmsReader(fake.host, new PortabilityReader(fake.host));
  await reader.read();
  fake.now += 60_000;
  expect((await reader.read()).storage).toEqual([
    { folder: '/dead', source: 'gone:/vms', shared: true, space: null },
    { folder: '/srv/vms', source: 'nas:/vms', shared: true, space: { size: 10_000, free: 1200 } },
  ]);
  expect(asked.filter((path) => path === '/dead')).toHaveLength(1);
});
