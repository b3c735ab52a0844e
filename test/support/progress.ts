import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Tests with real hosts have no limit on their duration, which depends on the machine. They fail when nothing has
 * happened for this long.
 */
export const stallLimitS = 90;

/** Seconds in which this process ran. While the whole machine stands still, nobody can make progress. */
let nowS = 0;
let progressAtS = 0;
let lastProgress = 'nothing yet';
let tickedAt = performance.now();
let longestPauseS = 0;
setInterval(() => {
  nowS += 1;
  longestPauseS = Math.max(longestPauseS, (performance.now() - tickedAt) / 1000 - 1);
  tickedAt = performance.now();
}, 1000).unref();

/** Set inside of a wait: asking again and again is no progress. */
const insideWait = new AsyncLocalStorage<true>();
let openWaits = 0;

export function noteProgress(what: string): void {
  if (insideWait.getStore() === true) return;
  progressAtS = nowS;
  lastProgress = what.slice(0, 300);
}

export interface WaitOptions {
  /** The state of what is waited for. A state that this wait has not seen before is progress. */
  state?: () => string | Promise<string>;
  /** Seconds for which the product does nothing by design, e.g. until its next sync. Added to the limit. */
  timerS?: number;
  /** Resolves when it is time to ask again. By default after 0.3 s. */
  pause?: () => Promise<unknown>;
  /** Added to the error. */
  explain?: () => string;
}

/** Asks until `holds` is true. Rejects with `what` after `stallLimitS` without progress, even if `holds` hangs. */
export async function waitUntil(
  what: string,
  holds: () => boolean | Promise<boolean>,
  { state, timerS = 0, pause = () => sleep(300), explain }: WaitOptions = {},
): Promise<void> {
  const seen = new Set<string>();
  let changedAtS = nowS;
  let longestS = 0;
  let isOver = false;
  const ask = async (): Promise<void> => {
    while (!isOver && !(await holds())) {
      const count = seen.size;
      if (state !== undefined && seen.add(await state()).size > count) changedAtS = nowS;
      await pause();
    }
  };
  const stall = watch(() => {
    longestS = Math.max(longestS, nowS - changedAtS);
    if (longestS < stallLimitS + timerS) return undefined;
    return `No progress for ${longestS} s while waiting until ${what}. ${explain?.() ?? ''}`;
  });
  openWaits += 1;
  try {
    await Promise.race([insideWait.run(true, ask), stall.stalled]);
    if (longestS - timerS > (stallLimitS * 2) / 3)
      console.error(`near the limit: no progress for ${longestS} s while waiting until ${what}`);
  } finally {
    isOver = true;
    openWaits -= 1;
    stall.stop();
    noteProgress(`waiting until ${what}`);
  }
}

/** Rejects if `work` hangs outside of `waitUntil`, e.g. in a command. `where` names the test. */
export async function failOnStall(work: Promise<void>, where: () => string): Promise<void> {
  const stall = watch(() =>
    openWaits > 0 || nowS - progressAtS <= stallLimitS
      ? undefined
      : `No progress for ${stallLimitS} s in ${where()}. The last thing that happened: ${lastProgress}.`,
  );
  try {
    await Promise.race([work, stall.stalled]);
  } finally {
    stall.stop();
  }
}

/** Rejects once `complaint` has one. */
function watch(complaint: () => string | undefined): { stalled: Promise<never>; stop: () => void } {
  let timer: NodeJS.Timeout | undefined;
  const stalled = new Promise<never>((_, reject) => {
    timer = setInterval(() => {
      const text = complaint();
      if (text === undefined) return;
      reject(new Error(`${text.trim()}\nLongest pause of this process: ${longestPauseS.toFixed(1)} s.`));
    }, 1000);
  });
  return { stalled, stop: () => clearInterval(timer) };
}

/** Numbers that say how far something has come. All others are left out: times and loads change all the time. */
const progressKeys = new Set(['share', 'progress', 'revision']);

/** What hosts report, as a `state` for `waitUntil`. */
export const stateOf = (reports: unknown): string =>
  JSON.stringify(reports, (key, value: unknown) => {
    if (key === 'load') return undefined;
    if (typeof value === 'number') return progressKeys.has(key) ? value : 0;
    // Figures in sentences ("for 12 s"), but not in names ("n2").
    return typeof value === 'string' ? value.replace(/(?<![\w-])\d+(\.\d+)?(?![\w-])/g, '') : value;
  });
