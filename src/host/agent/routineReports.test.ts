import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { VmBackup } from '../../contract/backups/backupStatus.ts';
import { MinimeError } from '../../contract/errors.ts';
import { dayMs, GiB, hourMs } from '../../util/units.ts';
import { hostStatusWith, type Monitored, statusWith, vmNamed } from '../api/monitoring/testing/statuses.ts';
import { readJournal } from '../cluster/history/journal.ts';
import { allSent } from '../cluster/notify/send.ts';
import { setNotifications } from '../cluster/notify/settings.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { backupSummary } from './backupSummary.ts';
import { RoutineReports } from './routineReports.ts';

const morning = new Date(2026, 0, 10, 7, 0).getTime();
const vm = (name: string, more: Partial<VmBackup> = {}): VmBackup => ({
  ...{
    uuid: name,
    name,
    job: 'Nightly',
    repository: 'NAS',
    points: 1,
    interval: dayMs,
    late: false,
    failures: 0,
  },
  last: { name: '2026-01-10T02-00-00Z', at: morning - 5 * hourMs, consistency: 'clean', stored: 1 },
  ...more,
});

let folder: string;
let fake: FakeHost;
const online = (...names: string[]): void => {
  const members = ['n1', 'n2'].map((name, index) => ({
    name,
    nodeId: index + 1,
    online: names.includes(name),
  }));
  fake.engine = { ...fake.engine, engine: 'running', quorate: true, members };
  fake.config = fake.config && { ...fake.config, nodeName: names[0] ?? '' };
};
/** What n2 reports. All is well on n1, which has no VMs. */
const reporting = (change: (sections: Monitored) => unknown = () => undefined): void => {
  const call = async (name: string) => {
    if (!fake.engine.members.some((one) => one.name === name && one.online)) throw new Error('no answer');
    return hostStatusWith((sections) => {
      sections.system.nodeName = name;
      Object.assign(sections.cluster, { members: fake.engine.members, links: [] });
      if (name === 'n2') change(sections);
      else [sections.vms.vms, sections.backups.vms] = [[], []];
    });
  };
  Object.assign(fake.host.peers, { call });
};
/** n2 has 0.3.0. */
const earlier = (...vms: VmBackup[]): void => {
  const now = { ...fake.host.peers };
  const call = async (...asked: Parameters<typeof now.call>) => {
    if (asked[0] !== 'n2') return await now.call(...asked);
    if (asked[1] === 'backup.status') return { status: { vms, repositories: [] } };
    throw new MinimeError({ kind: 'unsupported', message: 'unknown call' });
  };
  Object.assign(fake.host.peers, { call });
};
/** Both hosts look, each with a new agent. */
const look = async (): Promise<void> => {
  await Promise.all(['n1', 'n2'].map((self) => new RoutineReports(fake.host, self).look()));
  await allSent();
};

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-reports-'));
  fake = new FakeHost(folder);
  fake.now = morning;
  online('n1', 'n2');
  reporting();
  const ping = { url: 'https://monitor.example.net/x' };
  const settings = { email: { to: ['ops@example.net'] }, webhook: null, ping, summaryAt: '08:00' };
  await setNotifications(fake.host, settings, { revision: 0, by: 'anna@desk' });
});
afterEach(() => rm(folder, { recursive: true }));

describe('the ping', () => {
  it('is sent by one host while all is well', async () => {
    await look();
    expect(fake.pings).toEqual(['https://monitor.example.net/x']);
  });

  it.each<[string, () => unknown]>([
    ['a host is gone', () => online('n2')],
    [
      'a host does not answer',
      () =>
        reporting(() => {
          throw new Error('no');
        }),
    ],
    ['a VM has crashed', () => reporting(({ vms }) => vms.vms.push(vmNamed('db', { state: 'crashed' })))],
    ['there is no quorum', () => Object.assign(fake.engine, { quorate: false })],
    ['a backup is late on a host of 0.3.0', () => earlier(vm('web', { late: true }))],
    ['a backup is damaged there', () => earlier(vm('web', { damage: 'A block differs.' }))],
  ])('stops if %s', async (_case, spoil) => {
    spoil();
    await look();
    expect(fake.pings).toEqual([]);
  });

  it('continues while a host in maintenance is off', async () => {
    online('n2');
    reporting(({ policy }) => Object.assign(policy.maintenance, { n1: { since: 0 } }));
    await look();
    expect(fake.pings).toHaveLength(1);
  });

  it('continues beside a host of 0.3.0 whose backups are good', async () => {
    earlier(vm('web'));
    await look();
    expect(fake.pings).toHaveLength(1);
  });

  it('causes one event for as long as it fails', async () => {
    fake.onPost = () => Promise.reject(new MinimeError({ kind: 'unreachable', message: 'not now' }));
    await look();
    await look();
    const { events } = await readJournal(fake.host);
    expect(events.filter(({ kind }) => kind === 'notification-failed')).toMatchObject([{ subject: 'ping' }]);
  });
});

describe('the summary', () => {
  it('is sent once a day, even if another host becomes the first member', async () => {
    await look();
    expect(fake.mails).toEqual([]);
    fake.now += hourMs;
    await look();
    online('n2');
    await look();
    expect(fake.mails.map(({ subject }) => subject)).toEqual(['[lab] Backups: 1 VM, no problems.']);
    // No host ran at that time for three days.
    fake.now += 3 * dayMs + 5 * hourMs;
    await look();
    await look();
    expect(fake.mails.slice(1).map(({ subject }) => subject)).toEqual([
      '[lab] Backups: 1 host did not report.',
    ]);
    expect([...fake.documents.keys()].filter((name) => name.startsWith('summary-'))).toHaveLength(1);
  });

  it('names what is wrong first, and counts each VM and repository once', () => {
    const nas = { name: 'NAS', folder: '/nas', id: 'a', size: 100 * GiB, free: 40 * GiB };
    const error = { kind: 'storage', message: 'It is not mounted.' } as const;
    const usb = { name: 'USB', folder: '/usb', error };
    const copy = vm('web', { job: 'Copy', from: 'NAS', late: true, error });
    const hosts = [
      { host: 'n1', status: { vms: [vm('web'), copy], repositories: [nas, usb] } },
      { host: 'n2', status: { vms: [vm('db'), vm('new', { last: undefined })], repositories: [nas] } },
      { host: 'n3' },
    ];
    const reports = hosts.map(({ host, status }) =>
      status === undefined
        ? { host, error }
        : { host, status: hostStatusWith(({ backups }) => Object.assign(backups, status)) },
    );
    const judged = { ...statusWith(), vms: [], reports };
    expect(backupSummary(judged, morning)).toEqual({
      kind: 'backup-summary',
      title: 'Backups: 2 of 3 VMs need attention.',
      lines: [
        'n3 did not report: the backups of its VMs are not known.',
        'web (job Copy) has no recent restore point. The latest is 5 hours old. It is not mounted.',
        'new (job Nightly) has no restore point yet.',
        '2 VMs backed up in the last 24 hours.',
        'Repository NAS: 40 GiB of 100 GiB free.',
        'Repository USB on n1: It is not mounted.',
      ],
    });
  });
});
