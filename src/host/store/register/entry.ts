import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import {
  type Ballot,
  type CopyEntry,
  type Generation,
  keptAncestors,
  keptFormerCopies,
} from '../../../contract/vm/copies.ts';
import { copyMarkIn } from '../../adapters/linux/libvirt/definitions/copyMark.ts';
import type { VmContent, VmRecord } from '../../ports/hypervisor.ts';

/**
 * What an entry in the record of copies means, and how it changes. All functions here are pure. An entry has
 * the `current` generation and its `rivals`, the IDs of superseded generations (`ancestors`), and the copies
 * that were the VM before (`former`). The last two are listed newest first.
 *
 * While work such as a restore is in progress, the entry also has an `order`. That has the new generation as
 * `next` while the copies are switched, and `startWishedAt` if the VM is to be started afterwards.
 */

export interface NamedVm {
  uuid: string;
  name: string;
}

/** The entries of the record of copies, by the UUID of their VM. */
export type CopyRecord = ReadonlyMap<string, CopyEntry>;

/**
 * Returns the ID of a copy on KVM. An order puts its own ID as a mark into the definition of each copy that
 * it makes. The original copy of a VM has no mark.
 */
export const kvmCopyId = (mark: string | undefined): string => `kvm:${mark ?? ''}`;
export const vmwareCopyId = (vmx: string): string => `vmware:${vmx}`;
/** Returns the path of the `.vmx` in the ID of a copy on VMware, and undefined for a copy on KVM. */
export const vmxOfCopy = (id: string): string | undefined => /^vmware:(.*)/s.exec(id)?.[1];

/**
 * What the record says of one copy.
 *
 * | standing | meaning | what follows |
 * |---|---|---|
 * | `current` | The copy is the VM. | `outdated` if an order makes another copy the VM; `disputed` if a rival generation turns up |
 * | `pending` | An order is about to make the copy the VM. | `current` if the switch is completed, otherwise the standing that it had before |
 * | `outdated` | Another copy is the VM. This one does not start. | `pending` if an admin chooses it |
 * | `disputed` | The copy is one of several that were made the VM. None of them starts. | `pending` if an admin chooses it; `outdated` if another copy becomes the VM |
 */
export type Standing = 'current' | 'pending' | 'outdated' | 'disputed';

/** Returns the standing of the copy with this ID. While a VM has no generation, any copy is the VM. */
export function standingOf(entry: CopyEntry | undefined, id: string): Standing {
  if (entry?.order?.next?.copy.id === id) return 'pending';
  if (entry?.current === undefined) return 'current';
  const heads = [entry.current, ...entry.rivals].map(({ copy }) => copy.id);
  if (!heads.includes(id)) return 'outdated';
  return heads.every((head) => head === id) ? 'current' : 'disputed';
}

export const isOutdatedOnKvm = (record: CopyRecord, { uuid, spec }: VmRecord): boolean =>
  standingOf(record.get(uuid), kvmCopyId(spec.copyMark)) === 'outdated';

export const isOutdatedOnVmware = (
  record: CopyRecord,
  { uuid, vmx }: { uuid: string; vmx: string },
): boolean => standingOf(record.get(uuid), vmwareCopyId(vmx)) === 'outdated';

/**
 * Returns until when an outdated copy was the VM. If the entry does not name the copy, this is the earliest
 * such time that the entry knows.
 */
export const outdatedSince = ({ former }: CopyEntry, id: string): number | undefined =>
  (former.find((each) => each.id === id) ?? former.at(-1))?.until;

/**
 * A ballot ranks writes: the higher `epoch` wins, and the random `writer` breaks ties. This one is lower than
 * that of any write.
 */
export const noBallot: Ballot = { epoch: 0, writer: '' };

export const isHigher = (one: Ballot, other: Ballot): boolean =>
  one.epoch === other.epoch ? one.writer > other.writer : one.epoch > other.epoch;

export const emptyEntry = ({ uuid, name }: NamedVm): CopyEntry => ({
  uuid,
  name,
  ballot: noBallot,
  ancestors: [],
  former: [],
  rivals: [],
});

/** Returns the generations that nothing supersedes: the current one and its rivals. */
export const headsOf = ({ current, rivals }: CopyEntry): Generation[] =>
  current === undefined ? [] : [current, ...rivals];

/**
 * Merges the entries that two hosts have for a VM. If majorities wrote both, the entry with the higher ballot
 * knows all that the other does. That may not hold if a host continued alone. Then the generation that
 * descends from the other one counts, and if neither does, they are rivals.
 *
 * Example: both hosts had generation A. Apart from each other, one has made B from it, and the other C. A
 * merge of B with A gives B, since B lists A as an ancestor. A merge of B with C gives B and C as rivals.
 *
 * The order of the arguments matters only if the ballots are equal: `one` then counts as the later entry. If
 * the earlier entry adds no generation, the result is the later entry itself, not a copy of it.
 */
export function merged(one: CopyEntry | undefined, other: CopyEntry | undefined): CopyEntry | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  const later = isHigher(other.ballot, one.ballot) ? other : one;
  const earlier = later === one ? other : one;
  // The missed heads are generations of the earlier entry that the later entry has never heard of.
  const known = new Set([...later.ancestors, ...headsOf(later).map(({ id }) => id), later.order?.next?.id]);
  const missedHeads = headsOf(earlier).filter(({ id }) => !known.has(id));
  if (missedHeads.length === 0) return later;
  // A head of the later entry survives unless the earlier entry has superseded it.
  const survivingHeads = headsOf(later).filter(({ id }) => !earlier.ancestors.includes(id));
  // Sorting by ID makes every host pick the same rival as `current`.
  const [current, ...rivals] = [...survivingHeads, ...missedHeads].sort((a, b) => (a.id < b.id ? -1 : 1));
  return {
    ...later,
    current,
    rivals: rivals.slice(0, keptFormerCopies),
    ancestors: [...new Set([...later.ancestors, ...earlier.ancestors])].slice(0, keptAncestors),
    // The former copies are the history of one line of generations, so two lists are not mixed.
    former: survivingHeads.length === 0 ? earlier.former : later.former,
  };
}

/**
 * Decides between the present copy and the `next` copy of the order. With `adopt`, the next copy becomes the
 * VM. Otherwise its generation is listed as superseded, so that no merge brings it back. The order itself
 * stays in the entry.
 */
export function settled(entry: CopyEntry, adopt: boolean): CopyEntry {
  if (entry.order?.next === undefined) return entry;
  const { next, startsNext, ...order } = entry.order;
  const superseded = adopt ? headsOf(entry) : [next];
  const ancestors = [...superseded.map(({ id }) => id), ...entry.ancestors].slice(0, keptAncestors);
  if (!adopt) return { ...entry, order, ancestors };
  // `startsNext` asks that the new copy runs on the order's host. It now becomes the order's wish to start.
  if (startsNext === true) order.startWishedAt = next.at;
  const former = [...copiesReplacedBy(next, superseded), ...entry.former].slice(0, keptFormerCopies);
  return { ...entry, order, ancestors, current: next, rivals: [], former };
}

/** Lists the copies that stop being the VM when the generation `next` supersedes these generations. */
function copiesReplacedBy(next: Generation, superseded: readonly Generation[]): CopyEntry['former'] {
  const replaced: CopyEntry['former'] = [];
  const until = next.at;
  // A restore on the VM's own host writes its definition over that of the old copy, which is then gone.
  if (next.overwrote !== undefined) replaced.push({ id: next.overwrote, until, overwritten: true });
  // A generation has `lostS` if it was made from a replica or from old disks.
  const origin = next.lostS === undefined ? {} : { replicated: true as const };
  // Before the first generation, the record names no copy. An item without an ID stands for what was there.
  if (superseded.length === 0) replaced.push({ id: undefined, until, ...origin });
  for (const { copy } of superseded)
    if (copy.id !== next.overwrote) replaced.push({ id: copy.id, until, ...origin });
  return replaced;
}

/**
 * True if this host may remove its definition of a VM that is off, because the surveyed host has the VM. That
 * holds if the surveyed host has the same copy, or if a roll-back has overwritten the copy here. Any other
 * copy may hold data that exists nowhere else.
 */
export function isRedundant(
  entry: CopyEntry | undefined,
  { uuid, spec }: VmRecord,
  { copyMarks }: HostSurvey,
): boolean {
  const here = kvmCopyId(spec.copyMark);
  // A host that is not updated yet reports no marks.
  const there = copyMarks === undefined ? (entry?.current?.copy.id ?? here) : kvmCopyId(copyMarks[uuid]);
  if (here === there) return true;
  return (
    standingOf(entry, here) === 'outdated' &&
    entry?.former.find(({ id }) => id === here)?.overwritten === true
  );
}

/**
 * True if an order has made this host's definition the VM after `since`, or is about to. That outweighs
 * whatever older lists say of the VM.
 */
export function wasMadeHereSince(
  record: CopyRecord,
  { uuid, spec }: VmRecord,
  self: string,
  since: number,
): boolean {
  const entry = record.get(uuid);
  return [entry?.current, entry?.order?.next].some(
    (made) => made?.copy.id === kvmCopyId(spec.copyMark) && made.copy.host === self && made.at > since,
  );
}

export const copyIdOf = ({ xml }: VmContent): string => kvmCopyId(copyMarkIn(xml));

/**
 * True if the restore point was made while this generation was the VM. The time of a point is cut to whole
 * seconds.
 */
export const isPointOf = (generation: Generation | undefined, point: { at: number }): boolean =>
  point.at + 1000 > (generation?.at ?? 0);
