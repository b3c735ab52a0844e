import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Ext4QuorumDisks } from './ext4QuorumDisks.ts';
import { makeImage, realDisks, storageThatStalls } from './testing/realDisk.ts';

const agent = fileURLToPath(new URL('../../../../../resources/host/ocf/quorum-disk', import.meta.url));

/** Functions that Pacemaker provides to resource agents. */
const shellFunctions = `
OCF_SUCCESS=0 OCF_ERR_GENERIC=1 OCF_ERR_UNIMPLEMENTED=3 OCF_ERR_INSTALLED=5 OCF_ERR_CONFIGURED=6 OCF_NOT_RUNNING=7
ocf_exit_reason() { echo "$1" >&2; }
`;

/** Simulates a host where the disk of n1 is mounted, without touching this machine's folders. */
const onHost = `
mount -t tmpfs none /var/lib && mkdir -p /var/lib/minime/quorum/n1
! mountpoint --quiet "$1" || mount --bind "$1" /var/lib/minime/quorum/n1
mount --bind "$2" /usr/sbin && exec sh "$3" monitor
`;

describe('the monitor of a quorum disk', { timeout: 60_000 }, () => {
  let root: string;
  let storage: Awaited<ReturnType<typeof storageThatStalls>>;
  let disks: Ext4QuorumDisks;

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), 'minime-monitor-'));
    await mkdir(join(root, 'sbin'));
    await writeFile(join(root, 'sbin', 'vmcl'), '#!/bin/sh\n');
    await chmod(join(root, 'sbin', 'vmcl'), 0o755);
    await writeFile(join(root, 'ocf-shellfuncs'), shellFunctions);
    storage = await storageThatStalls(root);
    disks = realDisks(await makeImage(storage.path), { folder: join(root, 'quorum') });
    await disks.mount('n1');
  });
  afterEach(async () => {
    storage.end();
    await disks.unmount('n1');
    storage.remove();
    await rm(root, { recursive: true });
  });

  function monitor(folder = disks.folderOf('n1')): { status: number | null; reason: string } {
    const argv = ['--mount', 'sh', '-c', onHost, 'sh', folder, join(root, 'sbin'), agent];
    const env = { ...process.env, OCF_FUNCTIONS_DIR: root, OCF_RESKEY_host: 'n1' };
    // Less than the storage stalls: a monitor that waited for it would be killed.
    const { status, stderr } = spawnSync('unshare', argv, { env, encoding: 'utf8', timeout: 20_000 });
    return { status, reason: stderr.trim() };
  }

  it('fails once a storage error has made the disk read-only, and vmcl agrees', async () => {
    const [mounted] = await disks.mounted();
    expect(mounted?.readOnly).toBe(false);
    await writeFile(`/sys/fs/ext4/${basename(mounted?.source ?? '')}/trigger_fs_error`, 'test');
    expect(monitor()).toMatchObject({
      status: 1,
      reason: expect.stringContaining('cannot be written') as string,
    });
    expect(await disks.mounted()).toMatchObject([{ readOnly: true }]);
  });

  it('tolerates storage that stalls, and leaves no process behind that keeps the disk busy', async () => {
    storage.stall();
    expect(monitor()).toEqual({ status: 0, reason: '' });
    // A stop at this moment does not finish until the storage answers, but the mount disappears at once.
    const stop = spawn('umount', [disks.folderOf('n1')]);
    const ended = once(stop, 'exit');
    // Not by the monitor: its namespace has a copy of the mount, and would be the last to release it.
    await expect.poll(() => readFile('/proc/self/mounts', 'utf8')).not.toContain(disks.folderOf('n1'));
    expect(monitor().status).toBe(7);
    await expect(disks.unmount('n1')).rejects.toMatchObject({ kind: 'busy' });
    storage.end();
    expect(await ended).toEqual([0, null]);
    await disks.unmount('n1');
    expect(
      execFileSync('losetup', ['--associated', join(storage.path, 'minime-n1.img')], { encoding: 'utf8' }),
    ).toBe('');
  });

  it('reports the disk as stopped only if it is known not to be mounted', async () => {
    expect(monitor('').status).toBe(7);
    await writeFile(
      join(root, 'ocf-shellfuncs'),
      `${shellFunctions}findmnt() { command findmnt --tab-file /none "$@"; }`,
    );
    expect(monitor()).toMatchObject({ status: 1, reason: expect.stringContaining('cannot tell') as string });
  });
});
