import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readSystem } from '../../api/sections/system.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { allSent } from '../../cluster/notify/send.ts';
import { setNotifications } from '../../cluster/notify/settings.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { fullFolder } from '../../testing/fullFolder.ts';
import { collectEvents } from './collectEvents.ts';
import { noteSystemDisk } from './noteSystemDisk.ts';
import { notePaused } from './paused.ts';

const GiB = 2 ** 30;
const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
let fake: FakeHost;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-system-disk-'));
  fake = new FakeHost(folder);
  await setNotifications(
    fake.host,
    { email: { to: ['ops@example.net'] }, webhook: null },
    { revision: 0, by: 'anna@desk' },
  );
});
afterEach(() => rm(folder, { recursive: true }));

const subjects = async (): Promise<string[]> => {
  await allSent();
  return fake.mails.map(({ subject }) => subject);
};
const free = (bytes: number): void => {
  fake.space = () => Promise.resolve({ size: 100 * GiB, free: bytes });
};

it('notifies the admins while a system disk fills up, once at each stage', async () => {
  free(20 * GiB);
  await noteSystemDisk(fake.host);
  expect(await subjects()).toEqual([]);
  expect((await readSystem(fake.host)).problems).toEqual([]);

  free(GiB / 2);
  await noteSystemDisk(fake.host);
  await noteSystemDisk(fake.host);
  free(0);
  await noteSystemDisk(fake.host);
  expect(await subjects()).toEqual([
    '[lab] The system disk of n1 is nearly full.',
    '[lab] The system disk of n1 is full.',
  ]);
  expect((await readSystem(fake.host)).problems).toMatchObject([
    { id: 'system-disk-full', severity: 'error' },
  ]);

  free(20 * GiB);
  await noteSystemDisk(fake.host);
  const { events } = await readJournal(fake.host);
  const about = events.filter(({ kind }) => kind === 'system-disk');
  expect(new Map(about.map(({ subject, until }) => [subject, until !== undefined]))).toEqual(
    new Map([
      ['full', true],
      ['nearly-full', true],
    ]),
  );
});

it('reports a system disk that has become read-only', async () => {
  free(20 * GiB);
  fake.mounts = [{ folder: '/', fsType: 'ext4', source: '/dev/sda1', readOnly: true }];
  await noteSystemDisk(fake.host);
  expect(await subjects()).toEqual(['[lab] The system disk of n1 is read-only.']);
});

it('does not keep a host from notifying the admins of anything, once each', async () => {
  await collectEvents(fake.host);
  const disk = fullFolder(fake.host.paths.history);
  try {
    fake.define(web, 'web');
    Object.assign(fake.vms.get(web) ?? {}, { state: 'paused', pause: { reason: 'no-space', disks: [] } });
    fake.engine = { ...fake.engine, quorate: true, members: [{ name: 'n1', nodeId: 1, online: true }] };
    fake.now += 60_000;
    fake.happenings = [{ kind: 'fencing-failed', host: 'n2', at: fake.now - 20_000, detail: '' }];
    for (let times = 0; times < 2; times++) {
      await notePaused(fake.host);
      await collectEvents(fake.host);
    }
    expect(await subjects()).toEqual([
      '[lab] 1 VM is paused on n1.',
      '[lab] n2 could not be fenced: its VMs stay down.',
    ]);
    expect((await readJournal(fake.host)).events.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['vms-paused', 'fencing-failed']),
    );
  } finally {
    disk.stop();
  }
  // Once there is room again, the events are written.
  await collectEvents(fake.host);
  const text = await readFile(join(fake.host.paths.history, 'events.json'), 'utf8');
  expect(text).toContain('fencing-failed');
});
