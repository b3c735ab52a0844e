import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { routeFiles, watchFolder } from '../../util/files.ts';
import { nofollowFiles } from '../../util/unfollowing.ts';
import { pendingRetries, requestRetry, takeRetries } from './retries.ts';

let folder = '';
let host: Host;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-retries-'));
  host = new FakeHost(folder).host;
});
afterEach(() => rm(folder, { recursive: true, force: true }));

it('gives each request to one taker, with the host that the admin chose', async () => {
  await Promise.all([requestRetry(host, 'a', 'n2'), requestRetry(host, 'b'), requestRetry(host, 'c')]);
  const taken = await Promise.all([takeRetries(host, ['a', 'b']), takeRetries(host, ['a', 'b'])]);
  expect(taken.flatMap((each) => [...each].map(([uuid, on]) => `${uuid} ${on}`)).sort()).toEqual([
    'a n2',
    'b ',
  ]);
  expect(await pendingRetries(host)).toEqual(['c']);
  expect(await readdir(join(host.paths.run, 'retries'))).toEqual(['c']);
});

it('keeps a newer request for the same VM that arrives while the first is taken', async () => {
  await requestRetry(host, 'a', 'n2');
  let newer: Promise<void> | undefined;
  const readFile = async (path: string, encoding?: 'utf8') => {
    const text = await nofollowFiles.readFile(path, encoding as 'utf8');
    newer ??= requestRetry(host, 'a', 'n3');
    await newer;
    return text;
  };
  const route = routeFiles(folder, { ...nofollowFiles, readFile: readFile as never, watchFolder });
  const first = await takeRetries(host, ['a']);
  route.stop();
  expect([...first, ...(await takeRetries(host, ['a']))]).toEqual([
    ['a', 'n2'],
    ['a', 'n3'],
  ]);
});
