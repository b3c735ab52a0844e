/* This file has the rules by which a VM should run. All its functions are pure. */

import type { WantedVm } from '../../contract/host-api/survey.ts';
import type { ListedVm } from '../../contract/host-api/vmList.ts';
import { isActive } from '../../contract/vm/vm.ts';
import type { RunRecord } from '../cluster/quorum-disk/runRecord.ts';
import type { VmRecord } from '../ports/hypervisor.ts';

/**
 * Infers from what the hypervisor reports whether a VM should run. `wasWanted` is true if the VM should
 * run so far. `isUnfinished` is true if Minime may have shut the VM down as a step of other work: a
 * migration, an order, or a start that hung and was given up.
 *
 * | the hypervisor reports | `wasWanted` | result |
 * |---|---|---|
 * | active, in any state | | wanted |
 * | shut down by its owner or an admin (`by-will`) | | not wanted |
 * | shut down, and `isUnfinished` | yes | wanted |
 * | no state, or off for another reason: it crashed, it could not be started, the host booted | yes | wanted |
 * | not active | no | not wanted |
 */
export const shouldRun = (
  { state, off }: Pick<VmRecord, 'state' | 'off'>,
  { wasWanted, isUnfinished }: { wasWanted: boolean; isUnfinished: boolean },
): boolean => isActive(state) || (wasWanted && (off !== 'by-will' || isUnfinished));

/** A VM that a host has started while it could not write its run record. */
export interface MissedStart {
  vm: WantedVm;
  /** When the VM was started, in Unix milliseconds by the clock of that host. */
  at: number;
}

/** What this host knows about one home host, as the input of `missedStartsOf`. */
export interface HomeKnowledge {
  home: string;
  /** The run record of the home. Undefined if there is none that can be trusted. */
  record: Pick<RunRecord, 'at' | 'vms'> | undefined;
  /** The list of VMs that the home has sent last. */
  listed: readonly ListedVm[];
  /**
   * By UUID, the host that began to run the VM last. Outdated copies are left out. `isListedTwice` is true if
   * two hosts list the VM, and it has run on both.
   */
  lastSeen: ReadonlyMap<string, { host: string; isListedTwice: boolean }>;
  /**
   * The UUIDs of the definitions on the home's quorum disk. Undefined if the home is this host, whose starts
   * count without a saved definition.
   */
  saved: readonly string[] | undefined;
}

/**
 * Returns the starts that the home's list of VMs adds to its run record. A list never takes a VM out of the
 * record, because the list may be old, and must not keep a VM down.
 *
 * | the list has a start that the home could not record, and | does the start count? |
 * |---|---|
 * | the record has the VM, or was written after the start | no: the record is right |
 * | another host has run the VM since, or this copy is outdated | no: the VM is no longer this home's |
 * | another host lists the VM too, and the home's disk has no definition | no: the other host's disk has the VM |
 * | none of these | yes |
 */
export function missedStartsOf(knowledge: HomeKnowledge): MissedStart[] {
  const missed: MissedStart[] = [];
  // `unsaved` is the entry that the home could not write to its run record. `since` is the time of the start.
  for (const { uuid, since, unsaved } of knowledge.listed)
    if (unsaved !== undefined && doesStartCount(uuid, since, knowledge))
      missed.push({ vm: unsaved, at: since });
  return missed;
}

/** Applies the table above to one start, row by row. */
function doesStartCount(
  uuid: string,
  since: number,
  { home, record, lastSeen, saved }: HomeKnowledge,
): boolean {
  const isInRecord = (record?.vms ?? []).some((vm) => vm.uuid === uuid);
  if (isInRecord || since <= (record?.at ?? 0)) return false;
  const last = lastSeen.get(uuid);
  if (last?.host !== home) return false;
  // `saved` is undefined if the home is this host, and this row then does not apply.
  const isOnOtherDisk = last.isListedTwice && saved?.includes(uuid) === false;
  return !isOnOtherDisk;
}
