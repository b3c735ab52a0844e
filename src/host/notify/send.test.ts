import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../contract/errors.ts';
import { readJournal } from '../history/journal.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { fencingFailedMessage } from './message.ts';
import { notify, sendTest } from './send.ts';
import { setNotifications } from './settings.ts';

let folder: string;
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-notify-'));
  fake = new FakeHost(folder);
  await setNotifications(
    fake.host,
    { email: { to: ['ops@example.net'] }, webhook: { url: 'https://hooks.example.net/x' } },
    { revision: 0, by: 'anna@desk' },
  );
});
afterEach(() => rm(folder, { recursive: true }));

const failures = async () =>
  (await readJournal(fake.host)).events
    .filter(({ kind }) => kind === 'notification-failed')
    .map(({ subject, until }) => [subject, until === undefined]);

describe('a notification', () => {
  it('is sent on every configured channel', async () => {
    await notify(fake.host, fencingFailedMessage('n2'));
    expect(fake.mails.map(({ to, subject }) => [to, subject])).toEqual([
      [['ops@example.net'], '[lab] n2 could not be fenced: its VMs stay down.'],
    ]);
    expect(fake.posts).toMatchObject([
      { kind: 'fencing-failed', cluster: { id: 'c1', name: 'lab' }, host: 'n1' },
    ]);
    expect(await failures()).toEqual([]);
  });

  it('is retried if a channel fails, and does not hold up the other one', async () => {
    let tries = 0;
    fake.onPost = async () => {
      tries += 1;
      if (tries < 3) throw new MinimeError({ kind: 'unreachable', message: 'not now' });
    };
    await notify(fake.host, fencingFailedMessage('n2'));
    expect([tries, fake.mails.length, fake.posts.length]).toEqual([3, 1, 1]);
    expect(await failures()).toEqual([]);
  });

  it('is sent even if the cluster engine does not answer at first, as in the middle of a failover', async () => {
    const { engine } = fake.host;
    fake.host.engine = { ...engine };
    let tries = 0;
    fake.host.engine.documents = (prefix) => {
      tries += 1;
      if (tries > 2) return engine.documents(prefix);
      return Promise.reject(new MinimeError({ kind: 'unreachable', message: 'not now' }));
    };
    await notify(fake.host, fencingFailedMessage('n2'));
    expect([fake.mails.length, fake.posts.length]).toEqual([1, 1]);
  });

  it('causes an event if it cannot be sent, which ends when one gets through again', async () => {
    fake.onMail = () => Promise.reject(new MinimeError({ kind: 'unsupported', message: 'no sendmail' }));
    await notify(fake.host, fencingFailedMessage('n2'));
    await notify(fake.host, fencingFailedMessage('n3'));
    expect(await failures()).toEqual([['e-mail', true]]);
    fake.onMail = () => Promise.resolve();
    await notify(fake.host, fencingFailedMessage('n2'));
    expect(await failures()).toEqual([['e-mail', false]]);
  });

  it('is tried once if it is a test, and reports the result', async () => {
    let tries = 0;
    fake.onPost = () => {
      tries += 1;
      return Promise.reject(new MinimeError({ kind: 'tool-failed', message: 'HTTP status 404.' }));
    };
    expect(await sendTest(fake.host)).toEqual({
      email: { state: 'sent' },
      webhook: { state: 'failed', reason: 'HTTP status 404.' },
    });
    expect(tries).toBe(1);
    expect(await failures()).toEqual([]);
  });

  it('is not retried after a wrong login', async () => {
    let tries = 0;
    fake.onMail = () => {
      tries += 1;
      return Promise.reject(new MinimeError({ kind: 'auth-failed', message: 'no' }));
    };
    await notify(fake.host, fencingFailedMessage('n2'));
    expect(tries).toBe(1);
  });

  it('has the chosen form, and a test also pings', async () => {
    const ping = { url: 'https://monitor.example.net/x' };
    const settings = { email: null, webhook: 'keep', webhookForm: 'ntfy', ping } as const;
    await setNotifications(fake.host, settings, { revision: 1, by: 'anna@desk' });
    expect(await sendTest(fake.host)).toMatchObject({ webhook: { state: 'sent' }, ping: { state: 'sent' } });
    expect([fake.posts, fake.pings]).toEqual([[expect.stringMatching(/^Nothing has happened/)], [ping.url]]);
  });

  it('is not sent if no channel is configured', async () => {
    await setNotifications(fake.host, { email: null, webhook: null }, { revision: 1, by: 'anna@desk' });
    expect(await sendTest(fake.host)).toEqual({ email: { state: 'off' }, webhook: { state: 'off' } });
    expect([fake.mails, fake.posts]).toEqual([[], []]);
  });
});
