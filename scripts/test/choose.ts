import type { LongSuite } from './suites.ts';

/**
 * The order in which CI tries the long suites: first those that guard a changed file, then the others. Both groups are
 * rotated by `turn`, so that every suite comes first from time to time.
 */
export function inOrderOfUrgency(
  suites: readonly LongSuite[],
  changed: readonly string[],
  turn: number,
): LongSuite[] {
  const isGuarding = ({ guards, runs }: LongSuite): boolean => {
    const own = runs.flatMap((run) => ('files' in run ? (run.files ?? []) : []));
    return changed.some((file) =>
      [...guards, ...own].some((path) => file === path || file.startsWith(`${path}/`)),
    );
  };
  const rotated = (group: LongSuite[]): LongSuite[] => {
    const first = turn % Math.max(1, group.length);
    return [...group.slice(first), ...group.slice(0, first)];
  };
  return [...rotated(suites.filter(isGuarding)), ...rotated(suites.filter((suite) => !isGuarding(suite)))];
}
