import { describe, expect, it } from 'vitest';
import { MinimeError } from '../../contract/errors.ts';
import { changeMoved } from '../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord } from '../cluster/quorum-disk/runRecord.ts';
import { setFlag } from '../cluster/run-files/flags.ts';
import { decideVm } from '../failover/start/decideVm.ts';
import { noteHome } from '../failover/start/noteHome.ts';
import { changeOwnMoved, readLate } from '../protection/sync/lateMoves.ts';
import { addWanted } from '../protection/sync/run-record/changeWanted.ts';
import { freezeRunRecord } from '../protection/sync/run-record/freeze.ts';
import { sync } from '../protection/sync/sync.ts';
import { copyDisksOf, type FakeCluster, fakeCluster, otherUuid, web } from '../testing/fakeCluster.ts';
import { readVmList } from '../wanted/vmLists.ts';
import { commit, commitTo } from './homeState.ts';

const db = { uuid: otherUuid, name: 'db', memory: 1, vcpus: 1 };
const move = { ...web, to: 'n2', at: 1, state: 'leaving' } as const;

/** n1 runs web, and a majority has its quorum disk. */
async function withoutSharedStorage(): Promise<FakeCluster> {
  const cluster = await fakeCluster();
  const { n1, n2, n3 } = cluster;
  for (const fake of [n1, n2, n3]) copyDisksOf(fake);
  await n1.host.quorumDisks.mount('n1');
  n1.define(web.uuid, web.name);
  await setFlag(n1.host, 'rejoined');
  expect((await sync(n1.host)).problems).toEqual([]);
  return cluster;
}

async function withoutMajority(): Promise<FakeCluster> {
  const cluster = await withoutSharedStorage();
  cluster.silent.add('n2').add('n3');
  return cluster;
}

/** Returns the names of the VMs that n2 would start in a failover of n1. */
async function wantedAfterFailure({ n2, silent }: FakeCluster): Promise<string[] | undefined> {
  silent.clear();
  silent.add('n1');
  await n2.host.quorumDisks.mount('n1');
  const record = await commit(
    n2.host,
    { home: 'n1' },
    async (disk) => disk && (await trustedRunRecord(disk)),
  );
  return record?.vms.map(({ name }) => name);
}

describe('a change that has resolved is found by the next holder', () => {
  it('if it adds a VM', async () => {
    const cluster = await withoutSharedStorage();
    await addWanted(cluster.n1.host, [db]);
    expect(await wantedAfterFailure(cluster)).toEqual(['web', 'db']);
  });

  it('if it leaves a VM off', async () => {
    const cluster = await withoutSharedStorage();
    await decideVm(cluster.n1.host, { uuid: web.uuid, what: 'leave-off' });
    expect(await wantedAfterFailure(cluster)).toEqual([]);
  });
});

describe('without a majority', () => {
  it.each<[string, (cluster: FakeCluster) => Promise<unknown>]>([
    ['leaving a VM off', ({ n1 }) => decideVm(n1.host, { uuid: web.uuid, what: 'leave-off' })],
    ['wanting a VM', ({ n1 }) => addWanted(n1.host, [db])],
    ['noting the home of a guest', ({ n1 }) => noteHome(n1.host, { uuid: web.uuid, home: 'n2' })],
    ['noting a move', ({ n1 }) => changeOwnMoved(n1.host, () => [move])],
    ['recording a shutdown', ({ n1 }) => freezeRunRecord(n1.host)],
  ])('%s is not reported as done', async (_, change) => {
    await expect(change(await withoutMajority())).rejects.toThrow('cannot be saved on a majority');
  });

  it('a move is kept on the system disk until it counts', async () => {
    const { n1, silent } = await withoutMajority();
    await expect(changeOwnMoved(n1.host, () => [move])).rejects.toThrow('majority');
    await sync(n1.host);
    expect(await readLate(n1.host)).toEqual([move]);
    silent.clear();
    await sync(n1.host);
    expect(await readLate(n1.host)).toEqual([]);
  });

  it('the list of VMs has the start that the run record has missed', async () => {
    const { n1 } = await withoutMajority();
    n1.define(db.uuid, db.name);
    expect((await sync(n1.host)).problems).toMatchObject([{ id: 'sync-failed' }]);
    expect((await readVmList(n1.host, 'n1')).flatMap(({ unsaved }) => unsaved?.name ?? [])).toEqual(['db']);
  });
});

it('the list of VMs has a start whose run record could not even be sent', async () => {
  const { n1 } = await withoutSharedStorage();
  n1.define(db.uuid, db.name);
  n1.host.quorumDisks.publish = () =>
    Promise.reject(new MinimeError({ kind: 'busy', message: 'It is locked.' }));
  await sync(n1.host);
  expect((await readVmList(n1.host, 'n1')).flatMap(({ unsaved }) => unsaved?.name ?? [])).toEqual(['db']);
});

it('a change does not count if the disk leaves before a majority has it', async () => {
  const { n1 } = await withoutMajority();
  const changing = commit(n1.host, {}, async (disk) => {
    if (disk !== undefined) await changeMoved(disk, () => [move]);
    await n1.host.quorumDisks.unmount('n1');
  });
  await expect(changing).rejects.toThrow('not mounted here any more');
  expect(await ownDisk(n1.host)).toBeUndefined();
});

describe.each([
  ['commit', (host, change) => commit(host, {}, change)],
  ['commitTo', async (host, change) => await commitTo(host, await ownDisk(host), change)],
])('a change by %s that misses a file on a shared disk', (_name, write) => {
  it.each([
    [true, { kind: 'not-found', message: 'The quorum disk of n1 is not mounted here any more.' }],
    [false, { code: 'ENOENT' }],
  ])('names the reason if the disk has left meanwhile: %s', async (hasLeft, error) => {
    const { n1 } = await fakeCluster();
    n1.disks = [{ home: 'n1', folder: '/quorum/n1', source: '/dev/shared', readOnly: false }];
    const change = async () => {
      if (hasLeft) n1.disks = [];
      throw Object.assign(new Error('no such file'), { code: 'ENOENT' });
    };
    await expect(write(n1.host, change)).rejects.toMatchObject(error);
  });
});
