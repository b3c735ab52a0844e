import { MinimeError } from '../contract/errors.ts';
import { type Sleeper, timeLimit } from './timeLimit.ts';

/** Rejects with `timeout` if the work takes longer. The work continues: access to dead storage cannot be interrupted. */
export function withTimeout<T>(
  work: Promise<T>,
  ms: number,
  { clock, ...texts }: { clock?: Sleeper; message?: string; remedy?: string } = {},
): Promise<T> {
  return new Promise((resolve, reject) => {
    const message = `No answer within ${Math.round(ms / 1000)} s.`;
    const limit = timeLimit(ms, () => reject(new MinimeError({ kind: 'timeout', message, ...texts })), clock);
    void work.then(resolve, reject).then(() => limit.cancel());
  });
}

/** The remedy for a timeout of work that reads or writes a disk. */
export const storageHangs =
  'Check the storage and the path to it; what hangs there continues automatically once it answers.';

/** Waits at most this long for a clean-up whose failure changes nothing. Never rejects. */
export const settle = (work: Promise<unknown>, ms: number): Promise<unknown> =>
  withTimeout(work, ms).catch(() => undefined);

/** Waits for this time, or until woken or aborted, whichever comes first. Never rejects. */
export async function pause(
  clock: Sleeper,
  ms: number,
  { signal, woken }: { signal?: AbortSignal; woken?: Promise<void> } = {},
): Promise<void> {
  if (signal?.aborted === true) return;
  let end = (): void => undefined;
  const slept = new Promise<void>((resolve) => {
    end = () => resolve();
  });
  const limit = timeLimit(ms, end, clock);
  signal?.addEventListener('abort', end);
  try {
    await (woken === undefined ? slept : Promise.race([slept, woken]));
  } finally {
    signal?.removeEventListener('abort', end);
    limit.cancel();
  }
}

/** Resolves when the signal is aborted, at once if it is already. */
export const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
