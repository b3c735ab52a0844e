import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { activityWriter } from '../../cluster/run-files/activity.ts';
import { expectVm } from '../../cluster/run-files/expectedVms.ts';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { noteStarting } from '../../cluster/run-files/starting.ts';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { unlessUrgent, urgentWork } from './urgentWork.ts';

const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';

let folder: string;
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-urgent-'));
  fake = new FakeHost(folder);
  await setFlag(fake.host, 'rejoined');
});
afterEach(() => rm(folder, { recursive: true }));

const startsVm = () =>
  noteStarting(fake.host, {
    uuid,
    name: 'web',
    memory: 1,
    vcpus: 1,
    since: fake.now,
    until: fake.now + 1000,
  });

describe('what is more urgent than a trial', () => {
  it('is nothing on a host that has started its VMs', async () => {
    expect(await urgentWork(fake.host)).toBeUndefined();
  });

  it('is a failover in progress here, or a VM that is being started', async () => {
    await activityWriter(fake.host, 'failover')(['n2'], []);
    expect(await urgentWork(fake.host)).toBe('a failover is under way');
    await activityWriter(fake.host, 'failover')([], []);
    await startsVm();
    expect(await urgentWork(fake.host)).toBe('a VM is being started');
  });

  it('is a host that was lost within the last minute', async () => {
    await mkdir(fake.host.paths.state, { recursive: true });
    await writeFile(join(fake.host.paths.state, 'events.log'), '');
    fake.now = Date.now() + 1000;
    expect(await urgentWork(fake.host)).toBe('a host was lost, or came back, just now');
    fake.now += 2 * 60_000;
    expect(await urgentWork(fake.host)).toBeUndefined();
    // The clock is set back.
    fake.now -= 3600_000;
    expect(await urgentWork(fake.host)).toBeUndefined();
  });

  it('is a VM that is expected here, but only for as long as it may come', async () => {
    fake.host.peers.call = (async () => ({ leaving: true })) as unknown as Host['peers']['call'];
    await expectVm(fake.host, 'n2', { uuid, name: 'web' });
    expect(await urgentWork(fake.host)).toBe('VMs are being moved');
    // Its migration was given up before it began.
    fake.now += 3 * 60_000;
    expect(await urgentWork(fake.host)).toBeUndefined();
  });

  it('ends a trial that began just after it', async () => {
    await startsVm();
    const ended = unlessUrgent(
      fake.host,
      new AbortController().signal,
      (signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve('ended'))),
    );
    expect(await ended).toBe('ended');
  });

  it('ends a trial at once', async () => {
    const looks: (string | undefined)[] = [];
    const ended = unlessUrgent(
      fake.host,
      new AbortController().signal,
      (signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve('ended'))),
      async (host) => {
        const found = await urgentWork(host);
        looks.push(found);
        return found;
      },
    );
    // After the first look, only the watched folders can report it.
    await vi.waitFor(() => expect(looks).toContain(undefined));
    await startsVm();
    expect(await ended).toBe('ended');
  });
});
