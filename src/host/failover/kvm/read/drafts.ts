import { excludedBy, mergeAttempts } from '../model/attempts.ts';
import { type Phase, type RoundVm, unionOf } from '../model/roundVm.ts';

/** A VM as the quorum disks describe it, before the policy gives it a tier. */
export type Draft = Omit<RoundVm, 'tier'>;

export interface DatedDraft {
  vm: Draft;
  /** When the VM's definition was saved, in Unix milliseconds. It is 0 if there is no good definition. */
  savedAt: number;
}

/**
 * Ranks the phases by how much they say about a VM. If a VM is on several disks, the phase with the highest
 * weight wins. `to-check` ranks highest, so a VM that may be running is looked for first.
 */
const weight: Record<Phase, number> = {
  'to-check': 6,
  refused: 3,
  'to-plan': 5,
  handed: 2,
  'not-wanted': 1,
  planned: 5,
  starting: 5,
  running: 5,
  elsewhere: 5,
  'shut-down': 5,
  down: 4,
};

/**
 * Merges what two disks say about one VM. The phase comes from the disk with the greater `weight`; the
 * definition and the figures come from the disk with the newer definition.
 */
export function merge(one: DatedDraft, other: DatedDraft): DatedDraft {
  const isOtherHeavier = weight[other.vm.phase] > weight[one.vm.phase];
  const isOtherNewer = other.savedAt > one.savedAt && other.vm.definition !== undefined;
  const [lead, rest] = isOtherHeavier ? [other, one] : [one, other];
  const source = isOtherNewer || one.vm.definition === undefined ? other : one;
  const { definition } = source.vm;
  const homes = unionOf(source.vm.homes, [...one.vm.homes, ...other.vm.homes]);
  const deaths = [...(lead.vm.deaths ?? []), ...(rest.vm.deaths ?? [])];
  const belongsTo = lead.vm.belongsTo ?? rest.vm.belongsTo;
  const attempts = mergeAttempts(lead.vm.attempts, rest.vm.attempts);
  return {
    savedAt: source.savedAt,
    vm: {
      ...lead.vm,
      homes,
      figures: source.vm.figures,
      attempts,
      excluded: excludedBy(attempts),
      handed: new Set([...lead.vm.handed, ...rest.vm.handed]),
      ...(deaths.length === 0 ? {} : { deaths }),
      ...(belongsTo === undefined ? {} : { belongsTo }),
      ...(definition === undefined ? {} : { definition }),
    },
  };
}
