import { randomBytes } from 'node:crypto';
import { type NfsMount } from '../../../../src/contract/cluster/storageLocks.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import {
  isLockedBy,
  judgeLocks,
  locksNeverEndRemedy,
  lookForLock,
  nfsMountOf,
  takeLock,
} from '../../../../src/provision/nfs.ts';
import { withProgram } from '../../../../src/provision/perlOrPython.ts';
import type { Node } from '../context.ts';
import { probeOf } from '../facts/probe.ts';

/** Each host locks a file as QEMU locks an image, and the next host looks whether it sees that. */
export async function checkFolderLocks(
  folder: string,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Finding[]> {
  if (nodes.length < 2) return [];
  return await Promise.all(
    nodes.map(async (node, index) => {
      const next = nodes[(index + 1) % nodes.length] ?? node;
      return await tryLock(folder, node, next, signal);
    }),
  );
}

async function tryLock(folder: string, holder: Node, other: Node, signal: AbortSignal): Promise<Finding> {
  const probe = probeOf(holder.remote, signal);
  const path = `${folder}/.minime-lock-${randomBytes(8).toString('hex')}`;
  const [real, mountstats] = await Promise.all([
    probe.output('realpath', '--', folder),
    probe.output('cat', '/proc/self/mountstats'),
  ]);
  const nfs = nfsMountOf(real.trim(), mountstats);
  try {
    const taken = await probe.exec(...withProgram(takeLock), path);
    if (taken.stdout !== 'locked\n')
      return notTried(holder.name, folder, nfs, `${holder.name} could not lock a file: ${taken.stderr}`);
    const looked = await probeOf(other.remote, signal).exec(...withProgram(lookForLock), path);
    const seen = isLockedBy(looked.stdout);
    if (seen === undefined)
      return notTried(
        holder.name,
        folder,
        nfs,
        `${other.name} could not look for the lock: ${looked.stderr}`,
      );
    return judgeLocks(holder.name, {
      folder,
      nfs,
      seenBy: seen ? [other.name] : [],
      notSeenBy: seen ? [] : [other.name],
    });
  } finally {
    // Also after a cancellation. If it fails, the process that holds the lock deletes the file.
    await holder.remote
      .exec(['rm', '--force', '--', path], { asRoot: true, timeoutMs: 15_000 })
      .catch(() => undefined);
  }
}

/** With NFS 3, only the test can show that a failed host does not keep its locks, unless they never reach the server. */
function notTried(host: string, folder: string, nfs: NfsMount | undefined, why: string): Finding {
  const mayNeverEnd =
    nfs !== undefined &&
    Number.parseInt(nfs.version, 10) < 4 &&
    !/\blocal_lock=(all|posix)\b/.test(nfs.options);
  return {
    ...judgeLocks(host, { folder, seenBy: [], notSeenBy: [] }),
    severity: mayNeverEnd ? 'error' : 'warning',
    cause: why.trim().slice(0, 500),
    remedy: mayNeverEnd ? locksNeverEndRemedy(nfs) : 'Fix the cause, then check again.',
  };
}
