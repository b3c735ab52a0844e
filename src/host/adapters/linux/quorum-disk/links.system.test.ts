import { execFileSync } from 'node:child_process';
import { link, lstat, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { knowsNosymfollow } from '../../../../contract/host-api/mountVersion.ts';
import { FileHomeDisk } from '../../../cluster/quorum-disk/fileHomeDisk.ts';
import { changeMoved } from '../../../cluster/quorum-disk/movedVms.ts';
import { thinRemoved } from '../../../cluster/quorum-disk/room.ts';
import { writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { DiskKey } from '../../../cluster/quorum-disk/signedFile.ts';
import { DefinitionStore } from '../../../cluster/quorum-disk/store.ts';
import { markSynced } from '../../../cluster/quorum-disk/syncMark.ts';
import { checkWritable, claimDisk } from './diskFiles.ts';
import type { Ext4QuorumDisks } from './ext4QuorumDisks.ts';
import { makeImage, realDisks } from './testing/realDisk.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const id = '11111111-1111-4111-8111-111111111111';
const secret = 'root:x:0:0\n';
const owner = { format: 1 as const, clusterId: 'c1', home: 'n1' };
const holder = { format: 1 as const, node: 'n1', mmpHostname: 'vm', mountedAt: 5 };
const vm = { uuid, name: 'a', to: 'n2', at: 5, state: 'away' as const };
const definition = {
  clusterId: 'c1',
  host: 'n1',
  uuid,
  name: 'a',
  savedAt: 1,
  hash: 'h',
  memory: 1,
  vcpus: 1,
  autostart: true,
  content: { xml: '<domain/>', tpm: [] },
};

let root: string;
let disk: DiskKey;
let outside: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'minime-links-'));
  disk = { folder: join(root, 'disk'), home: 'n1', clusterId: 'c1', key: Buffer.alloc(32, 1) };
  outside = join(root, 'outside');
  await mkdir(disk.folder);
  await mkdir(outside);
  await writeFile(join(outside, 'shadow'), secret);
});
afterEach(() => rm(root, { recursive: true }));

/** Everything that hosts do to a quorum disk. Each step runs even if an earlier one failed. */
async function useDisk(): Promise<void> {
  const store = new DefinitionStore(disk);
  const home = new FileHomeDisk(disk);
  const line = { id, at: 1, event: { what: 'ended' as const } };
  const uses = [
    () => claimDisk(disk.folder, owner, holder),
    () => checkWritable(disk.folder),
    () => store.prepare(),
    () => store.write(definition),
    () => writeRunRecord(disk, { format: 1, bootId: 'b', at: 1, vms: [] }),
    () => changeMoved(disk, () => [vm]),
    () => home.beginJournal([line]),
    () => home.append(line),
    () => home.beginJournal([line]),
    () => home.handOver(vm),
    () => thinRemoved(disk.folder, 0),
    () => markSynced(disk.folder, 1000),
  ];
  for (const use of uses) await use().catch(() => undefined);
}

const files = [
  ...['holder', 'monitor', 'owner.json', 'owner.json.new', 'synced'],
  ...['running.json', '.running.json.new', 'moved.json', '.moved.json.new'],
  ...['failover/journal.jsonl', 'failover/journal.new'],
  ...['failover/journal.last.jsonl', 'failover/journal.last.jsonl.new'],
  ...[`tmp/${uuid}`, `definitions/${uuid}.json`, `removed/${uuid}.json`],
];

describe('a symbolic link on a quorum disk', () => {
  it.each(files)('%s does not redirect writes', async (name) => {
    const path = join(disk.folder, name);
    await mkdir(dirname(path), { recursive: true });
    await symlink(join(outside, 'shadow'), path);
    await useDisk();
    expect(await readFile(join(outside, 'shadow'), 'utf8')).toBe(secret);
    await rm(path, { force: true });
    await symlink(join(outside, 'nologin'), path);
    await useDisk();
    expect(await readdir(outside)).toEqual(['shadow']);
  });

  it.each(['tmp', 'definitions', 'removed', 'failover'])('%s does not redirect deletions', async (name) => {
    await symlink(outside, join(disk.folder, name));
    await useDisk();
    expect(await readFile(join(outside, 'shadow'), 'utf8')).toBe(secret);
  });

  it('makes hosts refuse the disk, as do pipes and hard links', async () => {
    await mkdir(join(disk.folder, 'failover'));
    await symlink('/etc', join(disk.folder, 'failover', 'x\ny'));
    execFileSync('mkfifo', [join(disk.folder, 'running.json')]);
    await writeFile(join(disk.folder, 'one'), '');
    await link(join(disk.folder, 'one'), join(disk.folder, 'two'));
    await expect(claimDisk(disk.folder, owner, holder)).rejects.toMatchObject({
      info: { kind: 'conflict', cause: expect.stringContaining(String.raw`"failover/x\ny"`) as string },
    });
    expect(await readdir(disk.folder)).toHaveLength(4);
  });

  it('copies only the lines of a journal that a host wrote', async () => {
    const home = new FileHomeDisk(disk);
    const line = { id, at: 1, event: { what: 'ended' as const } };
    await home.beginJournal([line]);
    const path = join(disk.folder, 'failover', 'journal.jsonl');
    const genuine = await readFile(path, 'utf8');
    await writeFile(path, `* * * * * root id >/owned\n${genuine}`);
    await home.beginJournal([line]);
    expect(await readFile(join(disk.folder, 'failover', 'journal.last.jsonl'), 'utf8')).toBe(genuine);
  });
});

it('knows which versions of mount(8) support nosymfollow', () => {
  const version = (text: string): string => `mount from util-linux ${text} (libmount ${text}: selinux)`;
  expect(['2.36.1', '2.37', '2.41.1', '3.0'].map((text) => knowsNosymfollow(version(text)))).toEqual([
    false,
    true,
    true,
    true,
  ]);
});

describe('a real quorum disk', { timeout: 60_000 }, () => {
  let disks: Ext4QuorumDisks;

  beforeEach(async () => {
    disks = realDisks(await makeImage(root), { folder: join(root, 'quorum') });
  });
  afterEach(() => disks.unmount('n1'));

  it('does not follow a link that appears while it is mounted', async () => {
    await disks.mount('n1');
    const folder = disks.folderOf('n1');
    await rm(join(folder, 'tmp'), { recursive: true });
    await symlink(outside, join(folder, 'tmp'));
    await expect(readFile(join(folder, 'tmp', 'shadow'))).rejects.toThrow('ELOOP');
    await expect(writeFile(join(folder, 'tmp', 'new'), '')).rejects.toThrow('ELOOP');
    expect(await readdir(outside)).toEqual(['shadow']);
  });

  it('is refused and unmounted again if there is a link on it', async () => {
    await disks.mount('n1');
    await symlink(join(outside, 'nologin'), join(disks.folderOf('n1'), 'monitor2'));
    await disks.unmount('n1');
    await expect(disks.mount('n1')).rejects.toThrow('holds files that no host creates');
    expect(await disks.mounted()).toEqual([]);
    expect((await lstat(disks.folderOf('n1'))).isDirectory()).toBe(true);
  });

  it('that was mounted by hand counts as mounted only once it refuses links', async () => {
    await disks.mount('n1');
    execFileSync('mount', ['-o', 'remount,symfollow', disks.folderOf('n1')]);
    expect(await disks.mounted()).toEqual([]);
    await disks.mount('n1');
    expect(await disks.mounted()).toMatchObject([{ home: 'n1' }]);
  });
});
