import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Query } from '../distributions/distribution.ts';
import type { Probe } from './probe.ts';

/** Throws `tool-failed` with `message` if the package manager gives no answer. That never counts as "no packages". */
export async function ask<T>(
  probe: Probe,
  query: Query<T>,
  message = `The packages of ${probe.label} cannot be queried.`,
): Promise<T> {
  const { code, stdout, stderr } = await probe.exec(...query.argv);
  const answer = code === 0 ? query.parse(stdout) : query.otherwise?.({ code, stdout, stderr });
  if (answer !== undefined) return answer;
  throw new MinimeError({
    kind: 'tool-failed',
    host: probe.label,
    message,
    cause:
      query.reason?.(stdout + stderr)?.slice(0, 600) ||
      lastLines(stderr) ||
      lastLines(stdout) ||
      `The package manager ended with code ${code}, and printed nothing.`,
    remedy: 'Repair the package manager of this host and its sources, then try again.',
    details: (stdout + stderr).slice(-8000),
  });
}

const lastLines = (text: string): string =>
  text
    .trim()
    .split('\n')
    .slice(-3)
    .map((line) => line.trim())
    .join(' ')
    .slice(0, 600);
