import type { StartAttempt } from '../../../../contract/cluster/failover.ts';

/*
 * An attempt is one start of a VM on one host. This file merges the attempts that journals have, and finds
 * the hosts on which a VM is not started again because an attempt has failed there.
 */

/**
 * Merges the starts of one VM from two journals, oldest first. Both journals may have the same start, and its
 * outcome may be in only one of them, if the owner died between the two writes.
 */
export function mergeAttempts(one: readonly StartAttempt[], other: readonly StartAttempt[]): StartAttempt[] {
  const merged = [...one];
  // The indexes in `one` of the starts that are merged already. A start is merged at most once.
  const matched = new Set<number>();
  for (const attempt of other) {
    const index = one.findIndex((candidate, at) => !matched.has(at) && isSame(candidate, attempt));
    const match = one[index];
    if (match === undefined) {
      merged.push(attempt);
    } else {
      merged[index] = mergeVersions(match, attempt);
      matched.add(index);
    }
  }
  return merged.sort((a, b) => a.startedAt - b.startedAt);
}

/** Merges two versions of the same start. The first version wins, unless it has no outcome. */
function mergeVersions(first: StartAttempt, second: StartAttempt): StartAttempt {
  const winner = first.outcome === undefined ? second : first;
  return { ...winner, startedAt: Math.min(first.startedAt, second.startedAt) };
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

/** Says why a host is excluded, worded to follow the host's name and a colon. */
export function exclusionText(outcome: string, reason: string | undefined): string {
  const text = `its start there ${outcome === 'hung' ? 'was given up' : 'failed'}`;
  return reason === undefined ? text : `${text} (${reason.replace(/\.$/, '')})`;
}
