import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { plainImages } from '../../../embedded/backup/plainImages.ts';
import { momentNow } from '../../replicas/loss.ts';
import { heldReplicas, replicaSources } from '../../replicas/records.ts';
import { changeEntry } from '../../store/register/register.ts';
import { defineCopy, fakeCluster, generationOf, record, web } from '../../testing/fakeCluster.ts';
import { imagePathOf } from '../targets/replica/replicaFiles.ts';
import { settleDeparture } from './departure.ts';
import type { Replicating } from './ports.ts';

afterEach(() => void vi.restoreAllMocks());

const disks = ['vda', 'vdb'].map((target) => ({ target, path: `/web-${target}.img` }));

/** web has moved from n3 to n1, and n3 has yet to make its two disks the replica. */
async function afterMove(): Promise<Replicating> {
  const { n1, n3 } = await fakeCluster();
  await record(n1, {
    current: generationOf('new', 'n1'),
    former: [{ id: 'kvm:old', until: n1.now, overwritten: true }],
  });
  const { host } = n3;
  const images = plainImages((path) => join(host.paths.state, path));
  const move = { to: 'n1', moment: await momentNow(host), xml: '', mark: 'new', definition: 'signed' };
  defineCopy(n3, 'old');
  await replicaSources.write(host, { format: 1, ...web, copyId: 'kvm:old', disks, move });
  for (const { target, path } of disks) await writeFile(images.at(path), Buffer.alloc(4096, target));
  const replication: Partial<Replicating['replication']> = {
    commitOverlays: async () => undefined,
    flatten: async () => undefined,
  };
  return { host, images, replication } as Replicating;
}

async function expectWholeReplica({ host, images }: Replicating): Promise<void> {
  const held = await heldReplicas.read(host, web.uuid);
  if (held === undefined) throw new Error('The host holds no replica of the VM.');
  expect(held).toMatchObject({ isReady: true, from: 'n1', generation: 'new' });
  for (const disk of disks)
    expect(await readFile(images.at(imagePathOf(held, disk)))).toEqual(Buffer.alloc(4096, disk.target));
  expect(await replicaSources.read(host, web.uuid)).toBeUndefined();
}

it.each([1, 2, 3])('the disks become the replica although write %i of its record fails', async (failing) => {
  const platform = await afterMove();
  const write = heldReplicas.write.bind(heldReplicas);
  let writes = 0;
  vi.spyOn(heldReplicas, 'write').mockImplementation((host, held) =>
    ++writes === failing ? Promise.reject(new Error('cut off')) : write(host, held),
  );
  await expect(settleDeparture(platform, web.uuid)).rejects.toThrow('cut off');
  await settleDeparture(platform, web.uuid);
  await expectWholeReplica(platform);
});

it('the replica stays if the move is cut off just after it has become ready', async () => {
  const platform = await afterMove();
  vi.spyOn(replicaSources, 'remove').mockRejectedValueOnce(new Error('cut off'));
  await expect(settleDeparture(platform, web.uuid)).rejects.toThrow('cut off');
  await settleDeparture(platform, web.uuid);
  await expectWholeReplica(platform);
});

it.each(disks)(
  'the move ends without a replica if $target was deleted, and the other disk stays',
  async (gone) => {
    const platform = await afterMove();
    const { host, images } = platform;
    await rm(images.at(gone.path));
    await settleDeparture(platform, web.uuid);
    expect(await replicaSources.read(host, web.uuid)).toBeUndefined();
    expect(await heldReplicas.read(host, web.uuid)).toBeUndefined();
    for (const { target, path } of disks.filter((disk) => disk !== gone))
      expect(await readFile(images.at(path))).toEqual(Buffer.alloc(4096, target));
  },
);

it('the overlays stay while the order has not decided whether the VM has left', async () => {
  const platform = await afterMove();
  const { host, replication } = platform;
  const next = generationOf('new', 'n1');
  const order = { id: 'new', host: 'n1', cause: 'move', next };
  await changeEntry(host, web, (entry) => ({
    ...entry,
    current: generationOf('old', 'n3'),
    former: [],
    order,
  }));
  const commitOverlays = vi.spyOn(replication, 'commitOverlays');
  await settleDeparture(platform, web.uuid);
  expect(commitOverlays).not.toHaveBeenCalled();
  await changeEntry(host, web, (entry) => ({
    ...entry,
    current: next,
    ancestors: ['old'],
    former: [{ id: 'kvm:old', until: 1, overwritten: true }],
    order: undefined,
  }));
  await settleDeparture(platform, web.uuid);
  await expectWholeReplica(platform);
});
