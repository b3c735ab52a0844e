import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FileHomeDisk } from '../../../cluster/quorum-disk/fileHomeDisk.ts';
import { changeMoved, readMoved } from '../../../cluster/quorum-disk/movedVms.ts';
import { readRunRecord, writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { DiskKey } from '../../../cluster/quorum-disk/signedFile.ts';
import { DefinitionStore } from '../../../cluster/quorum-disk/store.ts';
import { diskSteps } from '../../../util/atomicFile.ts';
import type { Ext4QuorumDisks } from './ext4QuorumDisks.ts';
import { makeImage, realDisks } from './testing/realDisk.ts';

const gone = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const kept = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
const vm = { uuid: gone, name: 'a', to: 'n2', at: 5, state: 'away' as const };
const line = {
  id: '11111111-1111-4111-8111-111111111111',
  at: 1,
  event: { what: 'surveyed' as const, silent: Array.from({ length: 500 }, (_, host) => `host-${host}`) },
};
const record = {
  format: 1 as const,
  bootId: 'b',
  at: 1,
  vms: Array.from({ length: 100 }, () => ({ uuid: kept, name: 'kept', memory: 1, vcpus: 1 })),
};

let root: string;
let disks: Ext4QuorumDisks;
let disk: DiskKey;
let store: DefinitionStore;

/** Fills the disk to the last block. ext4 frees the blocks of a removed file only with its next commit. */
async function fill(): Promise<void> {
  for (const size of [2 ** 20, 2 ** 12, 2 ** 10]) {
    for (let count = 0, failures = 0; failures < 2; count++) {
      const path = join(disk.folder, `filler-${size}-${count}`);
      try {
        await writeFile(path, Buffer.alloc(size, 1), { flush: true });
        failures = 0;
      } catch {
        await rm(path, { force: true });
        await diskSteps.flushFolder(disk.folder);
        failures++;
      }
    }
  }
}

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'minime-full-'));
  disks = realDisks(await makeImage(root), { folder: join(root, 'quorum') });
  await disks.mount('n1');
  disk = { folder: disks.folderOf('n1'), home: 'n1', clusterId: 'c1', key: Buffer.alloc(32, 1) };
  store = new DefinitionStore(disk);
  await store.prepare();
  for (const uuid of [gone, kept]) {
    await store.write({
      ...{ clusterId: 'c1', host: 'n1', uuid, name: uuid, savedAt: 1, hash: 'h', memory: 1, vcpus: 1 },
      autostart: false,
      content: { xml: '<domain/>', tpm: [], nvram: randomBytes(2 ** 18) },
    });
  }
});
afterEach(async () => {
  await disks.unmount('n1');
  await rm(root, { recursive: true });
});

it.each<[string, () => Promise<void>, () => Promise<unknown>]>([
  [
    'the journal of its first failover',
    () => new FileHomeDisk(disk).beginJournal([line]),
    async () => (await new FileHomeDisk(disk).journal()).lines.length,
  ],
  ['which VMs should run', () => writeRunRecord(disk, record), async () => (await readRunRecord(disk)).state],
  ['which VMs have moved', () => changeMoved(disk, () => [vm]), async () => (await readMoved(disk)).state],
])(
  'a full quorum disk gives up removed definitions for %s',
  async (_what, write, read) => {
    await store.remove(gone);
    await fill();
    await write();
    expect([1, 'good']).toContain(await read());
    expect((await store.read(kept)).state).toBe('good');
  },
  60_000,
);

it('a definition can be removed from a full quorum disk for the first time', async () => {
  await fill();
  await store.remove(gone);
  expect((await store.list()).map(({ uuid }) => uuid)).toEqual([kept]);
}, 60_000);

it('a full quorum disk that lacks a folder is mounted all the same', async () => {
  await rm(join(disk.folder, 'removed'), { recursive: true, force: true });
  await fill();
  await disks.unmount('n1');
  await disks.mount('n1');
  expect(await store.list()).toHaveLength(2);
});

it.each<[string, () => Promise<unknown>]>([
  ['tmp', () => store.prepare()],
  ['removed', () => store.remove(gone)],
  ['failover', () => new FileHomeDisk(disk).beginJournal([line])],
])(
  'a full quorum disk that lacks the folder %s is reported as full',
  async (folder, work) => {
    await rm(join(disk.folder, folder), { recursive: true, force: true });
    await fill();
    await expect(work()).rejects.toMatchObject({ code: 'ENOSPC' });
  },
  60_000,
);
