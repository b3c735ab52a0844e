import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { routeFiles, watchFolder } from '../../util/files.ts';
import { nofollowFiles } from '../../util/unfollowing.ts';
import { addRequest, dropRequest, type MoveRequest, movesFolder, readRequests } from './moveRequests.ts';

let folder = '';
let host: Host;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-requests-'));
  host = new FakeHost(folder).host;
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const goHome = (digit: string): MoveRequest => ({
  kind: 'vm',
  uuid: `${digit.repeat(8)}-${digit.repeat(4)}-4${digit.repeat(3)}-8${digit.repeat(3)}-${digit.repeat(12)}`,
  to: 'n1',
  reason: 'failback',
});

it('keeps all requests that are made at the same time', async () => {
  const requests = ['a', 'b', 'c', 'd', 'a'].map(goHome);
  await Promise.all(requests.map((request) => addRequest(host, request)));
  expect(await readRequests(host)).toEqual(requests.slice(0, 4));
  expect(await readdir(movesFolder(host))).toEqual(['requests']);
});

it('drops one request and keeps the others', async () => {
  await addRequest(host, { kind: 'evacuate', reason: 'maintenance' });
  await addRequest(host, goHome('a'));
  await dropRequest(host, goHome('a'));
  await dropRequest(host, goHome('b'));
  expect(await readRequests(host)).toEqual([{ kind: 'evacuate', reason: 'maintenance' }]);
});

it('keeps a newer request for the same VM that arrives while the old one is dropped', async () => {
  const locks = new Map<string, Promise<unknown>>();
  const held = new Set<string>();
  let onHeldBack = (): void => undefined;
  const heldBack = new Promise<void>((resolve) => {
    onHeldBack = resolve;
  });
  host.exclusively = (what, work) => {
    if (held.has(what)) onHeldBack();
    const done = (locks.get(what) ?? Promise.resolve()).then(() => {
      held.add(what);
      return work().finally(() => held.delete(what));
    });
    locks.set(what, done);
    return done;
  };
  const old = goHome('a');
  const newer = { ...old, to: 'n2', reason: 'migration' } as MoveRequest;
  await addRequest(host, old);
  let adding: Promise<void> | undefined;
  const readFile = async (path: string, encoding?: 'utf8') => {
    const text = await nofollowFiles.readFile(path, encoding as 'utf8');
    adding ??= addRequest(host, newer);
    // Until it is written, or waits for the lock.
    await Promise.race([adding, heldBack]);
    return text;
  };
  const route = routeFiles(folder, { ...nofollowFiles, readFile: readFile as never, watchFolder });
  await dropRequest(host, old);
  await adding;
  route.stop();
  expect(await readRequests(host)).toEqual([newer]);
});
