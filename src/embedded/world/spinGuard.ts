/*
 * The ports of embedded hosts answer at once. So a program that loops without a pause starves all timers, those that
 * would end a test among them, and the process hangs without a word. On a real host that loop would take a whole core.
 */

/** The busiest simulated moment makes far fewer calls than this. */
const mostCallsInOneTurn = 200_000;

let calls = 0;
let hasEventLoopTurned = true;

/** Counts a call to a port. Returns true if so many have come that the event loop must be stuck. */
export function isSpinning(): boolean {
  calls += 1;
  if (calls % mostCallsInOneTurn !== 0) return false;
  if (!hasEventLoopTurned) return true;
  hasEventLoopTurned = false;
  setImmediate(() => {
    hasEventLoopTurned = true;
  });
  return false;
}

/** Fails the whole process, because the program would catch a rejection and try again. */
export function reportSpin(method: string): void {
  const error = new Error(
    `A program on an embedded host loops without a pause. Its last call was ${method}.`,
  );
  setImmediate(() => {
    throw error;
  });
}
