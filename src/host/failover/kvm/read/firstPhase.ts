import type { HomeDefinition } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { JournaledVm } from '../../../cluster/quorum-disk/replay.ts';
import type { RoundVm } from '../model/roundVm.ts';

/*
 * This file decides in which phase a VM enters a round. wanted.ts calls it for each VM on a quorum disk. A VM
 * that may be running somewhere enters as `to-check`, so that a survey looks for it before it is planned.
 */

/** What decides the first phase of a VM that is on the quorum disk of `home`. */
interface Evidence {
  home: string;
  /** True if the VM should run. */
  isWanted: boolean;
  /** True if the VM had stayed down in this failover, and has left the run record since. */
  isLeftOff: boolean;
  /** Undefined if the disk has no definition of the VM. */
  definition: HomeDefinition | undefined;
  /** What an earlier owner of this failover has journaled about the VM, if anything. */
  journaled: JournaledVm | undefined;
  /** The target of a migration that had not finished. */
  leavingTo: string | undefined;
  /** The host on which the VM ran without having been handed over to it. */
  lastKnown: string | undefined;
}

/** The first phase. `host` is where the VM may run, and `reason` tells the admin why it is not started. */
interface Judgement extends Pick<RoundVm, 'phase' | 'host' | 'hasRun' | 'migratingTo'> {
  reason?: string;
}

/** Returns the phase in which a VM enters the round, or undefined if the VM is not part of this failover. */
export function firstPhase(evidence: Evidence): Judgement | undefined {
  const { home, isLeftOff, leavingTo, lastKnown } = evidence;
  if (isLeftOff) return { phase: 'not-wanted', reason: 'It was shut down, removed or taken over since.' };
  const byDisk = judgeByDisk(evidence);
  if (byDisk?.phase !== 'to-plan') return byDisk;
  // A VM that was migrating, or that ran somewhere without a handover, may still run on that host. So it is
  // looked for there before it is planned.
  const host = leavingTo ?? lastKnown;
  if (host === undefined || host === home) return byDisk;
  const toCheck: Judgement = { phase: 'to-check', host, hasRun: true };
  return leavingTo === undefined ? toCheck : { ...toCheck, migratingTo: host };
}

/**
 * Judges a VM by the quorum disk alone. The journal overrules the run record, so a VM that an earlier
 * owner may have started is looked for, and not simply planned again.
 */
function judgeByDisk({ isWanted, definition, journaled }: Evidence): Judgement | undefined {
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
