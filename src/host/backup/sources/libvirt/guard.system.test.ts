import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { noteStarting } from '../../../cluster/run-files/starting.ts';
import type { Runner } from '../../../ports/runner.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { mib, uuid } from '../../testing/sampleRepository.ts';
import { explainLoss, type Guarded, mustHaveRoom, watchGuest } from './guard.ts';
import { scratchDisk } from './libvirtSource.ts';

const unreachable = 'error: failed to connect to the hypervisor';

describe('a backup of a running VM', () => {
  let folder: string;
  let fake: FakeHost;
  /** What virsh says about the state of the VM, call by call. The last answer stays. */
  let states: string[];
  /** What virsh says about the backup job. */
  let job: string;
  let guarded: Guarded;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-guard-'));
    fake = new FakeHost(folder);
    states = ['running (booted)'];
    job = '<domainbackup/>';
    const run: Runner['run'] = async (argv) => {
      const said = argv[3] === 'domstate' ? (states.length > 1 ? states.shift() : states[0]) : job;
      const failed = said?.startsWith('error') === true;
      return { code: failed ? 1 : 0, stdout: failed ? '' : `${said}\n`, stderr: failed ? `${said}\n` : '' };
    };
    guarded = {
      ...{ host: fake.host, virsh: new Virsh({ run } as Runner), uuid, scratchFolder: folder, reserve: 0 },
      lastProgress: () => performance.now(),
    };
    return () => rm(folder, { recursive: true });
  });
  const watch = (): Promise<never> => watchGuest(guarded, new AbortController().signal);

  it('ends before its scratch files fill the disk', async () => {
    const disk = join(folder, 'scratch');
    await mkdir(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=8m', 'tmpfs', disk]);
    try {
      await expect(mustHaveRoom(disk, 5 * mib)).rejects.toMatchObject({ kind: 'storage' });
      await mustHaveRoom(disk, 3 * mib);
      guarded = { ...guarded, scratchFolder: disk, reserve: 3 * mib };
      const watching = watch();
      watching.catch(() => undefined);
      await writeFile(join(disk, 'vda'), Buffer.alloc(6 * mib));
      await expect(watching).rejects.toThrow('stopped to protect the VM');
    } finally {
      execFileSync('umount', [disk]);
    }
  });

  it.each([
    ['is powered off from inside', 'shut off (shutdown)', 'conflict'],
    ['is destroyed', 'shut off (destroyed)', 'conflict'],
    ['loses its QEMU', 'shut off (crashed)', 'conflict'],
    ['has migrated', 'shut off (migrated)', 'busy'],
  ])('ends when the VM %s, but not while libvirt restarts or the VM is reset', async (_, state, kind) => {
    states = [unreachable, 'running (unknown)', 'paused (user)', state];
    await expect(watch()).rejects.toMatchObject({ kind });
    expect(states).toEqual([state]);
  });

  it('ends when VMs of a failed host start here, or when nothing moves any more', async () => {
    const vm = { uuid, name: 'db', memory: 1, vcpus: 1, since: fake.now, until: fake.now + 60_000 };
    await noteStarting(fake.host, vm);
    await expect(watch()).rejects.toMatchObject({ kind: 'busy' });
    guarded.lastProgress = () => performance.now() - 121_000;
    await expect(watch()).rejects.toMatchObject({ kind: 'timeout' });
  });

  it('reports why its connection to the disks was lost', async () => {
    const lost = new Error('the connection was closed');
    const { virsh, host } = guarded;
    const explain = (): Promise<never> => explainLoss({ virsh, clock: host.clock }, uuid, lost);
    job = 'error: Domain backup job: no domain backup job present';
    // A migration ends the job first.
    await expect(explain()).rejects.toMatchObject({ kind: 'busy' });
    for (const later of [['shut off (destroyed)'], ['running (booted)', 'shut off (crashed)']]) {
      states = later;
      await expect(explain()).rejects.toMatchObject({ kind: 'conflict' });
    }
  });

  it('reports that reason also if the host has stood still before libvirt dropped the job', async () => {
    let now = 0;
    const sleep = async (): Promise<void> => {
      if (now > 0) job = 'error: Domain backup job: no domain backup job present';
      now += 10_000;
    };
    const clock = { ...guarded.host.clock, elapsed: () => now, sleep };
    const explained = explainLoss(
      { virsh: guarded.virsh, clock },
      uuid,
      new Error('the connection was closed'),
    );
    await expect(explained).rejects.toMatchObject({ kind: 'busy' });
  });
});

it('what a VM overwrites during its backup goes to the disk that an admin has mounted for that', async () => {
  const fake = new FakeHost('/nowhere');
  expect(await scratchDisk(fake.host)).toBeUndefined();
  const scratch = libvirtPaths.backupScratch;
  fake.mounts = [{ folder: scratch, fsType: 'ext4', source: '/dev/sdc', readOnly: false }];
  expect(await scratchDisk(fake.host)).toBe(scratch);
});
