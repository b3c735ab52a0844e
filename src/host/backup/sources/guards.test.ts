import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { noteStarting } from '../../cluster/run-files/starting.ts';
import { configOf } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { mustNotDelayFailover } from './guards.ts';

it('a single host that starts a VM speaks of no failover', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-guards-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const fake = new FakeHost(folder);
  fake.config = { ...(await configOf(fake.host)), fencing: { method: 'none', devices: [] } };
  await noteStarting(fake.host, {
    uuid: randomUUID(),
    name: 'web',
    memory: 1,
    vcpus: 1,
    since: fake.now,
    until: fake.now + 1,
  });
  await expect(mustNotDelayFailover(fake.host)).rejects.toMatchObject({
    info: {
      kind: 'busy',
      message: 'No backup runs now: this host is starting a VM (web).',
      remedy: 'Run it again in a minute.',
    },
  });
});
