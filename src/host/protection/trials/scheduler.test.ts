import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { setFlag } from '../../cluster/run-files/flags.ts';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { fullFolder } from '../../testing/fullFolder.ts';
import { TrialScheduler } from './scheduler.ts';

const vm = { uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'web', definition: 'a'.repeat(64) };
let folder: string;
let fake: FakeHost;
let asked: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-trials-'));
  fake = new FakeHost(folder);
  fake.engine = {
    ...fake.engine,
    members: ['n1', 'n2'].map((name, index) => ({ name, nodeId: index + 1, online: true })),
  };
  await setFlag(fake.host, 'rejoined');
  asked = [];
  fake.host.peers.call = (async (_host: string, name: string) => {
    asked.push(name);
    return name === 'trial.vms' ? { vms: [vm], addresses: [] } : {};
  }) as unknown as Host['peers']['call'];
});
afterEach(() => rm(folder, { recursive: true }));

it('fetches a VM of another host to try it', async () => {
  await new TrialScheduler(fake.host).look();
  expect(asked).toContain('trial.vm');
});

it('tries no VM while the result could not be kept', async () => {
  const disk = fullFolder(fake.host.paths.state);
  try {
    await expect(new TrialScheduler(fake.host).look()).rejects.toThrow('ENOSPC');
    expect(asked).toEqual(['trial.vms']);
  } finally {
    disk.stop();
  }
});

it('looks again if it was hurried during a look', async () => {
  const scheduler = new TrialScheduler(fake.host);
  const call = fake.host.peers.call.bind(undefined);
  fake.host.peers.call = (...given) => {
    if (asked.length === 0) scheduler.hurry();
    return call(...given);
  };
  for (let look = 0; look < 3; look++) await scheduler.look();
  expect(asked.filter((name) => name === 'trial.vms')).toHaveLength(2);
});
