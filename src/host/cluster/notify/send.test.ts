import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type ErrorKind, MinimeError } from '../../../contract/errors.ts';
import { hourMs, minuteMs } from '../../../util/units.ts';
import { DeliveryError } from '../../ports/messenger.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { readJournal } from '../history/journal.ts';
import { type Backlog, mostLetters, withLetter } from './backlog.ts';
import { deliverWaiting } from './deliver.ts';
import { fencingFailedMessage } from './message.ts';
import { deliveryProblems } from './problems.ts';
import { seal } from './seal.ts';
import { notify, notifyThroughAgent, sendPing, sendTest } from './send.ts';
import { setNotifications, viewNotifications } from './settings.ts';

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

/** The agent's next look. */
async function after(ms: number): Promise<void> {
  fake.now += ms;
  await deliverWaiting(fake.host);
}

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

  it('can be left to the agent while the cluster engine hangs', async () => {
    const engine = { ...fake.host.engine, documents: () => new Promise(() => undefined) };
    await notifyThroughAgent({ ...fake.host, engine }, fencingFailedMessage('n2'));
    expect([fake.mails.length, fake.posts.length]).toEqual([0, 0]);
    await after(10_000);
    expect([fake.mails.length, fake.posts.length]).toEqual([1, 1]);
  });

  it('is retried if a channel fails, and does not hold up the other one', async () => {
    let tries = 0;
    fake.onPost = async () => {
      tries += 1;
      if (tries < 3) throw new MinimeError({ kind: 'unreachable', message: 'not now' });
    };
    await notify(fake.host, fencingFailedMessage('n2'));
    await after(10_000);
    await after(20_000);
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
    await after(10_000);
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
    await after(hourMs);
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

const tell = (title: string) => notify(fake.host, { kind: 'vms-down', title, lines: [] });
const failing = (kind: ErrorKind, hints: DeliveryError['hints'] = {}) =>
  vi.fn<() => Promise<void>>().mockRejectedValue(new DeliveryError({ kind, message: 'No.' }, hints));
const working = () => Promise.resolve();
const mailed = () => fake.mails.map(({ subject }) => subject.replace('[lab] ', ''));
const problems = async () =>
  (await deliveryProblems(fake.host, 'n1')).map(
    ({ severity, id, subject }) => `${severity} ${id} ${subject}`,
  );
const edit = (part: Partial<Parameters<typeof setNotifications>[1]>, revision = 1) =>
  setNotifications(
    fake.host,
    { email: { to: ['ops@example.net'] }, webhook: 'keep', ...part },
    { revision, by: 'anna@desk' },
  );
const reboot = () => rm(fake.host.paths.run, { recursive: true });

describe('messages that wait', () => {
  it('survive a reboot, are a problem after a while, and arrive once, in order, with their time', async () => {
    fake.onMail = failing('unreachable');
    await Promise.all(['one', 'two', 'three'].map(tell));
    expect(await problems()).toEqual([]);
    await reboot();
    await after(15 * minuteMs);
    expect(await problems()).toEqual(['error notifications-undelivered e-mail']);
    fake.onMail = working;
    await after(23 * hourMs);
    await after(minuteMs);
    expect(mailed()).toEqual(['one', 'two', 'three']);
    expect(fake.mails[0]?.text).toContain('Delayed: this happened 23 hours ago, at 2023-11-14 22:13 UTC.');
    expect([fake.posts.length, await problems(), await failures()]).toEqual([3, [], [['e-mail', false]]]);
  });

  it('are given up after a day, and the problem stays until a test passes', async () => {
    fake.onMail = failing('timeout');
    await tell('one');
    for (let hour = 0; hour < 24; hour++) await after(hourMs);
    expect((await readJournal(fake.host)).events).toContainEqual(
      expect.objectContaining({ text: 'n1 has given up sending 1 message by e-mail.', details: ['one'] }),
    );
    fake.onMail = working;
    await after(hourMs);
    expect([mailed(), await problems()]).toEqual([[], ['error notifications-undelivered e-mail']]);
    await sendTest(fake.host);
    expect(await problems()).toEqual([]);
  });

  it('honour Retry-After, even if more come', async () => {
    fake.onPost = failing('tool-failed', { retryAfterMs: 65_000 });
    await tell('one');
    fake.onPost = working;
    await after(64_000);
    await tell('two');
    expect(fake.posts).toEqual([]);
    await after(1000);
    expect(fake.posts).toMatchObject([{ text: '[lab] one', at: fake.now - 65_000 }, { text: '[lab] two' }]);
  });

  it('are not repeated after a final refusal, until the address is corrected', async () => {
    fake.onPost = failing('not-found');
    await tell('one');
    await edit({ summaryAt: '08:00' });
    await after(hourMs);
    expect(fake.onPost).toHaveBeenCalledTimes(1);
    expect(await problems()).toEqual(['error notifications-refused webhook']);
    expect(await readFile(join(fake.host.paths.state, 'outbox.json'), 'utf8')).not.toContain('example.net/x');
    fake.onPost = working;
    await edit({ webhook: { url: 'https://hooks.example.net/y' } }, 2);
    await after(1);
    expect([fake.posts.length, await problems()]).toEqual([1, []]);
  });

  it('cost one wrong login together, and end with their channel', async () => {
    fake.onMail = failing('unreachable');
    await Promise.all(['one', 'two'].map(tell));
    fake.onMail = failing('auth-failed');
    await after(minuteMs);
    await after(minuteMs);
    expect(fake.onMail).toHaveBeenCalledTimes(1);
    await edit({ email: null });
    await after(1);
    expect([await problems(), await failures()]).toEqual([[], [['e-mail', false]]]);
  });

  it('for one recipient neither delay nor repeat those to the others', async () => {
    const [ops, ben] = ['ops@example.net', 'ben@example.net'];
    await edit({ email: { to: [ops, ben] } });
    fake.onMail = ({ to }) => failing('tool-failed', to.includes(ops) ? { reached: [ops] } : {})();
    for (const title of '12345') await tell(title);
    fake.onMail = working;
    await after(minuteMs);
    expect(fake.mails.flatMap(({ to }) => to)).toEqual([ben, ben, ben, ben, ben]);
  });

  it('pass one that the server keeps choking on', async () => {
    fake.onMail = ({ subject }) => (subject.endsWith('one') ? failing('tool-failed')() : working());
    await tell('one');
    await tell('two');
    expect(mailed()).toEqual([]);
    await after(15 * minuteMs);
    expect([mailed(), await problems()]).toEqual([['two'], ['error notifications-undelivered e-mail']]);
  });

  it('need no system disk, are saved when it is back, and ignore a clock that is set back', async () => {
    await writeFile(fake.host.paths.state, 'no folder');
    fake.onMail = failing('unreachable');
    await tell('one');
    await rm(fake.host.paths.state);
    await after(1);
    await reboot();
    fake.onMail = working;
    await after(-hourMs);
    expect([mailed(), fake.posts.length]).toEqual([['one'], 1]);
  });

  it('are tried once if they cannot be kept at all', async () => {
    fake.host.exclusively = () => Promise.reject(new Error('no room for a lock'));
    await tell('one');
    expect([mailed(), fake.posts.length]).toEqual([['one'], 1]);
  });

  it('are limited to the first and the last', () => {
    let backlog: Backlog = { letters: [] };
    for (let at = 0; at < 500; at++)
      backlog = withLetter(backlog, { id: '', at, message: fencingFailedMessage('n2') });
    const times = backlog.letters.map(({ at }) => at);
    expect([times.length, times[0], times.at(-1)]).toEqual([mostLetters, 0, 499]);
  });
});

it('a refused ping is a warning, until another host pings', async () => {
  const url = 'https://monitor.example.net/x';
  await edit({ ping: { url } });
  fake.onPost = failing('not-found');
  await sendPing(fake.host, url);
  await after(minuteMs);
  expect(await problems()).toEqual(['warning notifications-ping-failing ping']);
  await after(10 * minuteMs);
  expect(await problems()).toEqual([]);
});

describe.each([
  'https://192.168.1.300/message?token=secret',
  'https://ntfy.example.net:80800/secret',
  'https://[1:2]/secret',
])('the address %s', (url) => {
  it('is not stored', async () => {
    await expect(edit({ ping: { url } })).rejects.toMatchObject({ kind: 'invalid-input' });
    expect((await viewNotifications(fake.host)).view.revision).toBe(1);
  });

  it('is a problem if an earlier release has stored it, and breaks nothing else', async () => {
    const stored = {
      email: { to: ['ops@example.net'] },
      webhook: { url },
      webhookForm: 'ntfy',
      editedAt: 1,
      editedBy: 'anna',
    };
    fake.documents.set('notifications-1', seal(JSON.stringify(stored), await fake.host.clusterKey()));
    await tell('one');
    await edit({ summaryAt: '08:00' });
    const shown = await viewNotifications(fake.host);
    expect([mailed(), shown.problems]).toMatchObject([
      ['one'],
      [{ id: 'notifications-invalid', subject: 'webhook' }],
    ]);
    expect(JSON.stringify(shown)).not.toContain('secret');
  });
});

it('a certificate that lacks lines is not stored', async () => {
  const webhook = '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----';
  await expect(edit({ certificates: { webhook } })).rejects.toThrow(
    'The certificate for the webhook is not valid.',
  );
});

describe('an alarm', () => {
  it('outlasts a proxy that refuses while the VM behind it is down', async () => {
    fake.onPost = failing('not-found', { mayPass: true });
    await tell('one');
    await tell('two');
    await after(1);
    expect(fake.onPost).toHaveBeenCalledTimes(2);
    expect(await problems()).toEqual(['error notifications-refused webhook']);
    fake.onPost = working;
    await after(minuteMs);
    expect([fake.posts, await problems()]).toMatchObject([
      [{ text: '[lab] one' }, { text: '[lab] two' }],
      [],
    ]);
  });

  it.each(['auth-failed', 'invalid-input'] as const)(
    'that was refused (%s) follows the next that passes',
    async (kind) => {
      fake.onMail = failing(kind);
      await tell('one');
      fake.onMail = working;
      await tell('two');
      await after(10_000);
      expect([mailed(), await problems()]).toEqual([['two', 'one'], []]);
    },
  );

  it('that a working channel refuses again is given up, and ends its problem', async () => {
    fake.onMail = ({ subject }) => (subject.endsWith('one') ? failing('invalid-input')() : working());
    await tell('one');
    await sendTest(fake.host);
    await after(10_000);
    expect(await problems()).toEqual([]);
    expect((await readJournal(fake.host)).events).toContainEqual(
      expect.objectContaining({ details: ['one'] }),
    );
  });

  it('outlasts a weekend without power, although the mail server boots after its host', async () => {
    fake.onMail = failing('unreachable');
    await tell('one');
    await reboot();
    await after(60 * hourMs);
    fake.onMail = working;
    await after(5 * minuteMs);
    expect(mailed()).toEqual(['one']);
  });
});
