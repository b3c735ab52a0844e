import { InvalidArgumentError, Option } from 'commander';
import { isBeyondDebian, lacking } from './needs.ts';
import { countsText, sum } from './runSuite.ts';
import type { Suite } from './suites.ts';
import type { Counts } from './vitestReport.ts';

/** A suite that this machine cannot run, and what it would need. */
export interface LeftOut {
  name: string;
  lack: string;
  /** It needs a program that Debian does not have, so CI may lack it. */
  isExcused?: boolean;
}

export async function whatCanRun<T extends Suite>(
  suites: readonly T[],
): Promise<{ possible: T[]; leftOut: LeftOut[] }> {
  const lacks = await Promise.all(suites.map(({ needs }) => lacking(needs)));
  return {
    possible: suites.filter((_, index) => lacks[index] === undefined),
    leftOut: suites.flatMap(({ name, needs }, index) => {
      const lack = lacks[index];
      return lack === undefined ? [] : [{ name, lack, isExcused: needs.some(isBeyondDebian) }];
    }),
  };
}

/** The suites with these names, or all if there are none. Ends the process if a name is unknown. */
export function named<T extends Suite>(suites: readonly T[], names: readonly string[]): T[] {
  const known = suites.map(({ name }) => name);
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length > 0) {
    console.error(`There is no suite "${unknown.join('", "')}". Choose from: ${known.join(', ')}.`);
    process.exit(2);
  }
  return suites.filter(({ name }) => names.length === 0 || names.includes(name));
}

/** The counts of a run that has passed before this one. */
export type Earlier = Pick<Counts, 'passed' | 'skipped'>;

export const afterOption = new Option(
  '--after <line>',
  'add the last line of an earlier run to that of this one',
).argParser((line): Earlier => {
  const match = /^(\d+) passed, 0 failed, (\d+) skipped$/.exec(line);
  if (match === null) throw new InvalidArgumentError('It must read "N passed, 0 failed, N skipped".');
  return { passed: Number(match[1]), skipped: Number(match[2]) };
});

/** The last lines of a run. In CI, whatever was skipped counts as failed, unless it is excused. */
export function summaryOf(
  results: readonly Counts[],
  leftOut: readonly LeftOut[],
  isCi: boolean,
  earlier: Earlier = { passed: 0, skipped: 0 },
): { lines: string[]; hasPassed: boolean } {
  const counts = sum(results);
  const skipped = counts.skipped + leftOut.length;
  const lacks = [...new Set(leftOut.map(({ lack }) => lack))].map((lack) => {
    const names = leftOut.filter((each) => each.lack === lack).map(({ name }) => name);
    return `${names.join(', ')} ${names.length === 1 ? 'needs' : 'need'} ${lack}`;
  });
  const refused = isCi ? skipped - leftOut.filter(({ isExcused }) => isExcused).length : 0;
  const total = {
    ...counts,
    passed: counts.passed + earlier.passed,
    failed: counts.failed + refused,
    skipped: skipped - refused + earlier.skipped,
  };
  const lines = [
    // Again, so that they survive if the log is truncated.
    ...counts.failures.map((text) => `failed: ${text.split('\n', 3).join(' ').slice(0, 600)}`),
    ...(lacks.length > 0 ? [`Left out: ${lacks.join('; ')}.`] : []),
    ...(refused > 0 ? [`In CI, a skip is a failure: ${refused} skipped.`] : []),
    countsText(total),
  ];
  return { lines, hasPassed: total.failed === 0 };
}

export function finish(results: readonly Counts[], leftOut: readonly LeftOut[], earlier?: Earlier): void {
  const { lines, hasPassed } = summaryOf(results, leftOut, process.env.CI === 'true', earlier);
  console.log(`took ${(process.uptime() / 60).toFixed(1)} min`);
  console.log(lines.join('\n'));
  process.exitCode = hasPassed ? 0 : 1;
}
