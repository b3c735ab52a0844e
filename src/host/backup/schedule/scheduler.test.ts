import { cp, mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { BackupJob } from '../../../contract/backups/backup.ts';
import type { BackupWorkResult } from '../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { setNotifications } from '../../cluster/notify/settings.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { askForBackup } from './requests.ts';
import { BackupScheduler } from './scheduler.ts';
import { readBackupSettings, setBackupSettings } from './settings.ts';

const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
const pointName = '2026-12-17T02-00-00Z';
const nameAt = (time: number): string =>
  new Date(time)
    .toISOString()
    .replace(/\.\d+Z$/, 'Z')
    .replaceAll(':', '-');
const hour = 3_600_000;
const job: BackupJob = {
  ...{ name: 'All', repository: 'Main', limit: 0, verify: 'blocks', vms: { kind: 'all', except: [] } },
  schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: ['02:00'] },
  retention: { last: 3, days: 0, weeks: 0, months: 0, years: 0 },
};
const bootJob: BackupJob = { ...job, verify: 'boot' };

let folder: string;
let fake: FakeHost;
let scheduler: BackupScheduler;
/** Times of the VM's restore points in the repository. */
let points: number[];
let fails: MinimeError | undefined;
/** Why the repository cannot be read. */
let unmounted: MinimeError | undefined;
/** VMs that read from a restore point in the repository. */
let users: string[];
let finishing: () => Promise<unknown>;
/** What a verification of this point finds. */
let verdict: (point: string) => BackupWorkResult<'verify'>;
let boot: BackupWorkResult<'test-boot'>;
/** Time passes, and the clock shows it. */
let pass: (ms: number) => void;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-keeper-'));
  fake = new FakeHost(folder);
  fake.define(uuid, 'web');
  let elapsed = 0;
  fake.host.clock.elapsed = () => elapsed;
  pass = (ms) => {
    elapsed += ms;
    fake.now += ms;
  };
  points = [];
  users = [];
  fails = undefined;
  unmounted = undefined;
  verdict = (point) => ({ points: 1, problems: [{ point, problem: 'The disk vda is damaged.' }] });
  const summaries = () =>
    points
      .map((at, index) => ({
        name: nameAt(at),
        at,
        number: index + 1,
        consistency: 'clean' as const,
        stored: 1,
      }))
      .reverse();
  fake.backupWork = async (name, params) => {
    if (unmounted !== undefined) throw unmounted;
    if (name === 'survey') {
      const [last] = summaries();
      const vms =
        last === undefined
          ? []
          : [
              {
                uuid,
                name: 'web',
                points: points.length,
                oldestAt: points[0],
                last,
                pointNames: points.map(nameAt),
              },
            ];
      return {
        id: (params as { folder: string }).folder === '/srv/new' ? 'new' : 'r',
        size: 100,
        free: 50,
        clones: true,
        perDay: 0,
        vms,
        users,
      };
    }
    if (name === 'finish-restore') return await finishing();
    if (name === 'queue') return { ahead: 0 };
    if (name === 'verify') return verdict((params as { point?: string }).point ?? '');
    if (name === 'test-boot') return boot;
    if (fails !== undefined) throw fails;
    points.push(fake.now);
    return { point: summaries()[0], read: 1, points: points.length, deleted: 0 };
  };
  const settings = { repositories: [{ name: 'Main', folder: '/srv/backup' }], jobs: [job] };
  await setBackupSettings(fake.host, settings, { revision: 0, by: 'anna' });
  await setNotifications(
    fake.host,
    { email: { to: ['ops@example.net'] }, webhook: null },
    { revision: 0, by: 'anna' },
  );
  scheduler = await BackupScheduler.begin(fake.host);
});
afterEach(async () => {
  await scheduler.stop();
  // What the last tasks did is still being noted.
  await rm(folder, { recursive: true, maxRetries: 20, retryDelay: 50 });
});

const shown = async () => {
  const found = await readBackupStatus(fake.host);
  if (found === undefined) throw new Error('nothing is shown');
  return found;
};
/** Calls `look`, and waits until the tasks that it started have ended. */
const look = async (): Promise<void> => {
  await scheduler.look();
  await expect
    .poll(async () => (await shown()).tasks.every(({ endedAt }) => endedAt !== undefined))
    .toBe(true);
  await scheduler.look();
};

describe('the backup scheduler', () => {
  it('makes each due backup once, unless another host has made it meanwhile', async () => {
    await look();
    expect(points).toHaveLength(1);
    pass(24 * hour);
    points.push(fake.now - 60_000);
    await look();
    expect(points).toHaveLength(2);
    expect((await shown()).vms).toMatchObject([{ name: 'web', points: 2, failures: 0, late: false }]);
  });

  it('tells once that all restore points are gone, although it makes a new one', async () => {
    await look();
    pass(hour);
    await look();
    points = [];
    for (const _ of [1, 2]) {
      pass(hour);
      await look();
    }
    expect(points).toHaveLength(1);
    const text = 'All restore points of web are gone from Main.';
    await expect.poll(() => fake.mails.filter(({ subject }) => subject.includes(text))).toHaveLength(1);
    expect((await readJournal(fake.host)).events.filter((event) => event.text === text)).toHaveLength(1);
  });

  it.each([
    ['were deleted', '/srv/backup', [], 1],
    ['are there', '/srv/backup', undefined, 0],
    ['are in the folder that the name stood for before', '/srv/new', [], 0],
  ])('tells of a loss after a requested backup if the older points %s', async (_case, place, left, told) => {
    await look();
    pass(hour);
    await look();
    unmounted = new MinimeError({ kind: 'timeout', message: 'It does not answer.' });
    pass(hour);
    await look();
    unmounted = undefined;
    points = left ?? points;
    const settings = { repositories: [{ name: 'Main', folder: place }], jobs: [job] };
    await setBackupSettings(fake.host, settings, { revision: 1, by: 'anna' });
    const id = await askForBackup(
      fake.host,
      { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Main' },
      'anna',
    );
    await scheduler.takeRequests();
    await expect.poll(async () => (await shown()).tasks.find((task) => task.id === id)?.state).toBe('done');
    for (const _ of [1, 2]) {
      pass(hour);
      await look();
    }
    const { events } = await readJournal(fake.host);
    expect(events.filter(({ text }) => text.includes(' gone from '))).toHaveLength(told);
  });

  it('tells of a loss that only the memory of an earlier release shows', async () => {
    await look();
    await scheduler.stop();
    await rm(join(fake.host.paths.state, 'known-points'), { recursive: true });
    points = [];
    scheduler = await BackupScheduler.begin(fake.host);
    for (const _ of [1, 2]) {
      pass(hour);
      await look();
    }
    expect((await shown()).problems).toMatchObject([{ id: 'restore-points-lost' }]);
  });

  it.each([
    ['not-encrypted', [{ severity: 'warning', title: 'web: encrypted disks are stored in clear in Main' }]],
    ['unknown', [{ severity: 'info', title: 'web: encrypted disks may be stored in clear in Main' }]],
    ['encrypted', []],
  ])('judges the backup of an encrypted disk to storage that is %s', async (state, problems) => {
    const work = fake.backupWork;
    fake.backupWork = async (name, params) => {
      const result = (await work(name, params)) as { point: object };
      if (name === 'survey') return { ...result, encryption: { state, why: 'it is so' } };
      return { ...result, point: { ...result.point, encrypted: ['vda'] } };
    };
    await look();
    expect(await shown()).toMatchObject({ problems, repositories: [{ encryption: { state } }] });
  });

  it('backs up more VMs at a time as soon as an admin allows it', async () => {
    for (const digit of ['1', '2']) fake.define(uuid.replace('6', digit), `db-${digit}`);
    const work = fake.backupWork;
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    fake.backupWork = async (name, params) => {
      if (name === 'back-up') await ended;
      return await work(name, params);
    };
    const running: number[] = [];
    for (const perHost of [1, undefined]) {
      const { settings, revision } = await readBackupSettings(fake.host);
      await setBackupSettings(fake.host, { ...settings, perHost }, { revision, by: 'anna' });
      await scheduler.look();
      running.push((await shown()).tasks.filter(({ state }) => state === 'running').length);
    }
    end();
    expect(running).toEqual([1, 2]);
  });

  it('imports a VM as a task that no restore has to wait for', async () => {
    const work = fake.backupWork;
    const vm = { uuid: '11111111-2222-4333-8444-555555555555', name: 'db' };
    const from = { path: '/srv/db.ova', folder: '/srv/vms' };
    let [asked, onRestore]: [unknown, () => void] = [undefined, () => undefined];
    const restoring = new Promise<void>((resolve) => {
      onRestore = resolve;
    });
    fake.backupWork = async (name, params) => {
      if (name === 'restore') onRestore();
      if (name !== 'import') return await work(name, params);
      asked = params;
      await restoring;
      return { vm, findings: [{ title: 'Its TPM stays behind' }] };
    };
    const id = await askForBackup(fake.host, { kind: 'import', vm, from }, 'anna');
    await scheduler.takeRequests();
    const to = { kind: 'in-place', start: 'no' } as const;
    await askForBackup(fake.host, { kind: 'restore', vm, repository: 'Main', point: pointName, to }, 'anna');
    await look();
    expect(asked).toEqual({ ...from, newUuid: vm.uuid });
    expect((await shown()).tasks.find((task) => task.id === id)).toMatchObject({
      isImport: true,
      repository: from.path,
      result: expect.stringMatching(/^db is imported on .*Its TPM stays behind\.$/),
    });
  });

  it('learns what another host has backed up, even after the clock was set back', async () => {
    await look();
    pass(11 * 60_000);
    fake.now -= 48 * hour;
    points.push(fake.now);
    await scheduler.look();
    expect((await shown()).vms).toMatchObject([{ points: 2 }]);
  });

  it('does not repeat the backup of a VM that has just come from another host', async () => {
    const vm = fake.vms.get(uuid);
    fake.vms.delete(uuid);
    await look();
    pass(30_000);
    points.push(fake.now - 1000);
    if (vm !== undefined) fake.vms.set(uuid, vm);
    await look();
    expect(points).toHaveLength(1);
    expect((await shown()).vms).toMatchObject([{ points: 1 }]);
  });

  /** Leaves the VM to another host, which backs it up after `awayMs`. Returns what brings it back. */
  async function backedUpElsewhere(awayMs: number): Promise<() => void> {
    await look();
    fake.vms.delete(uuid);
    pass(awayMs);
    points.push(fake.now);
    await look();
    pass(1000);
    return () => fake.define(uuid, 'web');
  }

  it('shows the last restore point of a VM that is back, even if no backup is due', async () => {
    const bringBack = await backedUpElsewhere(1000);
    bringBack();
    await scheduler.look();
    expect((await shown()).vms).toMatchObject([{ points: 2, last: { at: points[1] } }]);
  });

  it('does not call a restored VM late because of what it knew before the VM left', async () => {
    const bringBack = await backedUpElsewhere(5 * 24 * hour);
    const work = fake.backupWork;
    const vm = { uuid, name: 'web' };
    fake.backupWork = async (name, params) => {
      if (name !== 'restore') return await work(name, params);
      bringBack();
      return { vm, disks: [], replaced: [], started: true };
    };
    const to = { kind: 'in-place', start: 'no' } as const;
    await askForBackup(fake.host, { kind: 'restore', vm, repository: 'Main', point: pointName, to }, 'anna');
    await scheduler.takeRequests();
    await expect.poll(async () => (await shown()).vms).toHaveLength(1);
    expect((await shown()).vms).toMatchObject([{ points: 2, late: false }]);
    expect(fake.mails).toEqual([]);
  });

  it('makes no backup that an admin has taken out of the job while it waited', async () => {
    const db = '11111111-2222-4333-8444-555555555555';
    fake.define(db, 'db');
    const inTurn = { ...(await readBackupSettings(fake.host)).settings, perHost: 1 };
    await setBackupSettings(fake.host, inTurn, { revision: 1, by: 'anna' });
    const work = fake.backupWork;
    const begun: unknown[] = [];
    fake.backupWork = async (name, params) => {
      if (name === 'back-up' && begun.push((params as { vm: string }).vm) === 1) {
        const vms = { kind: 'only' as const, vms: [uuid] };
        const settings = { ...inTurn, jobs: [{ ...job, vms }] };
        await setBackupSettings(fake.host, settings, { revision: 2, by: 'anna' });
        await scheduler.takeRequests();
      }
      return await work(name, params);
    };
    await look();
    expect(begun).toEqual([uuid]);
    expect((await shown()).tasks).toMatchObject([
      { vm: { uuid: db }, state: 'cancelled' },
      { state: 'done' },
    ]);
  });

  it('backs up to a repository that was added just before, on another host', async () => {
    await look();
    const { repositories, jobs } = (await readBackupSettings(fake.host)).settings;
    const { engine } = fake.host;
    const before = await engine.documents('backups-');
    const settings = { jobs, repositories: [...repositories, { name: 'Second', folder: '/srv/second' }] };
    await setBackupSettings(fake.host, settings, { revision: 1, by: 'anna' });
    const documents = engine.documents.bind(engine);
    let reads = 0;
    engine.documents = async (prefix) => (++reads <= 2 ? before : await documents(prefix));
    await askForBackup(
      fake.host,
      { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Second' },
      'anna',
    );
    await look();
    expect((await shown()).tasks).toContainEqual(
      expect.objectContaining({ repository: 'Second', state: 'done' }),
    );
  });

  it('does what an admin requests once, even if it looks for requests twice at the same time', async () => {
    const asked: string[] = [];
    const work = fake.backupWork;
    fake.backupWork = async (name, params) => {
      asked.push(name);
      return name === 'restore' ? { vm: { uuid, name: 'web' }, disks: [], replaced: [] } : work(name, params);
    };
    for (let round = 1; round <= 10; round++) {
      const ofVm = { vm: { uuid, name: 'web' }, repository: 'Main', point: '2026-12-17T02-00-00Z' };
      const to = { kind: 'in-place', start: 'no' } as const;
      await askForBackup(fake.host, { kind: 'restore', ...ofVm, to }, 'anna');
      await Promise.all([scheduler.takeRequests(), scheduler.takeRequests(), look()]);
      expect(asked.filter((name) => name === 'restore')).toHaveLength(round);
    }
  });

  it('does what an admin requests once, even if the agent ends before it could begin or just after', async () => {
    const wait = fake.host.clock.sleep.bind(fake.host.clock);
    // It waits for the settings with this repository.
    fake.host.clock.sleep = () => scheduler.stop();
    const request = { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Second' } as const;
    await askForBackup(fake.host, request, 'anna');
    const files = join(fake.host.paths.run, 'backup-requests');
    await cp(files, `${files}.kept`, { recursive: true });
    await scheduler.takeRequests();
    fake.host.clock.sleep = wait;
    for (let agents = 0; agents < 2; agents++) {
      scheduler = await BackupScheduler.begin(fake.host);
      await look();
      expect((await shown()).tasks.filter(({ by }) => by === 'anna')).toHaveLength(1);
      expect(await readdir(files)).toEqual([]);
      await scheduler.stop();
      await cp(`${files}.kept`, files, { recursive: true });
    }
  });

  it('notifies admins once when a VM cannot be backed up, and once when it can be again', async () => {
    fails = new MinimeError({ kind: 'storage', message: 'The repository is full.' });
    for (let tries = 0; tries < 5; tries++) {
      await look();
      pass(4 * hour);
    }
    expect((await shown()).problems).toMatchObject([{ id: 'vms-not-backed-up', cause: fails.info.message }]);
    await expect.poll(() => fake.mails.length).toBe(1);
    expect(fake.mails[0]?.text).toContain('No backup of web is known');
    fails = undefined;
    await look();
    await expect.poll(() => fake.mails.length).toBe(2);
    expect((await shown()).problems).toEqual([]);
    const { events } = await readJournal(fake.host);
    expect(events.filter(({ kind }) => kind === 'backups-failing')).toMatchObject([
      { until: expect.any(Number) as number },
    ]);
  });

  it('notifies admins if no backup begins because the repository cannot be used', async () => {
    unmounted = new MinimeError({ kind: 'not-found', message: 'Nothing is mounted in /srv/backup.' });
    await look();
    expect((await shown()).problems).toMatchObject([{ id: 'backup-repository-unusable' }]);
    pass(7 * hour);
    await look();
    const cause = unmounted.info.message;
    expect((await shown()).problems).toMatchObject([{ id: 'vms-not-backed-up', cause }, { cause }]);
    await expect.poll(() => fake.mails.length).toBe(1);
    unmounted = undefined;
    pass(hour);
    await look();
    await expect.poll(() => fake.mails.length).toBe(2);
    expect((await shown()).problems).toEqual([]);
  });

  it('learns from a failed request that the repository is gone, and soon that it is back', async () => {
    await look();
    unmounted = new MinimeError({ kind: 'not-found', message: 'Nothing is mounted in /srv/backup.' });
    fails = unmounted;
    await askForBackup(fake.host, { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Main' }, 'anna');
    await scheduler.takeRequests();
    await expect.poll(async () => (await shown()).repositories[0].error).toMatchObject({ kind: 'not-found' });
    unmounted = undefined;
    pass(61_000);
    await look();
    expect((await shown()).repositories[0].error).toBeUndefined();
  });

  it('copies the disks of a VM that runs from its restore point, and reports a failure', async () => {
    const below = [`/srv/backup/${uuid}/2026-12-17T02-00-00Z/vda.raw`];
    const vm = fake.vms.get(uuid);
    const disk = { target: 'vda', device: 'disk', optional: false, below } as const;
    if (vm !== undefined) Object.assign(vm, { state: 'running', spec: { ...vm.spec, disks: [disk] } });
    users = [uuid];
    finishing = () => Promise.reject(new MinimeError({ kind: 'storage', message: 'The disk is full.' }));
    await look();
    expect((await shown()).problems).toMatchObject([{ id: 'restore-unfinished', subject: 'web' }]);
    finishing = () => {
      if (vm !== undefined) vm.spec = { ...vm.spec, disks: [] };
      return Promise.resolve({ points: 1, problems: [] });
    };
    await look();
    expect((await shown()).problems).toHaveLength(1);
    pass(hour);
    // The repository was read just before the copy ended.
    await look();
    users = [];
    await look();
    expect((await shown()).problems).toEqual([]);
    expect((await shown()).tasks.filter(({ kind }) => kind === 'finish-restore')).toHaveLength(2);
  });

  it('reports that a VM does not boot until a test succeeds, whatever is backed up or verified in between', async () => {
    const settings = { repositories: [{ name: 'Main', folder: '/srv/backup' }], jobs: [bootJob] };
    await setBackupSettings(fake.host, settings, { revision: 1, by: 'anna' });
    verdict = () => ({ points: 1, problems: [] });
    boot = { at: 0, outcome: 'failed', text: 'It stopped within 9 s.' };
    const week = async (): Promise<void> => {
      await look();
      pass(8 * 24 * hour);
      await look();
      await look();
    };
    await week();
    expect((await shown()).problems).toMatchObject([{ id: 'backup-does-not-boot', cause: boot.text }]);
    await scheduler.look();
    expect((await shown()).problems).toHaveLength(1);
    boot = { at: 0, outcome: 'booted', text: 'Its guest agent answered after 9 s.' };
    await week();
    expect((await shown()).problems).toEqual([]);
  });

  it('verifies the latest restore point once a week, and reports damage', async () => {
    await look();
    pass(8 * 24 * hour);
    await look();
    await look();
    expect((await shown()).problems).toMatchObject([{ id: 'backup-damaged', subject: 'web' }]);
  });

  it('does not report damage of an earlier restore point as that of the latest', async () => {
    await look();
    const problem = 'The disk vda is damaged.';
    verdict = () => ({ points: 2, problems: [{ point: '2026-12-16T02-00-00Z', problem }] });
    await askForBackup(fake.host, { kind: 'verify', vm: { uuid, name: 'web' }, repository: 'Main' }, 'anna');
    await look();
    const { problems, tasks } = await shown();
    expect(tasks[0]).toMatchObject({ kind: 'verify', error: { message: 'The disk vda is damaged.' } });
    expect(problems).toEqual([]);
  });

  it('reports damage even if a backup was made during the verification, then verifies the next point', async () => {
    await look();
    const work = fake.backupWork;
    const verified: string[] = [];
    const request = { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Main' } as const;
    fake.backupWork = async (name, params) => {
      if (name !== 'verify') return await work(name, params);
      verified.push((params as { point: string }).point);
      if (verified.length === 1) {
        pass(hour);
        await askForBackup(fake.host, request, 'anna');
        await scheduler.takeRequests();
        while ((await shown()).vms[0]?.last?.at !== fake.now) await sleep(5);
      }
      return await work(name, params);
    };
    pass(8 * 24 * hour);
    for (let minutes = 0; minutes < 3; minutes++) await look();
    expect((await shown()).problems).toMatchObject([{ id: 'backup-damaged', subject: 'web' }]);
    expect(verified).toEqual(points.slice(1).map(nameAt));
  });

  it('notifies admins again if something else is wrong with the backups of a VM', async () => {
    await look();
    // Day by day: after a leap, the VM would be reported as late until its backup has ended.
    for (let day = 0; day < 7; day++) {
      pass(24 * hour);
      await look();
    }
    await look();
    await expect.poll(() => fake.mails.length).toBe(1);
    expect(fake.mails[0]?.text).toContain('damaged');
    fails = new MinimeError({ kind: 'storage', message: 'The repository is full.' });
    for (let tries = 0; tries < 5; tries++) {
      pass(24 * hour);
      await look();
    }
    await expect.poll(() => fake.mails.length).toBe(2);
    expect(fake.mails[1]?.text).toContain('The repository is full.');
  });

  it('notifies admins if the first backup of a VM never gets its turn', async () => {
    fails = new MinimeError({ kind: 'busy', message: 'Another program is backing up this VM.' });
    for (let day = 0; day < 4; day++) {
      await look();
      pass(24 * hour);
    }
    await look();
    expect((await shown()).problems).toMatchObject([{ id: 'vms-not-backed-up', cause: fails.info.message }]);
    await expect.poll(() => fake.mails.length).toBe(1);
  });

  it('reports a VM that runs with damaged data until it is restored again', async () => {
    const below = [`/srv/backup/${uuid}/${pointName}/vda.raw`];
    const vm = fake.vms.get(uuid);
    const disk = { target: 'vda', device: 'disk', optional: false, below } as const;
    if (vm !== undefined) Object.assign(vm, { state: 'running', spec: { ...vm.spec, disks: [disk] } });
    finishing = () => {
      const damage = 'The disk vda is damaged.';
      if (vm !== undefined) vm.spec = { ...vm.spec, disks: [], damage };
      return Promise.resolve({ points: 1, problems: [damage] });
    };
    await look();
    await expect.poll(() => fake.mails.length).toBe(1);
    await scheduler.stop();
    scheduler = await BackupScheduler.begin(fake.host);
    await look();
    expect((await shown()).problems).toMatchObject([{ id: 'vm-runs-with-damaged-data', subject: 'web' }]);
    expect(fake.mails).toHaveLength(1);
    const work = fake.backupWork;
    fake.backupWork = async (name, params) => {
      if (name !== 'restore') return await work(name, params);
      if (vm !== undefined) vm.spec = plainSpec;
      return { vm: { uuid, name: 'web' }, disks: [], replaced: [], started: true };
    };
    const to = { kind: 'in-place', start: 'no' } as const;
    const restore = {
      kind: 'restore',
      vm: { uuid, name: 'web' },
      repository: 'Main',
      point: pointName,
      to,
    } as const;
    await askForBackup(fake.host, restore, 'anna');
    await look();
    expect((await shown()).problems).toEqual([]);
  });

  it('reports nothing good of a VM with damaged data that has just left', async () => {
    await look();
    const vm = fake.vms.get(uuid);
    if (vm !== undefined) vm.spec = { ...vm.spec, damage: 'The disk vda is damaged.' };
    await look();
    await expect.poll(() => fake.mails.length).toBe(1);
    fake.vms.delete(uuid);
    await look();
    expect((await shown()).problems).toEqual([]);
    // The same VM comes back, and is repaired here.
    if (vm !== undefined) fake.vms.set(uuid, vm);
    await look();
    await expect.poll(() => fake.mails.length).toBe(2);
    if (vm !== undefined) vm.spec = plainSpec;
    await look();
    await expect.poll(() => fake.mails.length).toBe(3);
    expect(fake.mails.map(({ subject }) => /backed up again/.test(subject))).toEqual([false, false, true]);
  });

  it('begins even if the disk does not return what this host remembers', async () => {
    await scheduler.stop();
    // Any failure but a missing file, such as a bad block.
    await mkdir(join(fake.host.paths.state, 'backups.json'), { recursive: true });
    scheduler = await BackupScheduler.begin(fake.host);
    await scheduler.look();
    expect((await shown()).vms).toMatchObject([{ name: 'web' }]);
  });

  it('verifies the other VMs if one has no restore point and one cannot be verified', async () => {
    const [db, mail] = ['11111111-2222-4333-8444-555555555555', '22222222-2222-4333-8444-555555555555'];
    fake.vms.delete(uuid);
    fake.define(db, 'db');
    fake.define(mail, 'mail');
    fake.define(uuid, 'web');
    const work = fake.backupWork;
    fake.backupWork = async (name, params) => {
      const { vm } = params as { vm?: string };
      if (name === 'back-up' && vm === db) throw new MinimeError({ kind: 'storage', message: 'No room.' });
      if (name === 'verify' && vm === mail)
        throw new MinimeError({ kind: 'tool-failed', message: 'Killed.' });
      const result = await work(name, params);
      if (name !== 'survey') return result;
      const { vms } = result as BackupWorkResult<'survey'>;
      return { ...(result as object), vms: vms.flatMap((each) => [each, { ...each, uuid: mail }]) };
    };
    await look();
    pass(8 * 24 * hour);
    for (let minutes = 0; minutes < 4; minutes++) await look();
    const damaged = (await shown()).problems.filter(({ id }) => id === 'backup-damaged');
    expect(damaged).toMatchObject([{ subject: 'web' }]);
  });
});
