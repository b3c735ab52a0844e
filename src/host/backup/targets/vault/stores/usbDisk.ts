import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { type Host } from '../../../../host.ts';
import { FolderStore } from './folderStore.ts';

/**
 * Mounts the file system $1 at $2 with the options $3, until the input closes. Its users share a lock, and the last one
 * unmounts, however it has ended.
 */
const holder = `
trap '' HUP INT TERM PIPE
exec 2>&1 8>"$2.users" 9>"$2.mounting"
flock -s 8; flock 9
if ! mountpoint -q "$2"; then
  device=$(blkid -c /dev/null -l -o device -t "UUID=$1") || { echo absent; exit; }
  mount -o "$3" "$device" "$2" 8>&- 9>&- 2>"$2.said" || { head -n 1 "$2.said"; exit; }
fi
flock -u 9
echo mounted
cat >/dev/null
flock -u 8
if flock -xn 8; then umount "$2" || umount -l "$2"; fi
`;

/** The vault on the first of these disks that this host has, mounted until this program ends. Undefined if it has none. */
export async function usbDiskHere(
  host: Host,
  uuids: readonly string[],
  isWritable: boolean,
): Promise<FolderStore | undefined> {
  const folderOf = (disk: string): string => join(host.paths.run, 'vault-disks', disk);
  for (const disk of uuids) {
    await mkdir(folderOf(disk), { recursive: true, mode: 0o700 });
    const said = await hold(
      disk,
      folderOf(disk),
      `nodev,nosuid,noexec,nosymfollow,noatime,${isWritable ? 'rw' : 'ro'}`,
    );
    if (said === 'absent') continue;
    if (said !== 'mounted')
      throw new MinimeError({
        kind: 'storage',
        message: `The disk ${disk} cannot be mounted.`,
        cause: said,
        remedy: 'Check its file system, and the kernel log (dmesg).',
      });
    const store = new FolderStore(join(folderOf(disk), 'minime-vault'), host.clock, { disk });
    if (isWritable) await store.make();
    return store;
  }
  return undefined;
}

async function hold(...args: string[]): Promise<string> {
  const child = spawn('/bin/sh', ['-c', holder, 'minime-vault', ...args], {
    stdio: ['pipe', 'pipe', 'ignore'],
    detached: true,
    cwd: '/',
    env: { LC_ALL: 'C', PATH: '/usr/sbin:/usr/bin:/sbin:/bin' },
  });
  const [said = ''] = (await Promise.race([
    once(child.stdout, 'data'),
    once(child, 'close').then(() => []),
  ])) as unknown[];
  for (const each of [child, child.stdin as Socket, child.stdout as Socket]) each.unref();
  return String(said).trim();
}
