import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { BackupSettings } from '../../../contract/backups/backup.ts';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { allSent } from '../../cluster/notify/send.ts';
import { setNotifications } from '../../cluster/notify/settings.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { BackupMemory } from './memory.ts';
import type { TaskProgress } from './tasks.ts';
import { TaskFactory } from './taskWorks.ts';

const vm = { uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'web' };
const repository = { name: 'Main', folder: '/srv/backup' };
const result = {
  point: { name: '2026-12-17T02-00-00Z', at: 1, consistency: 'clean' as const, stored: 1 },
  ...{ read: 1, points: 1, deleted: 0 },
};

describe('a backup to a repository with limits', () => {
  let fake: FakeHost;
  let settings: BackupSettings;
  /** What was asked for, and with which parameters. */
  let asked: [name: string, params: unknown][];
  /** How often it let backups to other repositories overtake it. */
  let asides: number;
  beforeEach(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-works-'));
    fake = new FakeHost(folder);
    fake.define(vm.uuid, vm.name);
    settings = { repositories: [repository], jobs: [] };
    asked = [];
    asides = 0;
    return () => rm(folder, { recursive: true });
  });
  const backUp = async (stop = new AbortController()): Promise<TaskProgress[]> => {
    const told: TaskProgress[] = [];
    const factory = new TaskFactory(fake.host, await BackupMemory.read(fake.host), () => settings);
    const work = factory.of({ kind: 'back-up', vm, repository: repository.name });
    await work(
      stop.signal,
      (progress) => told.push(progress),
      async (wait) => {
        asides++;
        await wait();
      },
    );
    return told;
  };

  const waits = new MinimeError({ kind: 'busy', message: 'This backup waits: 4 others come first.' });

  it('waits for its turn, however long that takes, and says so', async () => {
    let ahead = 60;
    fake.backupWork = async (name, params) => {
      asked.push([name, params]);
      if (name === 'queue') return { ahead: --ahead };
      if (ahead >= 4) throw waits;
      return result;
    };
    expect(await backUp()).toEqual([{ waitsFor: waits.info.message }]);
    expect(asked.map(([name]) => name)).toEqual([
      'back-up',
      ...Array.from({ length: 57 }, () => 'queue'),
      'back-up',
    ]);
    expect(asides).toBe(1);
  });

  it('lets no other overtake it while its host starts the VMs of a failed one', async () => {
    let tries = 0;
    fake.backupWork = async (name) => {
      if (name === 'queue') return { ahead: 0 };
      if (++tries < 3) throw new MinimeError({ kind: 'busy', message: 'VMs of a failed host start here.' });
      return result;
    };
    await backUp();
    expect(asides).toBe(0);
  });

  it('keeps waiting if the repository is too slow to say how many others come first', async () => {
    let tries = 0;
    fake.backupWork = async (name, params) => {
      asked.push([name, params]);
      if (name === 'queue') throw new MinimeError({ kind: 'timeout', message: 'It gave no answer.' });
      if (++tries < 3) throw waits;
      return result;
    };
    await backUp();
    expect(asked.map(([name]) => name)).toEqual(['back-up', 'queue', 'back-up', 'queue', 'back-up']);
  });

  it('gives up its place in the queue as soon as it is cancelled', async () => {
    const stop = new AbortController();
    fake.host.clock.sleep = async (_ms, signal) => signal?.throwIfAborted();
    fake.backupWork = async (name, params) => {
      asked.push([name, params]);
      if (name === 'back-up') throw waits;
      if (name === 'queue') stop.abort();
      return { ahead: 4 };
    };
    await expect(backUp(stop)).rejects.toMatchObject({ name: 'AbortError' });
    expect(asked.map(([name]) => name)).toEqual(['back-up', 'queue', 'leave-queue']);
    expect(asked.at(-1)?.[1]).toEqual({ folder: repository.folder, vm: vm.uuid });
  });

  it('leaves its place in the queue to the new host of its VM', async () => {
    fake.backupWork = async (name) => {
      asked.push([name, {}]);
      if (name === 'queue') return { ahead: 0 };
      // A migration has interrupted the backup.
      fake.vms.delete(vm.uuid);
      throw new MinimeError({ kind: 'busy', message: 'The backup was ended from outside.' });
    };
    await expect(backUp()).rejects.toThrow('web has moved to another host');
    expect(asked.map(([name]) => name)).toEqual(['back-up', 'queue']);
  });

  it('does not keep others waiting while its VM still runs from a restore point', async () => {
    fake.backupWork = async (name) => {
      asked.push([name, {}]);
      throw waits;
    };
    const below = [`/srv/backup/${vm.uuid}/2026-12-17T02-00-00Z/vda.raw`];
    const disk = { target: 'vda', device: 'disk', optional: false, below } as const;
    const restored = { state: 'running', spec: { ...plainSpec, disks: [disk] } };
    Object.assign(fake.vms.get(vm.uuid) ?? {}, restored);
    await expect(backUp()).rejects.toThrow('web still runs from its restore point');
    expect(asked).toEqual([]);
  });

  it('is not copied by its former host too', async () => {
    const schedule = { days: [1], times: ['02:00'] };
    const retention = { last: 1, days: 0, weeks: 0, months: 0, years: 0 };
    const job = { name: 'Offsite', repository: 'Far', from: 'Main', schedule, retention, limit: 0 };
    const far = { name: 'Far', folder: '/srv/far' };
    const jobs = [{ ...job, vms: { kind: 'all' as const, except: [] }, verify: 'no' as const }];
    settings = { repositories: [repository, far], jobs };
    fake.backupWork = async (name) => {
      asked.push([name, {}]);
      return { ...result, made: true };
    };
    fake.vms.delete(vm.uuid);
    const copy = async (isDue?: () => boolean): Promise<string> => {
      const factory = new TaskFactory(fake.host, await BackupMemory.read(fake.host), () => settings);
      const work = factory.of({ kind: 'copy', vm, repository: 'Far' }, isDue);
      return await work(
        new AbortController().signal,
        () => undefined,
        (wait) => wait(),
      );
    };
    await expect(copy(() => true)).rejects.toThrow('web has moved to another host');
    expect(asked).toEqual([]);
    // An admin may want a copy while the host of the VM is down.
    await copy();
    expect(asked).toHaveLength(1);
  });

  it('begins as soon as an admin allows more backups at a time', async () => {
    let ahead = 10;
    fake.backupWork = async (name, params) => {
      asked.push([name, params]);
      if (name === 'queue') {
        settings = { ...settings, repositories: [{ ...repository, atOnce: 20 }] };
        return { ahead: ahead-- };
      }
      if ((params as { atOnce: number }).atOnce < 20) throw waits;
      return result;
    };
    await backUp();
    expect(asked.map(([name]) => name)).toEqual(['back-up', 'queue', 'queue', 'back-up']);
  });

  it('gets an equal share of the rate that the repository takes, unless its job allows less', async () => {
    fake.backupWork = async (name, params) => {
      asked.push([name, params]);
      return result;
    };
    for (const limits of [{}, { limit: 1000 }, { atOnce: 2, limit: 50 }]) {
      settings = { ...settings, repositories: [{ ...repository, ...limits }] };
      await backUp();
    }
    expect(asked.map(([, params]) => params)).toMatchObject([
      { limit: 100, atOnce: 4 },
      { limit: 100, atOnce: 4 },
      { limit: 25, atOnce: 2 },
    ]);
  });
});

it('notifies the admins if the weekly verification finds damage in an older restore point', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-works-'));
  const fake = new FakeHost(folder);
  const email = { to: ['ops@example.net'] };
  await setNotifications(fake.host, { email, webhook: null }, { revision: 0, by: 'anna@desk' });
  const problem = 'Disk vda of 2026-12-10T02-00-00Z is damaged.';
  fake.backupWork = async () => ({ points: 2, problems: [{ point: '2026-12-10T02-00-00Z', problem }] });
  const memory = await BackupMemory.read(fake.host);
  const factory = new TaskFactory(fake.host, memory, () => ({ repositories: [repository], jobs: [] }));
  const work = factory.verifyWeekly(vm, repository.name, result.point.name);
  await expect(
    work(
      new AbortController().signal,
      () => undefined,
      (wait) => wait(),
    ),
  ).rejects.toThrow(problem);
  await allSent();
  expect(fake.mails.map(({ text }) => text.includes(problem))).toEqual([true]);
  await rm(folder, { recursive: true });
});

it.each(['back-up', 'copy'] as const)(
  'sends the warnings of a new restore point after a %s',
  async (kind) => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-works-'));
    const fake = new FakeHost(folder);
    fake.define(vm.uuid, vm.name);
    await setNotifications(
      fake.host,
      { email: { to: ['ops@example.net'] }, webhook: null },
      { revision: 0, by: 'admin' },
    );
    fake.backupWork = async () => ({ ...result, made: true, warnings: ['vda was stored anew.'] });
    const job = {
      repository: 'Main',
      from: 'Other',
      vms: { kind: 'all', except: [] },
      retention: backupDefaults.retention,
    };
    const settings = { repositories: [repository, { name: 'Other', folder: '/other' }], jobs: [job] };
    const factory = new TaskFactory(fake.host, await BackupMemory.read(fake.host), () => settings as never);
    await factory.of({ kind, vm, repository: 'Main' })(
      new AbortController().signal,
      () => undefined,
      (wait) => wait(),
    );
    await allSent();
    expect(fake.mails.map(({ text }) => text)).toEqual([expect.stringMatching(/stored anew.*is in Main/s)]);
    await rm(folder, { recursive: true });
  },
);
