import type { StartAttempt } from '../../../../contract/cluster/failover.ts';

/**
 * Merges the starts of one VM from two journals, oldest first. Both journals may have the same start, and its
 * outcome may be in only one of them, if the owner died between the two writes.
 */
export function mergeAttempts(one: readonly StartAttempt[], other: readonly StartAttempt[]): StartAttempt[] {
  const merged = [...one];
  for (const attempt of other) {
    // Only an untouched entry of `one` can match. An entry that this loop has added or merged is another
    // object.
    const index = merged.findIndex((known) => one.includes(known) && isSame(known, attempt));
    const known = merged[index];
    if (known === undefined) merged.push(attempt);
    else {
      // The version with an outcome wins.
      const startedAt = Math.min(known.startedAt, attempt.startedAt);
      merged[index] = { ...(known.outcome === undefined ? attempt : known), startedAt };
    }
  }
  return merged.sort((a, b) => a.startedAt - b.startedAt);
}

/** A VM has only one start at a time, so two starts that overlap on one host are the same start. */
const isSame = (one: StartAttempt, other: StartAttempt): boolean =>
  one.host === other.host &&
  one.startedAt <= (other.endedAt ?? Infinity) &&
  other.startedAt <= (one.endedAt ?? Infinity);

/** Returns the hosts on which one of these starts failed or hung, each with the reason. */
export const excludedBy = (attempts: readonly StartAttempt[]): { host: string; reason: string }[] =>
  attempts
    .filter(({ outcome }) => outcome === 'failed' || outcome === 'hung')
    .map(({ host, outcome, reason }) => ({ host, reason: exclusionText(outcome ?? 'failed', reason) }));

export const exclusionText = (outcome: string, reason: string | undefined): string =>
  `its start there ${outcome === 'hung' ? 'was given up' : 'failed'}${reason === undefined ? '' : ` (${reason.replace(/\.$/, '')})`}`;
