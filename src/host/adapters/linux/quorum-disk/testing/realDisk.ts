import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LinuxMachine } from '../../machine/linuxMachine.ts';
import { ChildRunner } from '../../runner/childRunner.ts';
import { Ext4QuorumDisks } from '../ext4QuorumDisks.ts';

/** Creates an image with the same file system as deployment does. Returns its path. */
export async function makeImage(folder: string): Promise<string> {
  const image = join(folder, 'minime-n1.img');
  await writeFile(image, '');
  await truncate(image, 16 * 2 ** 20);
  const features = 'mmp_update_interval=1,nodiscard,lazy_itable_init=0,lazy_journal_init=0';
  execFileSync('mkfs.ext4', ['-q', '-F', '-L', 'minime-qd', '-m', '0', '-O', 'mmp', '-E', features, image]);
  return image;
}

/** A stall ends by itself after this time: a test that waits for the storage could never end it. */
const longestStallS = 40;

/**
 * A folder on storage that can be stalled, like a SAN or NAS during its own failover: processes that read or
 * write then wait, and cannot be killed.
 */
export async function storageThatStalls(
  folder: string,
): Promise<{ path: string; stall(): void; end(): void; remove(): void }> {
  const image = join(folder, 'storage.img');
  const path = join(folder, 'storage');
  await writeFile(image, '');
  await truncate(image, 64 * 2 ** 20);
  await mkdir(path);
  execFileSync('mkfs.ext4', ['-q', '-F', image]);
  execFileSync('mount', ['-o', 'loop', image, path]);
  let limit: ChildProcess | undefined;
  return {
    path,
    stall: () => {
      const thaw = `sleep ${longestStallS}; exec fsfreeze --unfreeze "$1"`;
      limit = spawn('sh', ['-c', thaw, 'sh', path], { stdio: 'ignore' });
      execFileSync('fsfreeze', ['--freeze', path]);
    },
    end: () => {
      limit?.kill();
      spawnSync('fsfreeze', ['--unfreeze', path]);
    },
    // The loop device of an image there may need a moment to close it.
    remove: () => void execFileSync('umount', ['--lazy', path]),
  };
}

/** The quorum disk of n1 in this image, as used by the host `self`. */
export function realDisks(
  image: string,
  { folder, self = 'n1', fenced = [] }: { folder: string; self?: string; fenced?: readonly string[] },
): Ext4QuorumDisks {
  const runner = new ChildRunner();
  return new Ext4QuorumDisks({
    runner,
    machine: new LinuxMachine(runner),
    config: () =>
      Promise.resolve({
        format: 1,
        clusterId: 'c1',
        clusterName: 'lab',
        nodeName: self,
        quorumDisks: [{ home: 'n1', kind: 'image', source: image }],
        fencing: { method: 'sbd-disk', devices: [] },
      }),
    folder,
    wasFencedSince: (node) => Promise.resolve(fenced.includes(node)),
    now: () => 1000,
    log: () => undefined,
  });
}
