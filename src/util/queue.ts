import pLimit from 'p-limit';

export type Queue = <T>(work: () => Promise<T>) => Promise<T>;

/** Runs work in the order in which it came. Work that fails does not hold up the next. */
export const oneAtATime = (): Queue => pLimit(1);

/**
 * Combines simultaneous requests for the same work into one run. A request during a run waits for the next
 * run, so its result is never older than the request.
 */
export function coalesce<T>(work: () => Promise<T>): () => Promise<T> {
  const inTurn = oneAtATime();
  let waiting: Promise<T> | undefined;
  return () => {
    waiting ??= inTurn(() => {
      waiting = undefined;
      return work();
    });
    return waiting;
  };
}

/** Like `Promise.all`, but rejects only once all have ended: what they use can then be closed. */
export async function allSucceed<T extends readonly unknown[] | []>(
  works: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(works);
  return await Promise.all(works);
}
