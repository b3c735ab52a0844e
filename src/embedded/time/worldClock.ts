import { withoutStack } from '../withoutStack.ts';

/** The time of an embedded cluster. The clocks of all hosts show it, unless a `WallClock` was set back. */
export interface WorldClock {
  /** Unix milliseconds. */
  now(): number;
  /** Milliseconds since the cluster was created. */
  elapsed(): number;
  /** Calls `call` once, later, never synchronously. */
  after(ms: number, call: () => void): { cancel(): void };
}

/** Shared, since most timers are cancelled. */
const abortError = Object.assign(
  withoutStack(() => new Error('The operation was aborted')),
  { name: 'AbortError', code: 'ABORT_ERR' },
);

/** Rejects with an `AbortError` when the signal is aborted. */
export function sleepOn(clock: WorldClock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const aborted = (): void => {
      timer.cancel();
      reject(abortError);
    };
    const timer = clock.after(ms, () => {
      signal?.removeEventListener('abort', aborted);
      resolve();
    });
    if (signal?.aborted === true) aborted();
    else signal?.addEventListener('abort', aborted, { once: true });
  });
}
