import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { changeMoved, type MovedVm, movedOrNone, withMoved } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { routeFiles, watchFolder } from '../../util/files.ts';
import { nofollowFiles } from '../../util/unfollowing.ts';
import { homeListedHere } from './homeOf.ts';
import { noteMoved } from './noteMoved.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
let folder = '';
let host: Host;
const held = new Set<string>();
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-moved-'));
  held.clear();
  const fake = new FakeHost(folder);
  await mkdir(join(folder, 'n2'));
  const [own] = await fake.host.quorumDisks.mounted();
  if (own === undefined) throw new Error('no disk');
  const quorumDisks = {
    ...fake.host.quorumDisks,
    mounted: async () => [{ ...own, home: 'n2', folder: join(folder, 'n2') }],
  };
  host = {
    ...fake.host,
    quorumDisks,
    exclusively: async (what, work) => {
      if (held.has(what)) return await new Promise(() => undefined);
      return await work();
    },
  };
  await list({});
});
afterEach(() => rm(folder, { recursive: true }));

/** Has the quorum disk of n2 list the VM. */
async function list(change: Partial<MovedVm>): Promise<void> {
  const vm: MovedVm = { uuid, name: 'db', to: 'n1', at: 1, state: 'away', ...change };
  await changeMoved(await diskOfN2(), (moved) => withMoved(moved, vm));
}
const diskOfN2 = async () => {
  const disk = await diskOf(host, 'n2');
  if (disk === undefined) throw new Error('no disk');
  return disk;
};
const listed = async () => await movedOrNone(await diskOfN2());

it('does not wait for a failover, which may wait for an admin to confirm that a host is off', async () => {
  held.add('failover');
  expect(await noteMoved(host, { uuid, to: 'n3', home: 'n2' })).toEqual({ known: true });
  expect(await listed()).toMatchObject([{ uuid, to: 'n3', at: 1 }]);
});

it('does not know a VM that is on no list here, and does not wait for a sync to say so', async () => {
  held.add('moved-n2');
  const other = uuid.replace('a', 'b');
  expect(await noteMoved(host, { uuid: other, to: 'n3', home: 'n2' })).toEqual({ known: false });
  expect(await homeListedHere(host, other)).toEqual({ home: null });
});

it('does not claim to know a VM whose new host could not be noted', async () => {
  const rename = () => Promise.reject(new MinimeError({ kind: 'storage', message: 'The disk hangs.' }));
  const route = routeFiles(join(folder, 'n2'), { ...nofollowFiles, watchFolder, rename });
  const report = { uuid, to: 'n3', home: 'n2' };
  await expect(noteMoved(host, report)).rejects.toMatchObject({ kind: 'storage' });
  // The list of a host that only passed the VM on matters to nobody.
  expect(await noteMoved(host, { ...report, home: 'n4' })).toEqual({ known: false });
  route.stop();
  expect(await noteMoved(host, report)).toEqual({ known: true });
});

it('notes where a VM of another host went, and leaves it to that host to know the VM', async () => {
  await list({ state: 'leaving', home: 'n1' });
  expect(await noteMoved(host, { uuid, to: 'n3', home: 'n1' })).toEqual({ known: false });
  expect(await listed()).toMatchObject([{ uuid, to: 'n3', home: 'n1' }]);
  expect(await homeListedHere(host, uuid)).toEqual({ home: null });
});

it('has a host give up a VM that it wrongly took for its own', async () => {
  expect(await homeListedHere(host, uuid)).toEqual({ home: { name: 'n2', since: 1 } });
  await noteMoved(host, { uuid, to: 'n3', home: 'n4' });
  // The copy on n2 must still be removed.
  expect(await listed()).toMatchObject([{ uuid, to: 'n3', state: 'away', home: 'n4' }]);
  expect(await homeListedHere(host, uuid)).toEqual({ home: null });
});

it('remembers the host that an admin chose until the VM moves for another reason', async () => {
  const isChosen = async () => (await listed()).map((each) => each.chosen === true);
  await noteMoved(host, { uuid, to: 'n3', home: 'n2', chosen: true });
  expect(await isChosen()).toEqual([true]);
  await noteMoved(host, { uuid, to: 'n1', home: 'n2' });
  expect(await isChosen()).toEqual([false]);
});
