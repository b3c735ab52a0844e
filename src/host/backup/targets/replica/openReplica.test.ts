import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { plainImages } from '../../../../embedded/backup/plainImages.ts';
import { heldReplicas } from '../../../replicas/records.ts';
import { blockBytes, hashBytes } from '../../images/blocks.ts';
import { marks } from '../../images/jobs/job.ts';
import { garbled } from '../remote/jobBytes.ts';
import { fitReplica } from './fitReplica.ts';
import { OpenReplica, withLogApplied } from './openReplica.ts';
import { imagePathOf, logPathOf, mustBeFreePath, newReplica } from './replicaFiles.ts';
import { localStore } from './store.ts';

const uuid = '4b5e57f6-eb2f-42b9-839b-3d1e13929295';
const disks = ['vda', 'vdb'].map((target) => ({ target, path: `/vms/${target}`, size: 2 * blockBytes }));
let folder, storage;

const stored = () => heldReplicas.read(storage.host, uuid);
const clearing = (target, block = 0) => ({
  target,
  blocks: [block],
  marks: [marks.cleared],
  bytes: Buffer.alloc(hashBytes),
});

/** The first byte of each disk, as a failover would find it. */
async function state() {
  const held = await withLogApplied(localStore(storage), await stored());
  return await Promise.all(disks.map(async (disk) => (await readFile(folder + imagePathOf(held, disk)))[0]));
}

/** Clears both disks, but dies at a write to the second. */
async function dyingPass() {
  const open = async (file, mode) =>
    Object.assign(
      await storage.images.open(file, mode),
      file.path.endsWith('vdb') && { write: () => Promise.reject(new Error('no power')) },
    );
  const replica = await OpenReplica.open(
    localStore({ ...storage, images: { ...storage.images, open } }),
    await stored(),
  );
  for (const { target } of disks) await replica.take(clearing(target));
  await expect(replica.commit(replica.held, { isWhole: true })).rejects.toThrow('no power');
  await replica.close();
}

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-replica-'));
  await mkdir(`${folder}/vms`);
  const host = {
    paths: { state: folder },
    config: async () => ({ nodeName: 'n2' }),
    clock: { now: Date.now },
    machine: {
      space: async () => ({ free: 2 ** 40 }),
      mounts: async () => [],
      mountAt: async () => undefined,
      plannedMountPoints: async () => [],
    },
  };
  storage = { host, images: plainImages((path) => folder + path) };
  const held = await fitReplica(
    localStore(storage),
    newReplica({ uuid, name: 'web' }, { at: 0, bootId: '', bootedAt: 0 }),
    { disks, from: 'n1', generation: uuid },
  );
  for (const disk of disks) await writeFile(folder + imagePathOf(held, disk), Buffer.alloc(disk.size, 1));
  await heldReplicas.write(host, { ...held, isReady: true });
});
afterEach(() => rm(folder, { recursive: true }));

it('a pass that is not committed changes nothing', async () => {
  const replica = await OpenReplica.open(localStore(storage), await stored());
  await replica.take(clearing('vda'));
  await replica.close();
  expect(await state()).toEqual([1, 1]);
});

it('a log that was half applied is finished', async () => {
  await dyingPass();
  expect(await state()).toEqual([0, 0]);
});

it.each([
  ['cut short', (bytes) => bytes.subarray(0, -40)],
  ['changed', (bytes) => Buffer.from(bytes.toString('latin1').replace('vdb', 'vda'), 'latin1')],
  ['empty', () => ''],
  ['full of junk', (bytes) => bytes.fill(0xff)],
])('a replica whose log is %s cannot start', async (_, damage) => {
  await dyingPass();
  const path = folder + logPathOf(await stored());
  await writeFile(path, damage(await readFile(path)));
  await expect(state()).rejects.toThrow('damaged');
  expect((await stored()).isReady).toBe(false);
});

it.each([clearing('vdc'), clearing('vda', 2), { ...clearing('vda'), bytes: Buffer.alloc(9) }])(
  'refuses the job %j',
  async (job) => {
    const replica = await OpenReplica.open(localStore(storage), await stored());
    await expect(replica.take(job)).rejects.toThrow(garbled().message);
    await replica.close();
  },
);

it.each([
  'vms/a',
  '/vms/../etc/a',
  '/etc/cron.d/a',
  '/root/.ssh/a',
  '/vms/',
  '/var/lib/minime/a',
  '/vms/a\nb',
])('keeps no replica at %j', async (path) => {
  await expect(mustBeFreePath(storage, path)).rejects.toThrow('keeps no replica');
});
