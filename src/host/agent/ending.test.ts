import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Host } from '../host.ts';
import { systemClock } from '../ports/clock.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { Agent } from './agent.ts';
import { heldHomesFolder } from './heldHomes.ts';

it('answers other hosts through the cluster engine for as long as it may be starting VMs', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-ending-'));
  // What the agent was doing when it ended may still write something.
  onTestFinished(() => rm(folder, { recursive: true, maxRetries: 5, retryDelay: 100 }));
  const fake = new FakeHost(folder);
  fake.disks = ['n1', 'n2'].map((home) => ({
    ...{ home, source: '', readOnly: false },
    folder: join(folder, home),
  }));
  const listeners = new Set<() => void>();
  let endFailover: (() => void) | undefined;
  const host: Host = {
    ...fake.host,
    clock: systemClock,
    engine: {
      ...fake.host.engine,
      watch: (onChange) => {
        const listener = (): void => onChange('state');
        listeners.add(listener);
        return { stop: () => void listeners.delete(listener) };
      },
    },
    exclusively: (what, work, waitS) =>
      what === 'failover'
        ? new Promise((resolve) => {
            endFailover = () => resolve(undefined as never);
          })
        : fake.host.exclusively(what, work, waitS),
  };
  await mkdir(heldHomesFolder(host), { recursive: true });
  await writeFile(join(heldHomesFolder(host), 'n2'), '');
  const agent = new Agent({
    ...{ host, self: 'n1' },
    watch: (listener) => fake.host.hypervisor.watch(listener),
    tell: () => undefined,
    die: () => undefined,
  });
  await agent.begin();
  await expect.poll(() => endFailover).toBeDefined();
  const ended = agent.end();
  fake.documents.set('question-x', JSON.stringify({ hosts: ['n1'], vms: [] }));
  for (const listener of listeners) listener();
  await expect.poll(() => [...fake.documents.keys()]).toContain('question-x.n1');
  endFailover?.();
  await ended;
  expect(listeners.size).toBe(0);
});
