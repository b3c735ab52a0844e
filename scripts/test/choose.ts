import type { LongSuite } from './suites.ts';

/**
 * CI remembers nothing, and any number of commits may lie between two runs. With a turn for each suite, some would wait
 * for months, so suites share few turns. A prime, so that steps of two or three commits reach all of them too.
 */
export const turns = 37;

/** The minutes that CI has for long suites, of 60 in all, after `npm ci` and `test:all`. */
export const minutesForTurn = 23;

export const minutesOf = (suites: readonly LongSuite[]): number =>
  suites.reduce((sum, { minutes }) => sum + minutes, 0);

function rotated(suites: readonly LongSuite[], by: number): LongSuite[] {
  const first = by % Math.max(1, suites.length);
  return [...suites.slice(first), ...suites.slice(0, first)];
}

/** The suites whose turn it is. All turns take about the same time. */
export function suitesOfTurn(suites: readonly LongSuite[], turn: number): LongSuite[] {
  const groups = Array.from({ length: Math.min(turns, suites.length) }, (): LongSuite[] => []);
  for (const suite of suites.toSorted((a, b) => b.minutes - a.minutes))
    groups.reduce((a, b) => (minutesOf(b) < minutesOf(a) ? b : a)).push(suite);
  return rotated(groups[turn % groups.length] ?? [], Math.floor(turn / turns));
}

export function isGuarding({ guards, runs }: LongSuite, file: string): boolean {
  const own = runs.flatMap((run) => ('files' in run ? (run.files ?? []) : []));
  return [...guards, ...own].some((path) => file === path || file.startsWith(`${path}/`));
}

/** The order in which CI tries the long suites: those whose turn it is, those that guard a changed file, the others. */
export function inOrderOfUrgency(
  suites: readonly LongSuite[],
  changed: readonly string[],
  turn: number,
): LongSuite[] {
  const guarding = suites.filter((suite) => changed.some((file) => isGuarding(suite, file)));
  return [...new Set([...suitesOfTurn(suites, turn), ...rotated(guarding, turn), ...rotated(suites, turn)])];
}

/** The first suite, whatever its length, and then each that fits into the time that is left when it is reached. */
export function* whileTimeLasts(
  suites: readonly LongSuite[],
  secondsLeft: () => number,
): Generator<LongSuite> {
  for (const suite of suites) if (suite === suites[0] || suite.minutes * 60 <= secondsLeft()) yield suite;
}

/** The suites that run if each takes its usual time. */
export function planned(suites: readonly LongSuite[], seconds: number): LongSuite[] {
  const chosen: LongSuite[] = [];
  for (const suite of whileTimeLasts(suites, () => seconds - minutesOf(chosen) * 60)) chosen.push(suite);
  return chosen;
}
