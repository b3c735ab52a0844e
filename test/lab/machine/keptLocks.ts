import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { z } from 'zod';
import { MinimeError } from '../../../src/contract/errors.ts';
import { machineName, sharedMountPoint } from '../names.ts';
import { groupProcesses, makeGroup, removeGroup } from './cgroups.ts';

/**
 * How long the locks of a host on files in the shared directory stay after a power cut: for so many seconds, like the
 * lease of NFS 4, or until it boots, as with NFS 3. A host that boots frees them in either case. 0: they end with the
 * power.
 */
export const keepLocksSchema = z.union([z.number().int().min(0).max(86_400), z.literal('boot')]);
export type KeepLocks = z.infer<typeof keepLocksSchema>;

export function checkKeepLocks(value: unknown): KeepLocks {
  const parsed = keepLocksSchema.safeParse(value);
  if (parsed.success) return parsed.data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `Locks cannot be kept for "${String(value)}".`,
    remedy: 'Give whole seconds from 0 to 86400, or "boot" to keep them until the host boots.',
  });
}

/** Named like the group of a host, so `down` ends its processes too. */
const holderGroup = (lab: string, host: string): string => machineName(lab, `${host}-locks`);

/** Starts a process outside the host that holds its locks, as an NFS server does. The host must be frozen. */
export async function holdLocks(lab: string, host: string, keep: KeepLocks): Promise<void> {
  if (keep === 0) return;
  const pids = await groupProcesses(machineName(lab, host));
  const groups = await makeGroup(holderGroup(lab, host));
  const script = join(import.meta.dirname, 'keepLocks.pl');
  const args = [script, keep === 'boot' ? 0 : keep, sharedMountPoint, ...pids].map(String);
  // It joins the group before it takes a lock, so none can outlast the lab.
  const inGroup = 'for group in $GROUP_FOLDERS; do echo $$ >"$group/cgroup.procs"; done; exec perl "$@"';
  const holder = spawn('sh', ['-ec', inGroup, 'holder', ...args], {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    cwd: '/',
    env: { PATH: process.env.PATH, GROUP_FOLDERS: groups.join(' ') },
  });
  await once(holder, 'spawn');
  holder.unref();
  if ((await text(holder.stdout)) === 'kept\n') {
    holder.stderr.destroy();
    return;
  }
  throw new MinimeError({
    kind: 'tool-failed',
    message: `The locks of ${host} could not be kept: ${(await text(holder.stderr)).trim()}`,
    host,
    remedy: 'This needs Perl and Linux 5.6 or newer.',
  });
}

/** Does nothing if no locks of this host are kept. */
export const releaseLocks = (lab: string, host: string): Promise<void> => removeGroup(holderGroup(lab, host));
