import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { restoreSnapshots } from './snapshots.ts';

const [running, off, unknown] = ['a', 'b', 'c'].map(
  (digit) => `${digit.repeat(8)}-aaaa-4aaa-8aaa-aaaaaaaaaaaa`,
);

describe('snapshots that wait for their VM', () => {
  let folder: string;
  let fake: FakeHost;
  let restored: string[];

  beforeEach(async () => {
    folder = await mkdtemp(`${tmpdir()}/minime-restore-`);
    fake = new FakeHost(folder);
    fake.define(running ?? '', 'web');
    fake.define(off ?? '', 'db');
    const vm = fake.vms.get(off ?? '');
    if (vm !== undefined) vm.state = 'shut-off';
    for (const uuid of [running, off, unknown]) fake.waitingSnapshots.set(uuid ?? '', fake.now);
    restored = [];
    fake.onRestore = async (uuid) => {
      restored.push(uuid);
      return [];
    };
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('are restored once it runs', async () => {
    await restoreSnapshots(fake.host);
    expect(restored).toEqual([running]);
    expect(fake.keptSnapshots).toEqual(new Map());
  });

  it('are dropped if it does not arrive within a day', async () => {
    fake.now += 25 * 3600_000;
    await restoreSnapshots(fake.host);
    expect(fake.keptSnapshots).toEqual(new Map([[unknown, []]]));
  });

  it('cause an event if the hypervisor refuses them', async () => {
    fake.onRestore = () => Promise.resolve([{ kind: 'checkpoint', name: 'monday', reason: 'no such disk' }]);
    await restoreSnapshots(fake.host);
    const { events } = await readJournal(fake.host);
    expect(events).toMatchObject([{ kind: 'snapshots-refused', severity: 'warning' }]);
    expect(events[0]?.details?.join()).toContain('checkpoint monday: no such disk');
  });

  it('are kept if the hypervisor has the VM but does not list it', async () => {
    fake.now += 25 * 3600_000;
    fake.hidden.add(unknown ?? '');
    await restoreSnapshots(fake.host);
    expect(fake.keptSnapshots).toEqual(new Map());
  });

  it.each(['busy', 'timeout', 'invalid-input'] as const)('do not hold up others: %s', async (kind) => {
    const vm = fake.vms.get(off ?? '');
    if (vm !== undefined) vm.state = 'running';
    fake.onRestore = async (uuid) => {
      restored.push(uuid);
      throw new MinimeError({ kind, message: 'This VM hangs.' });
    };
    await restoreSnapshots(fake.host);
    expect(restored.sort()).toEqual([running, off]);
  });

  it('do not hold up a sync if the system disk is read-only', async () => {
    fake.onRestore = () => Promise.reject(Object.assign(new Error('EROFS'), { code: 'EROFS' }));
    await expect(restoreSnapshots(fake.host)).resolves.toBeUndefined();
  });
});
