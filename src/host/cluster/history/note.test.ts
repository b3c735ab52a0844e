import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { maxEvents } from '../../../contract/cluster/events.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { collectEvents } from '../../protection/sync/collectEvents.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { allSent } from '../notify/send.ts';
import { setNotifications } from '../notify/settings.ts';
import { keepEvents, readJournal } from './journal.ts';
import { noteEvent, noteOutage } from './note.ts';

let folder: string;
let fake: FakeHost;
let told: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-events-'));
  fake = new FakeHost(folder);
  told = [];
  const { config } = fake;
  if (config !== undefined) {
    fake.config = { ...config, dispatch: { port: 1, hosts: { n1: ['a'], n2: ['b'], n3: ['c'] } } };
  }
  fake.host.peers = {
    ...fake.host.peers,
    call: async (host) => {
      if (host === 'n3') throw new MinimeError({ kind: 'unreachable', message: 'down' });
      told.push(host);
      return {} as never;
    },
  };
});
afterEach(() => rm(folder, { recursive: true }));

const event = (text: string) => ({ kind: 'deployment', severity: 'info', text }) as const;
const texts = async (): Promise<string[]> => (await readJournal(fake.host)).events.map(({ text }) => text);

describe('what happens on a host', () => {
  it('is in its journal, and sent to the others, some of which are down', async () => {
    await (await noteEvent(fake.host, event('deployed'))).told;
    expect(await texts()).toEqual(['deployed']);
    expect(told).toEqual(['n2']);
  });

  it('displaces the oldest event when the journal is full', async () => {
    await noteEvent(fake.host, event('first'));
    const [first] = (await readJournal(fake.host)).events;
    const later = Array.from({ length: maxEvents }, (_, n) => ({
      ...(first as NonNullable<typeof first>),
      id: `00000000-0000-4000-8000-${String(n).padStart(12, '0')}`,
      at: fake.now + 1 + n,
      text: 'later',
    }));
    await keepEvents(fake.host, later);
    expect(await texts()).toEqual(later.map(({ text }) => text));
  });

  it('keeps an update or a drill for the monthly report, however many other events follow', async () => {
    await noteEvent(fake.host, { ...event('updated'), kind: 'update' });
    const [first] = (await readJournal(fake.host)).events;
    const later = Array.from({ length: maxEvents }, (_, n) => ({
      ...first,
      ...event('later'),
      id: crypto.randomUUID(),
      at: fake.now + 1 + n,
    }));
    await keepEvents(fake.host, later);
    expect(await texts()).toEqual([...later.slice(1).map(({ text }) => text), 'updated']);
  });

  it('is one event for as long as it lasts, sent to the others when it begins and ends', async () => {
    const failing = { kind: 'sync-failed', severity: 'error', host: 'n1', text: 'sync fails' } as const;
    await noteOutage(fake.host, failing, { over: true });
    await noteOutage(fake.host, failing);
    await noteOutage(fake.host, failing);
    fake.now += 60_000;
    await (await noteOutage(fake.host, failing, { over: true })).told;
    const { events } = await readJournal(fake.host);
    expect(events.map(({ until }) => until)).toEqual([fake.now]);
    expect(told).toEqual(['n2', 'n2']);
  });

  it('makes nothing fail if it cannot be written', async () => {
    await writeFile(join(folder, 'history'), 'no folder');
    await noteEvent(fake.host, event('deployed'));
    expect(told).toEqual([]);
  });
});

describe('what the cluster engine noticed', () => {
  it('is noted from the first look of this host onwards', async () => {
    const happened = (at: number) => ({ kind: 'host-lost', host: 'n2', at }) as const;
    fake.happenings = [happened(fake.now - 60_000)];
    await collectEvents(fake.host);
    expect(await texts()).toEqual([]);
    fake.happenings.push(happened(fake.now + 1000));
    fake.now += 20_000;
    await collectEvents(fake.host);
    await collectEvents(fake.host);
    expect(await texts()).toEqual(['n2 is no longer a member of the cluster.']);
  });

  it('ends the outage of a link that is up again, although its return was never logged', async () => {
    const ends = async () => (await readJournal(fake.host)).events.map(({ until }) => until);
    const look = async (connected: boolean) => {
      fake.engine = { ...fake.engine, links: [{ link: 0, peers: [{ peer: 'n2', connected }] }] };
      fake.now += 120_000;
      await collectEvents(fake.host);
    };
    await look(true);
    fake.happenings = [{ kind: 'link-lost', link: 0, peer: 'n2', at: fake.now + 1000 }];
    for (const connected of [false, false]) await look(connected);
    expect(await ends()).toEqual([undefined]);
    await look(true);
    expect(await ends()).toEqual([fake.now]);
  });

  it('is noted after the clock was set back, too', async () => {
    const hour = 3_600_000;
    fake.now += hour;
    await collectEvents(fake.host);
    fake.happenings = [{ kind: 'host-lost', host: 'n3', at: fake.now + 1000 }];
    fake.now += 60_000;
    await collectEvents(fake.host);
    fake.now -= hour;
    fake.happenings.push({ kind: 'host-lost', host: 'n2', at: fake.now + 1000 });
    const both = ['n3 is no longer a member of the cluster.', 'n2 is no longer a member of the cluster.'];
    for (const later of [60_000, hour]) {
      fake.now += later;
      await collectEvents(fake.host);
      expect(await texts()).toEqual(both);
    }
  });

  it('is reported to the admins if fencing failed, even if the engine does not answer at first', async () => {
    await setNotifications(
      fake.host,
      { email: { to: ['ops@example.net'] }, webhook: null },
      { revision: 0, by: 'anna@desk' },
    );
    await collectEvents(fake.host);
    const members = [{ name: 'n1', nodeId: 1, online: true }];
    fake.engine = { ...fake.engine, engine: 'running', quorate: true, members };
    fake.happenings = [{ kind: 'fencing-failed', host: 'n2', at: fake.now + 1000, detail: '' }];
    fake.now += 60_000;
    const { engine } = fake.host;
    fake.host.engine = { ...engine };
    fake.host.engine.state = () => Promise.reject(new MinimeError({ kind: 'unreachable', message: 'busy' }));
    await collectEvents(fake.host);
    fake.host.engine = engine;
    await collectEvents(fake.host);
    await collectEvents(fake.host);
    await allSent();
    expect(fake.mails.map(({ subject }) => subject)).toEqual([
      '[lab] n2 could not be fenced: its VMs stay down.',
    ]);
  });

  it('is noted although the clock was set back by hours since the last look', async () => {
    await collectEvents(fake.host);
    fake.now -= 2 * 60 * 60_000;
    fake.happenings = [{ kind: 'fencing-failed', host: 'n2', at: fake.now, detail: '' }];
    fake.now += 120_000;
    await collectEvents(fake.host);
    await collectEvents(fake.host);
    expect(await texts()).toEqual(['The fencing of n2 failed.']);
  });
});
