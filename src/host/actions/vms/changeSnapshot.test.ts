import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { changeMoved } from '../../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { changeSnapshot } from './changeSnapshot.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
let fake: FakeHost;
let changes: string[];
const revert = () => changeSnapshot(fake.host, { uuid, change: { what: 'revert', name: 'before-update' } });

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-snapshot-'));
  await mkdir(join(folder, 'disk'));
  fake = new FakeHost(folder);
  fake.define(uuid, 'web');
  changes = [];
  fake.onSnapshotChange = async (_uuid, { what }) => void changes.push(what);
});
afterEach(() => rm(folder, { recursive: true }));

it('returns a VM to a snapshot, whether it runs or not', async () => {
  await revert();
  await setFlag(fake.host, 'rejoined');
  await fake.host.hypervisor.destroy(uuid);
  await revert();
  expect(changes).toEqual(['revert', 'revert']);
});

it('leaves the disks of a VM alone that is off here, and may run on another host', async () => {
  await fake.host.hypervisor.destroy(uuid);
  await expect(revert()).rejects.toMatchObject({ kind: 'busy' });
  await setFlag(fake.host, 'rejoined');
  const disk = await ownDisk(fake.host);
  if (disk === undefined) throw new Error('no disk');
  await changeMoved(disk, () => [{ uuid, name: 'web', to: 'n2', at: 1, state: 'away' }]);
  await expect(revert()).rejects.toThrow('web was not changed on n1, because it is on n2 now.');
  expect(changes).toEqual([]);
});
