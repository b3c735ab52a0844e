import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { allSent } from '../cluster/notify/send.ts';
import { setNotifications } from '../cluster/notify/settings.ts';
import { hasFlag, setFlag } from '../cluster/run-files/flags.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { UnattendedNotifier } from './unattended.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-unattended-'));
});
afterEach(() => rm(folder, { recursive: true }));

it('notifies the admins once if there is no quorum for two minutes, and has the end reported', async () => {
  const fake = new FakeHost(folder);
  let minutes = 0;
  fake.host.clock = { ...fake.host.clock, elapsed: () => minutes * 60_000 };
  const settings = { email: { to: ['ops@example.net'] }, webhook: null };
  await setNotifications(fake.host, settings, { revision: 0, by: 'anna@desk' });
  const members = [
    { name: 'n1', nodeId: 1, online: true, pacemaker: { state: 'online' as const, dc: true } },
    { name: 'n2', nodeId: 2, online: false },
  ];
  fake.engine = { ...fake.engine, engine: 'running', quorate: false, waitsFor: 'n2', members };
  const notifier = new UnattendedNotifier(fake.host, 'n1', () => new Map());
  const mailsAt = async (at: number): Promise<number> => {
    minutes = at;
    await notifier.look();
    await allSent();
    return fake.mails.length;
  };
  expect([await mailsAt(2), await mailsAt(3), await mailsAt(4), await mailsAt(8)]).toEqual([0, 0, 1, 1]);
  expect(await hasFlag(fake.host, 'alarm-unshared')).toBe(true);
  fake.engine = { ...fake.engine, quorate: true };
  expect(await notifier.look()).toBe(true);
  expect([...fake.documents.keys()]).toContain('alarm-n1');
  expect(await hasFlag(fake.host, 'alarm-unshared')).toBe(false);
});

it('lets a rejoin give the all-clear that an earlier agent has held back', async () => {
  const fake = new FakeHost(folder);
  await setFlag(fake.host, 'alarm-unshared');
  const notifier = new UnattendedNotifier(fake.host, 'n1', () => new Map());
  expect([await notifier.look(), await notifier.look()]).toEqual([true, false]);
  expect(await hasFlag(fake.host, 'alarm-unshared')).toBe(false);
});

it('starts the engine again after a boot if only Corosync runs, and says so after two minutes', async () => {
  const fake = new FakeHost(folder);
  let minutes = 0;
  fake.host.clock = { ...fake.host.clock, elapsed: () => minutes * 60_000 };
  const settings = { email: { to: ['ops@example.net'] }, webhook: null };
  await setNotifications(fake.host, settings, { revision: 0, by: 'anna@desk' });
  const members = [{ name: 'n1', nodeId: 1, online: true }];
  fake.engine = { ...fake.engine, engine: 'running', quorate: true, members };
  const retry = vi.spyOn(fake.host.engine, 'retryStartup');
  const notifier = new UnattendedNotifier(fake.host, 'n1', () => new Map());
  for (minutes of [0, 2]) await notifier.look();
  await allSent();
  expect(retry).toHaveBeenCalledTimes(2);
  expect(JSON.stringify(fake.mails)).toContain('The cluster engine of n1 does not run');
});
