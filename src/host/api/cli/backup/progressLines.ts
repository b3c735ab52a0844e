import { size } from '../../../../util/words.ts';
import type { Progress } from '../../../backup/progress.ts';

const everyMs = 5000;

/** Turns progress into a line every few seconds: share done, rate, and remaining time at this rate. */
export function progressLines(say: (line: string) => void): (progress: Progress) => void {
  const start = performance.now();
  let last = { at: start, read: 0 };
  return ({ disk, share, read }) => {
    const now = performance.now();
    if (now - last.at < everyMs || share === 0) return;
    const rate = size((read - last.read) / ((now - last.at) / 1000));
    last = { at: now, read };
    const secondsLeft = Math.ceil(((now - start) / 1000) * (1 / share - 1));
    say(`${disk}: ${Math.floor(100 * share)} %, ${rate}/s, about ${secondsLeft} s left`);
  };
}
