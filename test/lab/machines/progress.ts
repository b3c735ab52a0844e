import { setTimeout as sleep } from 'node:timers/promises';
import { waitUntil } from '../../support/progress.ts';

const began = Date.now();
const reportMs = 10_000;
const lookMs = 1000;
/** The longest that the product waits by design: for its first trial, and for its next test of the locks. */
const timerS = 60;

const secondsSince = (time: number): number => Math.round((Date.now() - time) / 1000);

export function say(text: string): void {
  console.log(`[${secondsSince(began)} s] ${text}`);
}

/**
 * Resolves with the first answer of `look` that is neither undefined nor false, and says regularly how things stand.
 * Rejects if `state` says nothing new for too long.
 */
export async function until<T>(
  what: string,
  look: () => Promise<T | undefined | false> | T | undefined | false,
  state: () => string = () => '',
): Promise<T> {
  const start = Date.now();
  const report = setInterval(() => say(`Waiting until ${what}. ${state()}`.trim()), reportMs);
  const answers: T[] = [];
  const holds = async (): Promise<boolean> => {
    const found = await look();
    return found !== undefined && found !== false && answers.push(found) > 0;
  };
  try {
    await waitUntil(what, holds, { state, explain: state, timerS, pause: () => sleep(lookMs) });
  } finally {
    clearInterval(report);
  }
  say(`After ${secondsSince(start)} s, ${what}.`);
  return answers[0] as T;
}

/** The same for work that is done once, and takes until `what` is true. */
export async function during<T>(what: string, work: () => Promise<T>, state?: () => string): Promise<T> {
  const done = work().then((result) => ({ result }));
  // Each look must end, or the state would never be looked at.
  const { result } = await until(what, () => Promise.race([done, sleep(lookMs, undefined)]), state);
  return result;
}
