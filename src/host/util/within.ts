import { MinimeError } from '../../contract/errors.ts';
import { timeLimit } from './timeLimit.ts';

/**
 * Rejects with `timeout` after this time. The work itself continues, because access to dead storage cannot be
 * interrupted.
 */
export async function within<T>(promise: Promise<T>, timeoutMs: number, message: string): Promise<T> {
  let limit: { cancel: () => void } | undefined;
  const timeout = new Promise<never>((_resolve, reject) => {
    limit = timeLimit(timeoutMs, () => reject(timedOut(message)));
  });
  try {
    return await Promise.race([promise, timeout]);
  } finally {
    limit?.cancel();
    // If it fails later, nothing handles the error any more.
    promise.catch(() => undefined);
  }
}

const timedOut = (message: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message,
    remedy: 'Check the storage and the path to it; what hangs there continues automatically once it answers.',
  });
