/** A process that was suspended loses at most one of these parts of a time limit. */
const parts = 5;

/**
 * Calls `giveUp` after this many milliseconds. Returns a function that prevents it. Counts parts of the time, because
 * after a suspension timers come first: the process must read the answer that has arrived before it gives up.
 */
export function giveUpAfter(milliseconds: number, giveUp: () => void): () => void {
  let left = parts;
  const timer = setInterval(() => {
    left -= 1;
    if (left > 0) return;
    clearInterval(timer);
    giveUp();
  }, milliseconds / parts);
  return () => clearInterval(timer);
}
