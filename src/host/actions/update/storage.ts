import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { withTimeout } from '../../../util/time.ts';
import { markSynced, readLastSync } from '../../cluster/quorum-disk/syncMark.ts';
import { commit } from '../../store/homeState.ts';
import type { Turn } from './turn.ts';

const answerMs = 30_000;

/**
 * A host that leaves while its quorum disk fails does not get that back, and then starts no VM. The kernel answers
 * reads from its cache, so this writes the time of the last sync once more.
 */
export async function storageObstacle({ host, self }: Turn): Promise<ErrorInfo | undefined> {
  const written = commit(host, { lock: 'sync' }, async (disk) => {
    if (disk === undefined) return;
    const syncedAt = await readLastSync(disk.folder);
    if (syncedAt !== null) await markSynced(disk.folder, syncedAt);
  });
  return await withTimeout(written, answerMs, { clock: host.clock }).then(
    () => undefined,
    (error: unknown) => ({
      kind: 'storage',
      message: `${self} cannot write to its quorum disk.`,
      cause: `${toErrorInfo(error).message} After a restart, it could not start its VMs.`,
      remedy: `See "vmcl status" on ${self}, and check its storage.`,
    }),
  );
}
