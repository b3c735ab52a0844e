import { excludedBy, mergeAttempts } from '../model/attempts.ts';
import { definedFields } from '../model/definedFields.ts';
import { type Phase, type RoundVm, unionOf } from '../model/roundVm.ts';

/*
 * A VM is on two quorum disks if a host died while the VM was being handed over to it. If both disks are in
 * one round, wanted.ts makes a draft of the VM from each disk, and this file merges the drafts.
 */

/** A VM as the quorum disks describe it, before the policy gives it a tier. */
export type Draft = Omit<RoundVm, 'tier'>;

export interface DatedDraft {
  vm: Draft;
  /** When the VM's definition was saved, in Unix milliseconds. It is 0 if there is no good definition. */
  savedAt: number;
}

/**
 * Ranks the phases. If the drafts of a VM have different phases, the phase with the higher rank wins.
 * `to-check` ranks highest, so a VM that may be running is looked for first.
 */
const rank: Record<Phase, number> = {
  'to-check': 6,
  'to-plan': 5,
  planned: 5,
  starting: 5,
  running: 5,
  elsewhere: 5,
  'shut-down': 5,
  down: 4,
  refused: 3,
  handed: 2,
  'not-wanted': 1,
};

/**
 * Merges what two disks say about one VM. The phase comes from the draft that ranks higher. The definition
 * and the VM's needs (`figures`) come from the draft with the newer definition. The starts and the deaths of
 * hosts come from both.
 */
export function merge(one: DatedDraft, other: DatedDraft): DatedDraft {
  const isOtherHigher = rank[other.vm.phase] > rank[one.vm.phase];
  const higher = isOtherHigher ? other.vm : one.vm;
  const lower = isOtherHigher ? one.vm : other.vm;
  const newer = withNewerDefinition(one, other);
  const deaths = [...(higher.deaths ?? []), ...(lower.deaths ?? [])];
  const attempts = mergeAttempts(higher.attempts, lower.attempts);
  return {
    savedAt: newer.savedAt,
    vm: {
      ...higher,
      // The first of the homes must be the one whose definition is used.
      homes: unionOf(newer.vm.homes, [...one.vm.homes, ...other.vm.homes]),
      figures: newer.vm.figures,
      attempts,
      excluded: excludedBy(attempts),
      handed: new Set([...higher.handed, ...lower.handed]),
      ...definedFields({
        deaths: deaths.length === 0 ? undefined : deaths,
        belongsTo: higher.belongsTo ?? lower.belongsTo,
        definition: newer.vm.definition,
      }),
    },
  };
}

/** Returns the draft whose definition is used. A draft with a definition wins over a draft without one. */
function withNewerDefinition(one: DatedDraft, other: DatedDraft): DatedDraft {
  if (one.vm.definition === undefined) return other;
  if (other.vm.definition === undefined) return one;
  return other.savedAt > one.savedAt ? other : one;
}
