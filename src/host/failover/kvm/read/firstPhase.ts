import type { HomeDefinition } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { JournaledVm } from '../../../cluster/quorum-disk/replay.ts';
import type { RoundVm } from '../model/roundVm.ts';

/** What decides the first phase of a VM that is on the quorum disk of `home`. */
interface Evidence {
  home: string;
  isWanted: boolean;
  /** True if the VM had stayed down in this failover, and has left the run record since. */
  isLeftOff: boolean;
  definition: HomeDefinition | undefined;
  journaled: JournaledVm | undefined;
  /** The target of a migration that had not finished. */
  leavingTo: string | undefined;
  /** The host on which the VM ran without having been handed over to it. */
  lastKnown: string | undefined;
}

interface Judgement extends Pick<RoundVm, 'phase' | 'host' | 'hasRun' | 'migratingTo'> {
  reason?: string;
}

/** Returns the phase in which a VM enters the round, or undefined if the VM is not part of this failover. */
export function firstPhase(evidence: Evidence): Judgement | undefined {
  const { home, isLeftOff, leavingTo, lastKnown } = evidence;
  if (isLeftOff) return { phase: 'not-wanted', reason: 'It was shut down, removed or taken over since.' };
  const judged = judge(evidence);
  // A VM that was migrating, or that ran somewhere without a handover, may still run on that host. So it is
  // looked for there before it is planned.
  const host = leavingTo ?? lastKnown;
  if (judged?.phase !== 'to-plan' || host === undefined || host === home) return judged;
  return { phase: 'to-check', host, hasRun: true, ...(leavingTo === undefined ? {} : { migratingTo: host }) };
}

/**
 * Judges a VM by the quorum disk alone. The journal counts before the run record, so a VM that an earlier
 * owner may have started is looked for, and not simply planned again.
 */
function judge({ isWanted, definition, journaled }: Evidence): Judgement | undefined {
  if (journaled?.handedTo !== undefined) return { phase: 'handed', host: journaled.handedTo };
  // In any state but `free`, the journal says that the VM runs on that host, or may come up there.
  if (journaled !== undefined && journaled.state !== 'free' && journaled.host !== undefined) {
    const { host, state } = journaled;
    return { phase: 'to-check', host, ...(state === 'running' ? { hasRun: true } : {}) };
  }
  if (!isWanted && journaled === undefined) {
    if (definition === undefined) return undefined;
    return { phase: 'not-wanted', reason: 'It did not run before the failure.' };
  }
  if (definition === undefined) {
    return { phase: 'refused', reason: 'Its definition is not on the quorum disk.' };
  }
  if (definition.state === 'good') return { phase: 'to-plan' };
  const what = definition.state === 'tampered' ? 'cannot be trusted' : 'cannot be read';
  return { phase: 'refused', reason: `Its definition ${what}. ${definition.cause}` };
}
