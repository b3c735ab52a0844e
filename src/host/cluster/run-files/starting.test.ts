import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { routeFiles, watchFolder } from '../../util/files.ts';
import { nofollowFiles } from '../../util/unfollowing.ts';
import { noteStarting, type StartingVm, startingVms, unfinishedStarts } from './starting.ts';

const uuid = '11111111-1111-4111-8111-111111111111';
let folder = '';
let fake: FakeHost;
/** A start that began now. */
const start = (): StartingVm => ({
  ...{ uuid, name: 'web', memory: 1, vcpus: 1 },
  ...{ since: fake.now, until: fake.now + 60_000 },
});

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-starting-'));
  fake = new FakeHost(folder);
});
afterEach(() => rm(folder, { recursive: true, force: true }));

it('shows a start that begins while the last one is being looked at', async () => {
  await noteStarting(fake.host, { ...start(), endedAt: fake.now });
  fake.now += 60_000;
  let begun: Promise<void> | undefined;
  const readFile = async (path: string, encoding?: 'utf8') => {
    const text = await nofollowFiles.readFile(path, encoding as 'utf8');
    begun ??= noteStarting(fake.host, start());
    await begun;
    return text;
  };
  const route = routeFiles(folder, { ...nofollowFiles, readFile: readFile as never, watchFolder });
  await startingVms(fake.host);
  route.stop();
  expect(await startingVms(fake.host)).toEqual([start()]);
});

it('no longer counts a start as unfinished once the program that ran it must have died', async () => {
  await noteStarting(fake.host, start());
  expect(await unfinishedStarts(fake.host, new Set())).toEqual(new Set([uuid]));
  fake.now += 60_001;
  expect(await startingVms(fake.host)).toEqual([]);
  expect(await unfinishedStarts(fake.host, new Set())).toEqual(new Set());
});
