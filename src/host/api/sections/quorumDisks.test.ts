import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { sync } from '../../protection/sync/sync.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { routeFiles, watchFolder } from '../../util/files.ts';
import { nofollowFiles } from '../../util/unfollowing.ts';
import { QuorumDisksReader } from './quorumDisks.ts';

const a = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const b = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
let folder = '';
let fake: FakeHost;
let elapsed: number;
let opened: string[];
/** The disk does not return files whose path contains this. */
let broken: string | undefined;
let disk: { stop(): void };

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-disks-'));
  fake = new FakeHost(folder);
  elapsed = 0;
  opened = [];
  broken = undefined;
  fake.host.clock = { ...fake.host.clock, now: () => Date.now() + elapsed, elapsed: () => elapsed };
  fake.define(a, 'a');
  fake.define(b, 'b');
  await sync(fake.host);
  const definitions = join(folder, 'disk', 'definitions', '/');
  disk = routeFiles(definitions, {
    ...nofollowFiles,
    open: (path, flags, mode) => {
      opened.push(path);
      if (broken === undefined || !path.includes(broken)) return nofollowFiles.open(path, flags, mode);
      return Promise.reject(Object.assign(new Error('EIO: i/o error'), { code: 'EIO' }));
    },
    watchFolder,
  });
});
afterEach(async () => {
  disk.stop();
  await rm(folder, { recursive: true });
});

const states = async (reader: QuorumDisksReader): Promise<(string | undefined)[] | undefined> =>
  (await reader.read(undefined)).disks[0]?.definitions.map(({ state }) => state);

it('reads definitions again only when a file has changed', async () => {
  const reader = new QuorumDisksReader(fake.host);
  for (const now of [2000, 3000, 70_000, 140_000]) {
    elapsed = now;
    expect(await states(reader)).toEqual(['current', 'current']);
  }
  expect(opened).toHaveLength(2);
  fake.define(a, 'a', '<domain>changed</domain>');
  await sync(fake.host);
  opened = [];
  await states(reader);
  expect(opened).toHaveLength(2);
});

it('reads a definition again that the disk did not return', async () => {
  const reader = new QuorumDisksReader(fake.host);
  elapsed = 2000;
  broken = b;
  expect(await states(reader)).toEqual(['current', 'unreadable']);
  broken = undefined;
  elapsed = 70_000;
  expect(await states(reader)).toEqual(['current', 'current']);
});
