import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { setFlag } from '../../cluster/run-files/flags.ts';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { StraySweeper } from './straySweeper.ts';

const uuids = ['a', 'b', 'c'].map((digit) => 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa'.replaceAll('a', digit));
const [gone = '', off = '', here = ''] = uuids;
let folder = '';
let fake: FakeHost;
let elapsed: number;
let asked: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-strays-'));
  fake = new FakeHost(folder);
  await mkdir(join(folder, 'disk'));
  await setFlag(fake.host, 'rejoined');
  elapsed = 0;
  asked = [];
  fake.host.clock.elapsed = () => elapsed;
  const members = ['n1', 'n2'].map((name, index) => ({ name, nodeId: index + 1, online: true }));
  fake.engine = { ...fake.engine, members };
  fake.host.peers.call = (async (host: string, name: string) => {
    asked.push(`${host} ${name}`);
    return name === 'survey' ? { host, running: [{ uuid: gone }] } : { secured: true };
  }) as unknown as Host['peers']['call'];
  for (const uuid of uuids) fake.define(uuid, uuid);
  for (const uuid of [gone, off]) Object.assign(fake.vms.get(uuid) ?? {}, { state: 'shut-off' });
});
afterEach(() => rm(folder, { recursive: true }));

it('forgets a VM that is off here and runs on another host, and asks the others only now and then', async () => {
  const strays = new StraySweeper(fake.host);
  await strays.look();
  expect(asked).toEqual([]);
  elapsed += 5 * 60_000;
  await strays.look();
  expect([...fake.vms.keys()]).toEqual([off, here]);
  asked = [];
  await strays.look();
  expect(asked).toEqual([]);
});
