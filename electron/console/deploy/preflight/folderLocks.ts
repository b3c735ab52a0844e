import { randomBytes } from 'node:crypto';
import type { FolderLocks } from '../../../../src/contract/cluster/storageLocks.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import {
  isLockedBy,
  isLockedCommand,
  judgeLocks,
  lockCommand,
  nfsMountOf,
} from '../../../../src/provision/nfs.ts';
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
      return judgeLocks(node.name, await tryLock(folder, node, next, signal));
    }),
  );
}

async function tryLock(folder: string, holder: Node, other: Node, signal: AbortSignal): Promise<FolderLocks> {
  const probe = probeOf(holder.remote, signal);
  const path = `${folder}/.minime-lock-${randomBytes(8).toString('hex')}`;
  const [real, mountstats] = await Promise.all([
    probe.exec('realpath', '--', folder),
    probe.exec('cat', '/proc/self/mountstats'),
  ]);
  const nfs = nfsMountOf(real.stdout.trim() || folder, mountstats.stdout);
  try {
    const isHeld = (await probe.exec(...lockCommand(path))).stdout === 'locked\n';
    const seen = isHeld
      ? isLockedBy((await probeOf(other.remote, signal).exec(...isLockedCommand(path))).stdout)
      : undefined;
    return {
      folder,
      nfs,
      seenBy: seen === true ? [other.name] : [],
      notSeenBy: seen === false ? [other.name] : [],
    };
  } finally {
    // Also after a cancellation. If it fails, the process that holds the lock deletes the file.
    await holder.remote
      .exec(['rm', '--force', '--', path], { asRoot: true, timeoutMs: 15_000 })
      .catch(() => undefined);
  }
}
