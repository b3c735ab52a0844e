import { describe, expect, it } from 'vitest';
import { type BackupJob } from '../../../../contract/backups/backup.ts';
import { type SiteRecord } from '../../../../contract/backups/site.ts';
import { initialPolicy } from '../../../../contract/cluster/policy.ts';
import { dayMs } from '../../../../util/units.ts';
import { mayStillRun, type Proposal, propose, restoreOf, type StoredVm } from './proposal.ts';
import { recoveredJobs, recoveredNotifications, recoveredPolicy, withJobs } from './siteSettings.ts';

const now = 1000 * dayMs;
const job = (name: string, more: object = {}) =>
  ({
    name,
    repository: 'Backups',
    prunesOthers: true,
    schedule: { days: [1, 2, 3, 4, 5, 6, 7] },
    ...more,
  }) as BackupJob;
const vm = (uuid: string, daysOld = 0, more: Partial<StoredVm> = {}) =>
  ({
    uuid,
    name: uuid,
    repository: 'usb',
    last: { at: now - daysOld * dayMs },
    origin: { host: 'n1', site: 'lost' },
    ...more,
  }) as StoredVm;
const site = (vms: string[], more: Partial<SiteRecord> = {}): SiteRecord => ({
  ...{ id: 'lost', name: 'office', at: now, hosts: ['n1'], writtenTo: { id: 'first', folder: '/old' } },
  vms: vms.map((uuid) => ({ uuid, name: uuid, isOn: uuid !== 'template', autostart: uuid === 'web' })),
  ...more,
});
function proposal(
  vms: StoredVm[],
  sites: SiteRecord[] = [],
  present: string[] = [],
  siteId?: string,
): Proposal {
  const stored = vms.map((one) => ({ ...one, sites }));
  return propose({
    stored,
    lost: stored.filter(({ uuid }) => !present.includes(uuid)),
    present: present.map((uuid) => ({ uuid, name: uuid })),
    now,
    siteId,
  });
}
const said = ({ vms }: Proposal): string =>
  vms.map(({ uuid, doubt }) => (doubt ? `${uuid}:${doubt.kind}` : uuid)).join(' ');

describe('without a record of the site', () => {
  it('proposes the VMs whose backups continued, by their schedules', () => {
    const daily = vm('daily', 6, { recovery: { jobs: [job('all')] } });
    expect(
      said(proposal([vm('dc-2012', 400), vm('dc-2022'), vm('weekly', 6), daily, vm('future', -900)])),
    ).toBe('dc-2022 future weekly daily:ended dc-2012:ended');
    expect(said(proposal([vm('dc-2012', 400), vm('back')], [], ['back']))).toBe('dc-2012:ended');
    expect(said(proposal([vm('a', 90), vm('b', 91)]))).toBe('a b');
  });

  it('keeps their order, takes the latest point of each, and the later of two with one name', () => {
    const ranked = (rank: number) => ({ recovery: { rank, jobs: [job('all'), job(`of ${rank}`)] } });
    const found = proposal([
      vm('app'),
      vm('former', 1, { name: 'app' }),
      vm('web', 1, { repository: 'nas' }),
      vm('web', 0, ranked(1)),
      vm('dns', 0, ranked(0)),
    ]);
    expect(said(found)).toBe('dns web app former:name');
    expect(
      recoveredJobs(found, { repositories: [], jobs: [job('of 1')] }).map((one) => one.job),
    ).toMatchObject(['all', 'of 0'].map((name) => ({ name, repository: 'usb', prunesOthers: false })));
  });
});

describe('with a record', () => {
  it('goes by what the site had, whatever the age of a point', () => {
    const unlisted = vm('on-n2', 1, { origin: { host: 'n2', site: 'lost' } });
    const found = proposal(
      [vm('web'), vm('gone', 1), vm('template', 400), unlisted],
      [site(['web', 'template', 'scratch'])],
    );
    expect(said(found)).toBe('on-n2 web template gone:deleted');
    expect(found.withoutBackup).toEqual(['scratch']);
    expect(
      found.vms
        .slice(1, 3)
        .map((one) => restoreOf(one, { folder: '/', starts: true, autostart: true, objects: [] }).to),
    ).toMatchObject([
      { start: 'when-complete', autostart: true },
      { start: 'no', autostart: false },
    ]);
  });

  it('still proposes the rest when a recovery is continued weeks later', () => {
    const vms = [
      vm('web', 0, { origin: { host: 'n1', site: 'new' } }),
      vm('files', 20),
      vm('failing', 60),
      vm('gone', 21),
    ];
    const sites = [site(['web'], { id: 'new' }), site(['web', 'files', 'failing'], { at: now - 20 * dayMs })];
    expect(said(proposal(vms, sites, ['web']))).toBe('failing files gone:deleted');
  });

  it('does not propose a site that ended long before one without a record', () => {
    const vms = [vm('web', 0, { origin: { host: 'n1', site: 'older release' } }), vm('former', 90)];
    expect(said(proposal(vms, [site(['former'], { at: now - 90 * dayMs })]))).toBe('web former:ended');
  });

  it('after a second loss, also proposes what the second host had not backed up yet', () => {
    const vms = [vm('hourly', 0, { origin: { host: 'n1', site: 'new' } }), vm('weekly', 9)];
    const sites = [
      site(['hourly', 'weekly'], { id: 'new' }),
      site(['hourly', 'weekly'], { at: now - 5 * dayMs }),
    ];
    expect(said(proposal(vms, sites))).toBe('hourly weekly');
  });

  it('calls no VM deleted because of a record from the future', () => {
    expect(said(proposal([vm('web', -900), vm('newer')], [site(['web'], { at: now + 900 * dayMs })]))).toBe(
      'newer web',
    );
  });

  it('proposes a VM of VMware that has run on KVM since its last backup', () => {
    const vms = ['moved', 'stayed', 'template'].map((name) => vm(name, 1, { ofVmware: true }));
    expect(said(proposal(vms, [site(['moved', 'template'])]))).toBe('moved stayed:vmware template:vmware');
  });

  it('suspects that the latest of two unrelated sites still runs', () => {
    const vms = [vm('web', 1), vm('shop', 0, { origin: { host: 'n1', site: 'branch' } })];
    const sites = (ofLost: string[]) => [site(['shop'], { id: 'branch' }), site(ofLost, { at: now - dayMs })];
    expect(mayStillRun(proposal(vms, sites(['web'])))).toBe(true);
    expect(mayStillRun(proposal(vms, sites(['web']), [], 'lost'))).toBe(false);
    expect(mayStillRun(proposal(vms, sites(['web']), ['shop']))).toBe(false);
    expect(mayStillRun(proposal(vms, sites(['web', 'shop'])))).toBe(false);
  });

  it('is not misled by the record of the new host, or of another site', () => {
    const vms = [vm('web', 1), vm('fresh', 0, { origin: { host: 'n1', site: 'new' } })];
    const sites = [site(['fresh'], { id: 'new' }), site(['web'], { at: now - dayMs })];
    expect(said(proposal(vms, sites, ['fresh']))).toBe('web');
    expect(said(proposal(vms, sites))).toBe('fresh web:other-site');
    expect(said(proposal(vms, sites, [], 'lost'))).toBe('web fresh:other-site');
  });

  it.each([
    ['first', ['nightly >usb', 'copies usb>Away +/away']],
    ['its copy', ['nightly >Backups +/old', 'copies Backups>usb +/old']],
  ])('offers all jobs from the repository %s, wherever it is mounted', (repositoryId, right) => {
    const backups = {
      repositories: [
        { name: 'Backups', folder: '/old' },
        { name: 'Away', folder: '/away' },
      ],
      jobs: [job('nightly'), job('copies', { from: 'Backups', repository: 'Away' })],
    };
    const settings = { repositories: [{ name: 'usb', folder: '/new' }], jobs: [] };
    const jobs = recoveredJobs(
      proposal([vm('web', 0, { repositoryId })], [site(['web'], { backups })]),
      settings,
    );
    expect(
      jobs.map(({ job: { name, from = '', repository }, adds }) =>
        [`${name} ${from}>${repository}`, ...adds.map(({ folder }) => folder)].join(' +'),
      ),
    ).toEqual(right);
    expect(withJobs(settings, jobs).repositories).toHaveLength(2);
  });
});

it('gives the jobs of a site that comes from a vault the one repository that the admin has added', () => {
  const vault = { name: 'far', folder: 'vault://far' };
  const backups = {
    repositories: [{ name: 'Backups', folder: 'ssh://root@nas/old' }, vault],
    jobs: [job('nightly'), job('copies', { from: 'Backups', repository: 'far' })],
  };
  const found = proposal([vm('web', 0, { repository: 'far' })], [site(['web'], { backups })]);
  const settings = { repositories: [vault, { name: 'New', folder: '/mnt/new' }], jobs: [] };
  expect(recoveredJobs(found, settings)).toMatchObject([
    { job: { repository: 'New' }, adds: [] },
    { job: { from: 'New', repository: 'far' }, adds: [] },
  ]);
});

it('does not say of a VM whose restore points are all distrusted that it has no backup', () => {
  const found = proposal([vm('web')], [site(['web', 'db', 'scratch'])]);
  const stored = [...found.vms, vm('db', 0, { last: undefined, points: 3 })];
  expect(propose({ stored, lost: found.vms, present: [], now })).toMatchObject({
    withoutBackup: ['scratch'],
    unusable: ['db'],
  });
});

it('ties no VM to a host that is gone', () => {
  const vms = { web: { allowedHosts: ['gone'], preferredHosts: ['gone', 'n1'] } };
  expect(recoveredPolicy({ ...initialPolicy, rules: { vms, groups: [] } }, ['n1'], 0).rules.vms).toEqual({
    web: { preferredHosts: ['n1'] },
  });
});

it('leaves a channel off unless its secret is entered', () => {
  const smtp = { host: 'mail.example', port: 587, security: 'starttls', user: 'me' } as const;
  const view = {
    revision: 3,
    email: { to: ['a@mail.example'] },
    smtp,
    webhook: { server: 'https://chat.example' },
  };
  expect(recoveredNotifications(view, {})).toEqual({ email: null, smtp: null, webhook: null, ping: null });
  expect(recoveredNotifications(view, { password: 'p' })).toMatchObject({
    email: view.email,
    smtp: { ...smtp, password: 'p' },
  });
});
