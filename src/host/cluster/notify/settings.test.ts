import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { readJournal } from '../history/journal.ts';
import { readChannels, setNotifications, viewNotifications } from './settings.ts';

const url = 'https://hooks.example.net/services/T0/very-secret';
const email = { to: ['ops@example.net'] };
let folder: string;
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-notify-'));
  fake = new FakeHost(folder);
});
afterEach(() => rm(folder, { recursive: true }));

const set = (revision: number, settings: Parameters<typeof setNotifications>[1]) =>
  setNotifications(fake.host, settings, { revision, by: 'anna@desk' });

describe('notification settings', () => {
  it('keep the webhook secret in what the cluster stores, shows and records', async () => {
    expect(await set(0, { email, webhook: { url } })).toBe(1);
    const { view, problems } = await viewNotifications(fake.host);
    const { events } = await readJournal(fake.host);
    for (const shown of [[...fake.documents.values()], view, events]) {
      expect(JSON.stringify(shown)).not.toContain('very-secret');
    }
    expect(view).toMatchObject({ email, webhook: { server: 'https://hooks.example.net' }, revision: 1 });
    expect(problems).toEqual([]);
    expect(await readChannels(fake.host)).toMatchObject({ email, webhook: { url } });
  });

  it('keep the webhook if only the rest is edited, and leave one document', async () => {
    await set(0, { email, webhook: { url } });
    await set(1, { email: null, webhook: 'keep' });
    expect(await readChannels(fake.host)).toMatchObject({ email: null, webhook: { url } });
    expect([...fake.documents.keys()]).toEqual(['notifications-2']);
  });

  it('reject the second of two edits of the same revision', async () => {
    await set(0, { email, webhook: null });
    await expect(set(0, { email: null, webhook: null })).rejects.toMatchObject({ kind: 'conflict' });
    expect(await readChannels(fake.host)).toMatchObject({ email });
  });

  it('are reported as a problem, and send nothing, if they were sealed with another key', async () => {
    await set(0, { email, webhook: { url } });
    fake.host.clusterKey = () => Promise.resolve(Buffer.alloc(32, 2));
    expect(await readChannels(fake.host)).toEqual({ email: null, webhook: null });
    const { problems, view } = await viewNotifications(fake.host);
    expect(problems.map(({ id }) => id)).toEqual(['notifications-unreadable']);
    // Needed to replace the settings.
    expect(view.revision).toBe(1);
  });
});

describe('a mail server, a ping and a summary', () => {
  const server = { host: 'smtp.example.net', port: 587, security: 'starttls', user: 'anna' } as const;
  const smtp = { ...server, password: 'very-secret' };
  const more = { webhookForm: 'slack', ping: { url }, summaryAt: '08:00' } as const;
  beforeEach(() => set(0, { email, smtp, webhook: { url }, ...more }));

  it('keep their secrets in what the cluster stores, shows and records', async () => {
    const { view } = await viewNotifications(fake.host);
    const { events } = await readJournal(fake.host);
    expect(JSON.stringify([[...fake.documents.values()], view, events])).not.toContain('very-secret');
    expect(view).toMatchObject({ smtp: server, ping: { server: 'https://hooks.example.net' } });
  });

  it('survive an edit by a console that does not know them', async () => {
    await set(1, { email: { to: ['ben@example.net'] }, webhook: 'keep' });
    expect(await readChannels(fake.host)).toMatchObject({ smtp, ...more });
  });

  it('can be removed', async () => {
    await set(1, { email, smtp: null, webhook: { url }, ping: null, summaryAt: null });
    const { view } = await viewNotifications(fake.host);
    expect(view).toMatchObject({ smtp: null, webhookForm: 'json', ping: null, summaryAt: null });
  });

  it('keep the password only for the same login', async () => {
    await set(1, { email, smtp: server, webhook: null });
    expect((await readChannels(fake.host)).smtp).toEqual(smtp);
    for (const other of [{ host: 'other.example.net' }, { port: 2525 }, { user: 'ben' }]) {
      const edit = set(2, { email, smtp: { ...server, ...other }, webhook: null });
      await expect(edit).rejects.toMatchObject({ kind: 'invalid-input' });
    }
  });
});
