import { toErrorInfo } from '../../contract/errors.ts';

/** Repeats `work` while it rejects with `busy`. `wait` runs between the tries, and throws to give up. */
export async function onceNotBusy<T>(
  work: () => Promise<T>,
  wait: (error: unknown, tries: number) => Promise<void>,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await work();
    } catch (error) {
      if (toErrorInfo(error).kind !== 'busy') throw error;
      await wait(error, tries);
    }
  }
}
