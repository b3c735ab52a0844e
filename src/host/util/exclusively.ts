import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { ExclusiveWork, Host } from '../host.ts';

/**
 * Like `Host.exclusively`, but rejects with `occupied` if other work with the same `what` does not end within `waitS`
 * seconds.
 */
export async function exclusivelyOr<T>(
  host: Pick<Host, 'exclusively'>,
  what: ExclusiveWork,
  { waitS, occupied }: { waitS: number; occupied: MinimeError },
  work: () => Promise<T>,
): Promise<T> {
  let begun = false;
  const noting = (): Promise<T> => {
    begun = true;
    return work();
  };
  try {
    return await host.exclusively(what, noting, waitS);
  } catch (error) {
    throw !begun && error instanceof MinimeError && error.kind === 'busy' ? occupied : error;
  }
}

/** True while a process of this host holds the lock. */
export const isLocked = (host: Pick<Host, 'exclusively'>, what: ExclusiveWork): Promise<boolean> =>
  host
    .exclusively(what, () => Promise.resolve(false), 0)
    .catch((error: unknown) => (toErrorInfo(error).kind === 'busy' ? true : Promise.reject(error)));
