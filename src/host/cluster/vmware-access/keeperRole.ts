import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { readVmwareStatus } from '../run-files/vmwareStatus.ts';

/*
 * The locks that guard Minime's snapshots and folders are local to the keeper's host, so the next keeper takes all of
 * them for leftovers. Work must therefore end with the role, well within the next keeper's period of grace.
 */

const checkEveryMs = 2000;

export async function mustStillBeKeeper(host: Host): Promise<void> {
  if ((await readVmwareStatus(host)).keeper !== undefined) return;
  throw new MinimeError({
    kind: 'busy',
    message: 'The task was ended, because this host no longer looks after the VMware hosts.',
    cause: 'That role moves with a quorum disk, for example when its home host returns.',
    remedy: 'Start the task again.',
  });
}

/** Aborts the signal of `work` when the role ends. Resolves only if it has lasted, and nothing was cancelled. */
export async function whileKeeper<T>(
  host: Host,
  cancelled: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  cancelled.throwIfAborted();
  const end = new AbortController();
  const { signal } = end;
  const cancel = (): void => end.abort(cancelled.reason);
  const watch = async (): Promise<void> => {
    while (!signal.aborted) {
      await mustStillBeKeeper(host);
      await host.clock.sleep(checkEveryMs, signal);
    }
  };
  cancelled.addEventListener('abort', cancel);
  watch().catch((error: unknown) => end.abort(error));
  try {
    const result = await work(signal).finally(() => signal.throwIfAborted());
    await mustStillBeKeeper(host);
    return result;
  } finally {
    cancelled.removeEventListener('abort', cancel);
    end.abort();
  }
}
