// Imports nothing: the command `minime` needs this, and would load all of zod with our errors.

/** The clock of a host, which may be virtual. `sleep` rejects when the signal is aborted. */
export interface Sleeper {
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Calls `call` once after this time. A clock that offers this saves each time limit a signal and a rejection. */
  after?(ms: number, call: () => void): { cancel(): void };
}

/** Without a reason, `abort` would create an error with a stack trace for each timer that is never needed. */
const noLongerNeeded = 'no longer needed';

/** A process that was suspended loses at most one of these parts of a time limit. */
const parts = 5;

/**
 * Calls `expired` after this time, unless cancelled before. Without a clock it counts parts of the real time: after the
 * machine has stood still, timers come first, and the process must read an answer that has arrived before it gives up.
 */
export function timeLimit(ms: number, expired: () => void, clock?: Sleeper): { cancel(): void } {
  if (clock?.after !== undefined) return clock.after(ms, expired);
  if (clock !== undefined) {
    const waiting = new AbortController();
    // The timer may already have fired when it was cancelled.
    clock.sleep(ms, waiting.signal).then(
      () => waiting.signal.aborted || expired(),
      () => undefined,
    );
    return { cancel: () => waiting.abort(noLongerNeeded) };
  }
  let left = parts;
  const timer = setInterval(() => {
    if (--left > 0) return;
    clearInterval(timer);
    expired();
  }, ms / parts);
  return { cancel: () => clearInterval(timer) };
}
