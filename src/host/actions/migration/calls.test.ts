import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { changeMoved } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { bringVmsHome } from './calls.ts';

const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const db = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';

it('counts a VM as home if its migration away from here was cancelled', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-home-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, 'disk'));
  const fake = new FakeHost(folder);
  const call = () => Promise.reject(new MinimeError({ kind: 'not-found', message: 'It does not run here.' }));
  const host: Host = { ...fake.host, peers: { ...fake.host.peers, call: call as Host['peers']['call'] } };
  const disk = await diskOf(host, 'n1');
  if (disk === undefined) throw new Error('no disk');
  const leaving = { to: 'n2', at: 1, state: 'leaving' as const };
  await changeMoved(disk, () => [
    { uuid: web, name: 'web', ...leaving },
    { uuid: db, name: 'db', ...leaving },
  ]);
  fake.define(web, 'web');
  await bringVmsHome(host, [web]);
  await expect(bringVmsHome(host, [web, db])).rejects.toMatchObject({
    info: { cause: 'db runs on no other host.' },
  });
});
