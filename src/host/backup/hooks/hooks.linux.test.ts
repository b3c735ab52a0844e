import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { BackupJob } from '../../../contract/backups/backup.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { aborted } from '../../../util/time.ts';
import { linuxHooks } from '../../adapters/linux/hooks/linuxHooks.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { systemClock } from '../../ports/clock.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { BackupMemory } from '../schedule/memory.ts';
import { BackupScheduler } from '../schedule/scheduler.ts';
import { setBackupSettings } from '../schedule/settings.ts';
import { RepositoryUsers, useOf } from './repositoryUsers.ts';

const [web, db] = ['6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', '7f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6f'];
const pointName = '2026-12-17T02-00-00Z';
const job: BackupJob = {
  ...{ name: 'All', repository: 'Main', limit: 0, verify: 'no', vms: { kind: 'all', except: [] } },
  schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: ['02:00'] },
  retention: { last: 3, days: 0, weeks: 0, months: 0, years: 0 },
};

let folder: string;
let fake: FakeHost;
let scheduler: BackupScheduler;
let backUp: (signal: AbortSignal) => Promise<void>;
let made: Map<string, object>;

const at = (name: string): string => join(folder, name);
const hook = (name: string, script: string, mode = 0o755): Promise<void> =>
  writeFile(join(at('hooks'), name), `#!/bin/sh\ncd ${folder}\n${script}\n`, { mode });
const logging = 'echo $1 $BACKUP_VM $BACKUP_RESULT $BACKUP_IN_USE >>log';
const logged = async (): Promise<string[]> =>
  (await readFile(at('log'), 'utf8').catch(() => '')).trim().split('\n');
const shown = async () => (await readBackupStatus(fake.host)) ?? expect.unreachable();
const soon = <T>(read: () => Promise<T>) => expect.poll(read, { interval: 10, timeout: 10_000 });
const untilClosed = (): Promise<void> => soon(async () => (await logged()).at(-1)).toMatch(/^after-job/);

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-hooks-'));
  await mkdir(at('hooks'), { mode: 0o755 });
  await writeFile(at('mounted'), '');
  fake = new FakeHost(folder);
  fake.define(web, 'web');
  fake.host.backupHooks = linuxHooks(at('hooks'));
  fake.host.clock.sleep = (ms, signal) => systemClock.sleep(ms, signal);
  backUp = () => Promise.resolve();
  made = new Map();
  fake.host.backupWork.do = (async (
    name: string,
    { vm }: { vm: string },
    options: { signal: AbortSignal },
  ) => {
    if (!existsSync(at('mounted')))
      throw new MinimeError({ kind: 'not-found', message: 'It is not mounted.' });
    const vms = [...made].map(([uuid, last]) => ({ uuid, name: 'vm', points: 1, last }));
    if (name === 'survey') return { id: 'r', size: 100, free: 50, clones: true, perDay: 0, vms, users: [] };
    await backUp(options.signal);
    made.set(vm, { name: pointName, at: fake.now, consistency: 'clean', stored: 1 });
    return { point: made.get(vm), read: 1, points: 1, deleted: 0 };
  }) as never;
  const settings = { repositories: [{ name: 'Main', folder: '/srv/backup', atOnce: 1 }], jobs: [job] };
  await setBackupSettings(fake.host, settings, { revision: 0, by: 'anna' });
  scheduler = await BackupScheduler.begin(fake.host);
});
afterEach(async () => {
  await scheduler.stop();
  await rm(folder, { recursive: true, maxRetries: 20, retryDelay: 50 });
});

describe('the hooks of a job', () => {
  it('mount the repository before it is opened, surround each VM, and may leave it unmounted', async () => {
    fake.define(db, 'db');
    await rm(at('mounted'));
    await hook(
      'disk',
      `case $1 in before-job) touch mounted;; after-job) rm mounted;; esac; env >$1; ${logging}`,
    );
    await scheduler.look();
    await untilClosed();
    expect(await logged()).toEqual([
      ...['before-job', 'before-vm web', 'after-vm web done'],
      ...['before-vm db', 'after-vm db done', 'after-job done no'],
    ]);
    const variables = (await readFile(at('after-vm'), 'utf8')).split('\n');
    for (const wanted of ['JOB=All', 'PLACE=/srv/backup', `VM_UUID=${db}`, `POINT=${pointName}`])
      expect(variables).toContain(`BACKUP_${wanted}`);
    expect(variables.filter((line) => line.startsWith('VITEST'))).toEqual([]);
    await soon(async () => (await shown()).repositories[0]?.error?.kind).toBe('not-found');
    await scheduler.look();
    expect(await shown()).toMatchObject({ problems: [], tasks: [{ state: 'done' }, { state: 'done' }] });
  });

  it('are no longer said to run while the backup waits for something else', async () => {
    await hook('db', logging);
    let hasBegun = false;
    backUp = (signal) => {
      hasBegun = true;
      return aborted(signal).then(() => undefined);
    };
    await scheduler.look();
    await soon(async () => hasBegun).toBe(true);
    await scheduler.look();
    expect((await shown()).tasks.map(({ state, waitsFor }) => waitsFor ?? state)).toEqual(['running']);
  });

  it.each([
    ['before-job', ['before-job', 'after-job failed no']],
    ['before-vm', ['before-job', 'before-vm web', 'after-vm web failed', 'after-job failed no']],
  ])('prevent the backup if one fails in %s, and are closed', async (phase, lines) => {
    await hook('db', `${logging}; [ $1 != ${phase} ] || { echo No socket >&2; exit 3; }`);
    await scheduler.look();
    await untilClosed();
    expect(await logged()).toEqual(lines);
    expect(made.size).toBe(0);
    await scheduler.look();
    const message = `The hook db exited with 3 in the phase ${phase}. Its last line: No socket`;
    expect(await shown()).toMatchObject({
      tasks: [{ state: 'failed', error: { message } }],
      vms: [{ failures: 1 }],
    });
  });

  it('cannot undo a restore point, and all close in reverse order although one fails', async () => {
    await hook('a', 'echo $1 a >>log');
    await hook('b', 'echo b >>log; case $1 in after-*) exit 1;; esac');
    await scheduler.look();
    await soon(async () => (await shown()).tasks[0]?.warnings).toEqual([
      'The hook b exited with 1 in the phase after-vm.',
      'The hook b exited with 1 in the phase after-job.',
    ]);
    expect((await logged()).join()).toBe('before-job a,b,before-vm a,b,b,after-vm a,b,after-job a');
    expect(await shown()).toMatchObject({
      tasks: [{ state: 'done' }],
      vms: [{ failures: 0, last: { name: pointName } }],
      problems: [{ id: 'backup-hook-failed' }],
    });
  });

  it.each(['the backup', 'a hook'])('close after a cancel during %s', async (during) => {
    backUp = async (signal) => {
      await writeFile(at('begun'), '');
      await aborted(signal);
      signal.throwIfAborted();
    };
    await hook('db', `${logging}; [ "$1 ${during}" != "before-vm a hook" ] || { touch begun; sleep 60; }`);
    await scheduler.look();
    await soon(async () => existsSync(at('begun'))).toBe(true);
    scheduler.cancel((await shown()).tasks[0]?.id ?? '');
    await untilClosed();
    expect((await logged()).slice(2)).toEqual(['after-vm web cancelled', 'after-job cancelled no']);
  });

  it('are closed by the next agent if this one dies', async () => {
    await hook('db', logging);
    let left = '';
    backUp = async () => void (left = await readFile(at('state/backups.json'), 'utf8'));
    await scheduler.look();
    await untilClosed();
    await scheduler.stop();
    await rm(at('log'));
    await writeFile(at('state/backups.json'), left);
    scheduler = await BackupScheduler.begin(fake.host);
    await scheduler.look();
    await soon(async () => (await BackupMemory.read(fake.host)).hooks.owed).toEqual([]);
    expect(await logged()).toEqual(['after-vm web interrupted', 'after-job interrupted no']);
  });

  it('learn that another host still uses the repository', async () => {
    fake.engine.members.push({ name: 'n2', nodeId: 2, online: true });
    const config = async () => fake.config && { ...fake.config, nodeName: 'n2' };
    await new RepositoryUsers({ ...fake.host, config }).announce(['Main']);
    await hook('disk', logging);
    await scheduler.look();
    await untilClosed();
    expect((await logged()).at(-1)).toBe('after-job done elsewhere');
    expect(await useOf(fake.host, 'Main')).toBe('elsewhere');
    expect(await useOf({ ...fake.host, config }, 'Main')).toBe('here');
  });
});

describe('a hook', () => {
  const call = { phase: 'before-job', variables: {}, signal: new AbortController().signal } as const;

  it('is ended at its time limit, with all that it has started', async () => {
    await hook('slow', 'mkfifo alive; sleep 60 >alive & echo waiting; wait');
    const running = linuxHooks(at('hooks')).run('slow', { ...call, limitMs: 500 });
    await soon(async () => existsSync(at('alive'))).toBe(true);
    // This read ends when the last writer has.
    await readFile(at('alive'));
    expect(await running).toEqual({ failure: 'did not end within 0.5 s', output: 'waiting' });
  });

  it('is not run, but reported, if others could have changed it', async () => {
    await hook('open', logging);
    await chmod(at('hooks/open'), 0o775);
    await hook('text', logging, 0o644);
    await hook('old.dpkg-old', logging);
    await symlink('/bin/true', at('hooks/link'));
    await scheduler.look();
    expect((await shown()).problems.map(({ subject, cause }) => `${subject}: ${cause}`)).toEqual([
      'link: It is a link. Replace it with a script that calls the program.',
      'open: Others than root can write to it.',
      'text: It is not executable.',
    ]);
    await soon(async () => made.size).toBe(1);
    expect(existsSync(at('log'))).toBe(false);
    await chmod(at('hooks'), 0o1777);
    const refused = `Others than root can write to ${at('hooks')}.`;
    expect(await linuxHooks(at('hooks')).list()).toContainEqual({ name: 'text', refused });
  });
});
