import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Pause } from '../../../contract/vm/vm.ts';
import { allSent } from '../../cluster/notify/send.ts';
import { setNotifications } from '../../cluster/notify/settings.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { notePaused } from './paused.ts';

const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const mail = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
let folder = '';
let fake: FakeHost;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-paused-'));
  fake = new FakeHost(folder);
  fake.define(web, 'web');
  fake.define(mail, 'mail');
  await setNotifications(
    fake.host,
    { email: { to: ['ops@example.net'] }, webhook: null },
    { revision: 0, by: 'anna@desk' },
  );
});
afterEach(() => rm(folder, { recursive: true }));

const pause = (uuid: string, reason: Pause['reason']): void => {
  const vm = fake.vms.get(uuid);
  if (vm !== undefined) Object.assign(vm, { state: 'paused', pause: { reason, disks: [] } });
};

it.each([
  ['no-space', /storage is full.*Free space/s],
  ['io-error', /storage fails.*Repair its storage/s],
  ['fault', /guest has crashed or hangs\. (?!.*storage).*start it again/s],
] as const)('advises the admins what to do about VMs paused by %s', async (reason, advice) => {
  pause(web, reason);
  await notePaused(fake.host);
  await allSent();
  expect(fake.mails.map(({ text }) => text)).toEqual([expect.stringMatching(advice)]);
});

it('notifies the admins of a guest that crashes while others are paused because their storage is full', async () => {
  pause(web, 'no-space');
  await notePaused(fake.host);
  pause(mail, 'fault');
  await notePaused(fake.host);
  await notePaused(fake.host);
  await allSent();
  expect(fake.mails.map(({ text }) => /(\w+) is paused:/.exec(text)?.[1])).toEqual(['web', 'mail']);
});

it('does not make a host wait for a mail system that does not answer', async () => {
  let answer = (): void => undefined;
  const answered = new Promise<void>((resolve) => {
    answer = resolve;
  });
  fake.onMail = () => answered;
  pause(web, 'no-space');
  await notePaused(fake.host);
  expect(fake.mails).toEqual([]);
  answer();
  await allSent();
  expect(fake.mails).toHaveLength(1);
});
