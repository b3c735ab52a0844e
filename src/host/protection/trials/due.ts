import { hourMs } from '../../../util/units.ts';
import type { KeptTrial } from '../../cluster/run-files/trials.ts';

/** A VM of another host that a failover could start here. */
export interface TrialCandidate {
  uuid: string;
  name: string;
  home: string;
  /** IP addresses of the home host. */
  addresses: readonly string[];
  /** Fingerprint of its definition. */
  definition: string;
}

export interface TrialView {
  candidates: readonly TrialCandidate[];
  /** VMs that would start here if their host failed now. */
  likely: ReadonlySet<string>;
  trials: readonly KeptTrial[];
  /** Mark of this host's current properties; see `hostFingerprintOf`. */
  hostFingerprint: string;
  /** Unix milliseconds. */
  now: number;
}

/** After this time a successful trial is repeated, because something may have changed that no mark shows. */
const provedForMs = 7 * 24 * hourMs;
/**
 * After this time a failed trial is repeated. An admin may have fixed the cause without changing a mark: a
 * package, a secret, huge pages. The same for a VM that has devices for itself, which other VMs take and free.
 */
const failedForMs = hourMs / 4;

/**
 * The VMs to try here now, in this order.
 *
 * | the last trial | due |
 * |---|---|
 * | none, or with another definition, or before this host changed | now |
 * | the same, and the VM started | after a week |
 * | the same, and the VM did not start, or it takes devices of its host | after a quarter of an hour |
 *
 * VMs that would start here come before others. In both groups, VMs that were never tried come first.
 */
export function dueTrials({ candidates, likely, trials, hostFingerprint, now }: TrialView): TrialCandidate[] {
  const last = new Map(trials.map((trial) => [trial.uuid, trial]));
  const isDue = ({ uuid, definition }: TrialCandidate): boolean => {
    const trial = last.get(uuid);
    if (trial === undefined || trial.definition !== definition || trial.hostFingerprint !== hostFingerprint)
      return true;
    const age = now - trial.at;
    // A clock that was set back must not delay the next trial for years.
    const mayLast = trial.obstacles.length === 0 && trial.devices === undefined;
    return age < 0 || age >= (mayLast ? provedForMs : failedForMs);
  };
  const rank = ({ uuid }: TrialCandidate): number => (likely.has(uuid) ? 0 : 2) + (last.has(uuid) ? 1 : 0);
  const triedAt = ({ uuid }: TrialCandidate): number => last.get(uuid)?.at ?? 0;
  return candidates.filter(isDue).sort((a, b) => rank(a) - rank(b) || triedAt(a) - triedAt(b));
}

/**
 * Drops trials of VMs that no other host reports. A successful one is kept for as long as it counts: the VM may be
 * off for a while, or run here after a failover, and a failover prefers hosts that have tried it. `silent`: hosts
 * that did not report their VMs, whose trials are kept.
 */
export const dropOutdatedTrials = (
  trials: readonly KeptTrial[],
  { candidates, silent, now }: Pick<TrialView, 'candidates' | 'now'> & { silent: ReadonlySet<string> },
): KeptTrial[] =>
  trials.filter(
    ({ uuid, home, at, obstacles }) =>
      silent.has(home) ||
      candidates.some((candidate) => candidate.uuid === uuid) ||
      (obstacles.length === 0 && now >= at && now - at < provedForMs),
  );
