import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { keysForHosts, newSheetKey } from '../../../vault/keys.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { nameAt } from '../targets/repository/folder/folderDraft.ts';
import { saveVault } from '../targets/vault/settings.ts';
import { BackupScheduler } from './scheduler.ts';
import { setBackupSettings } from './settings.ts';

const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
const at = (day: number, hour: number, minute = 0) => new Date(2026, 11, day, hour, minute).getTime();
const pointAt = (time: number) => ({ name: nameAt(time), at: time, consistency: 'clean', stored: 1 });

/** A job copies from 22:00 to 06:00. */
async function keeperWith(works) {
  const folder = await mkdtemp(join(tmpdir(), 'minime-keeper-'));
  const fake = new FakeHost(folder);
  const site = { asked: [], last: undefined, disk: undefined, backedUp: at(1, 2) };
  fake.define(uuid, 'web');
  fake.host.clock.elapsed = () => fake.now;
  fake.backupWork = async (name, params) => {
    site.asked.push({ ...params, name });
    if (name !== 'survey')
      return { problems: [], points: 1, made: true, read: 1, sent: 1, deleted: 0, ...works[name]?.(site) };
    const { last, disk } = params.folder === 'vault://far' ? site : { last: pointAt(site.backedUp) };
    return {
      id: params.folder,
      size: 1,
      free: 0,
      clones: true,
      perDay: 0,
      users: [],
      disk,
      vms: [{ uuid, name: 'web', points: 1, last }],
    };
  };
  const job = {
    name: 'Away',
    repository: 'far',
    from: 'Main',
    limit: 0,
    verify: 'no',
    vms: { kind: 'all', except: [] },
    retention: backupDefaults.retention,
    schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: ['22:00'], until: '06:00' },
  };
  await setBackupSettings(
    fake.host,
    {
      repositories: [
        { name: 'Main', folder: '/srv/backup' },
        { name: 'far', folder: 'vault://far' },
      ],
      jobs: [job],
    },
    { revision: 0, by: 'admin' },
  );
  await saveVault(fake.host, 'far', {
    store: { kind: 'folder', address: '/srv/far' },
    mode: 'locked',
    retention: { days: 30, months: 0 },
    uploadMbit: 0,
    keys: await keysForHosts(newSheetKey(), 1),
    exposed: [],
    proofs: [],
  });
  const scheduler = await BackupScheduler.begin(fake.host);
  onTestFinished(async () => {
    await scheduler.stop();
    await rm(folder, { recursive: true, maxRetries: 20, retryDelay: 50 });
  });
  const shown = () => readBackupStatus(fake.host);
  const look = async (time: number) => {
    fake.now = time;
    await scheduler.look();
    await expect
      .poll(async () => (await shown()).tasks.every(({ endedAt }) => endedAt !== undefined))
      .toBe(true);
    return await shown();
  };
  return { site, look, asked: (wanted) => site.asked.filter(({ name }) => name === wanted) };
}

it('a long copy waits for its hours, gets a short turn and then longer ones, and goes on the next night', async () => {
  const { look, asked } = await keeperWith({ 'copy-to-vault': () => ({ unfinished: 0.4 }) });
  for (const time of [at(1, 12), at(1, 22), at(1, 22, 11), at(2, 5, 30), at(2, 6, 1)]) await look(time);
  expect(await look(at(2, 22))).toMatchObject({ vms: [{ unfinished: 0.4, failures: 0 }], problems: [] });
  expect(asked('copy-to-vault').map(({ pauseAt }) => pauseAt)).toEqual([
    at(1, 22, 10),
    at(1, 23, 11),
    at(2, 6),
    at(2, 22, 10),
  ]);
  expect((await look(at(16, 12))).problems).toMatchObject([{ id: 'restore-points-not-copied' }]);
});

it('locks are extended without any new backup, and what the check finds is a problem until it is gone', async () => {
  let problems = ['Objects were hidden.'];
  const { site, look, asked } = await keeperWith({ 'tend-vault': () => ({ problems }) });
  site.last = pointAt(site.backedUp);
  await expect
    .poll(async () => (await look(at(1, 12))).problems)
    .toMatchObject([{ id: 'vault-at-risk', cause: problems[0] }]);
  problems = [];
  await expect.poll(async () => (await look(at(2, 12))).problems).toEqual([]);
  await expect
    .poll(() => look(at(3, 12)).then(() => asked('tend-vault')))
    .toMatchObject([true, true, false].map((probes) => ({ renew: [uuid], probes })));
});

it('a probe that a host could not join is repeated daily, and is a problem only after two weeks', async () => {
  let found = {};
  const { site, look, asked } = await keeperWith({ 'tend-vault': () => found });
  site.last = pointAt(site.backedUp);
  const shownAt = async (day: number) => {
    const vaultOf = ({ repositories }) => repositories[1].vault;
    await expect.poll(async () => vaultOf(await look(at(day, 12)))?.checkedAt).toBe(at(day, 12));
    const shown = await look(at(day, 12));
    return { ...vaultOf(shown), risk: shown.problems.find(({ id }) => id === 'vault-at-risk')?.cause };
  };
  await shownAt(1);
  found = { untried: 'n2 could not try' };
  for (const day of [9, 10])
    expect(await shownAt(day)).toMatchObject({ probedAt: at(1, 12), risk: undefined });
  expect((await shownAt(16)).risk).toContain('not confirmed. n2 could not try');
  found = { problems: ['It is not locked.'], isBypassed: true };
  expect(await shownAt(17)).toMatchObject({ probedAt: at(1, 12), isBypassed: true });
  found = {};
  const mended = await shownAt(18);
  expect([mended.probedAt, mended.isBypassed, mended.risk]).toEqual([at(18, 12), undefined, undefined]);
  expect(asked('tend-vault').every(({ probes }) => probes)).toBe(true);
});

it('the disk of last week is due at once, but not late', async () => {
  const { site, look } = await keeperWith({});
  Object.assign(site, { backedUp: at(9, 2), last: pointAt(at(9, 2)), disk: 'one' });
  await look(at(9, 12));
  Object.assign(site, { last: pointAt(at(2, 2)), disk: 'two' });
  const { vms, repositories } = await look(at(9, 13));
  expect(vms).toMatchObject([{ dueSince: at(8, 22), late: false }]);
  expect(repositories[1].vault.disks).toEqual({ one: at(9, 2), two: at(2, 2) });
});
