import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { WantedVm } from '../../../../contract/host-api/survey.ts';
import { restartOrder } from '../../../../planner/restartOrder.ts';
import type { HomeDefinition } from '../../../cluster/quorum-disk/homeDisk.ts';
import { awayOnly, type MovedVm } from '../../../cluster/quorum-disk/movedVms.ts';
import type { JournaledVm, JournalState } from '../../../cluster/quorum-disk/replay.ts';
import type { FoundRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { excludedBy } from '../model/attempts.ts';
import { definedFields } from '../model/definedFields.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { type DatedDraft, type Draft, merge } from './drafts.ts';
import { firstPhase } from './firstPhase.ts';

/*
 * This file turns what `readHome` has read from quorum disks into the VMs of a round. It reads nothing
 * itself. For each disk, `wantedIn` finds the VMs that should run, and `draftOf` describes each VM as that
 * disk knows it. `readHomes` merges the drafts of all disks, and gives each VM its tier.
 */

/** The contents of a quorum disk, and what else decides which of its VMs are wanted. */
export interface HomeView {
  /** The host that the disk belongs to. */
  home: string;
  definitions: readonly HomeDefinition[];
  /** The run record, which says which VMs should run. */
  record: FoundRecord;
  /** The VMs that have moved to other hosts, or were about to. */
  moved: readonly MovedVm[];
  /** Home hosts of VMs that do not belong to `home`, by uuid. */
  guests: ReadonlyMap<string, string>;
  /** The journal of the failover to continue. Undefined if the failover is new. */
  journal: JournalState | undefined;
  /** VMs that are wanted even if the run record does not have them. */
  alsoWanted?: ReadonlySet<string>;
  /** By uuid, the host on which a VM ran without having been handed over to it. */
  lastKnown?: ReadonlyMap<string, string>;
  /** When we noticed that VMs had stopped by themselves while the home was up, by uuid. */
  crashed?: ReadonlyMap<string, number>;
  /** Which VMs are wanted if the run record is unusable: `all` of them, or `none` except `alsoWanted`. */
  withoutRecord: 'all' | 'none';
}

export interface ReadHomes {
  vms: RoundVm[];
  findings: Finding[];
}

/**
 * Returns the VMs on these quorum disks, sorted by priority, each in the phase in which it enters the round.
 * Unless a journal says more about a VM, this table decides:
 *
 * | in the run record | definition | result |
 * |---|---|---|
 * | yes | signature valid | wanted |
 * | yes | tampered with, cut off | refused |
 * | yes | none, and listed as moved | not part of this failover |
 * | yes | none | refused: there is nothing to start |
 * | no | any | not wanted |
 *
 * A VM that moved after the run record was written is not wanted either. But if its migration had not
 * finished, the VM may be running on the target host, and no other failover handles it, so it is checked
 * there.
 *
 * A VM is on several disks if a host died while the VM was being handed over to it. Such a VM counts once,
 * with the newest definition.
 */
export function readHomes(views: readonly HomeView[], policy: Policy): ReadHomes {
  const findings = views.flatMap(findingsOf);
  const byUuid = new Map<string, DatedDraft>();
  for (const draft of views.flatMap(draftsOf)) {
    const ofOtherDisk = byUuid.get(draft.vm.uuid);
    byUuid.set(draft.vm.uuid, ofOtherDisk === undefined ? draft : merge(ofOtherDisk, draft));
  }
  const drafts = [...byUuid.values()].map(({ vm }) => vm);
  const vms = restartOrder(policy, drafts).map(({ vm, tier }) => ({ ...vm, tier }));
  return { vms, findings };
}

/** What the files of one quorum disk have about one VM. */
interface Entries {
  uuid: string;
  definition: HomeDefinition | undefined;
  /** What the VM needs. Undefined unless the VM is wanted. */
  figures: WantedVm | undefined;
  journaled: JournaledVm | undefined;
  /** The target of a migration that had not finished. */
  leavingTo: string | undefined;
}

/** Returns what one disk says about each of its VMs. */
function draftsOf(view: HomeView): DatedDraft[] {
  const definitions = new Map(view.definitions.map((each) => [each.uuid, each]));
  const wanted = wantedIn(view);
  const leaving = new Map(
    view.moved.filter(({ state }) => state === 'leaving').map(({ uuid, to }) => [uuid, to]),
  );
  const uuids = new Set([...wanted.keys(), ...definitions.keys(), ...(view.journal?.vms.keys() ?? [])]);
  return [...uuids]
    .map((uuid) =>
      draftOf(view, {
        uuid,
        definition: definitions.get(uuid),
        figures: wanted.get(uuid),
        journaled: view.journal?.vms.get(uuid),
        leavingTo: leaving.get(uuid),
      }),
    )
    .filter((draft) => draft !== undefined);
}

/** Returns the VM as it enters the round, or undefined if it is not part of this failover. */
function draftOf(view: HomeView, entries: Entries): DatedDraft | undefined {
  const { uuid, definition, figures, journaled, leavingTo } = entries;
  const isWanted = figures !== undefined;
  const hasLeftDisk = definition === undefined && !isWanted && hasOnlyDeaths(journaled);
  if (hasLeftDisk) return undefined;
  const judged = firstPhase({
    home: view.home,
    isWanted,
    isLeftOff: !isWanted && hadStayedDown(view, journaled),
    definition,
    journaled,
    leavingTo,
    lastKnown: view.lastKnown?.get(uuid),
  });
  if (judged === undefined) return undefined;
  const { reason, ...phaseAndHost } = judged;
  const vm: Draft = {
    ...identityOf(view, entries),
    ...historyOf(view, entries),
    ...phaseAndHost,
    reasons: reason === undefined ? [] : [reason],
  };
  return {
    vm: vm.phase === 'handed' ? handedOver(vm, view.home, journaled) : vm,
    savedAt: definition?.state === 'good' ? definition.savedAt : 0,
  };
}

/** Returns which VM this is, what it needs, and where it belongs. */
function identityOf(
  view: HomeView,
  { uuid, definition, figures, journaled }: Entries,
): Pick<Draft, 'uuid' | 'name' | 'homes' | 'figures' | 'belongsTo' | 'definition'> {
  const good = definition?.state === 'good' ? definition : undefined;
  const move = view.moved.find((vm) => vm.uuid === uuid);
  // The name comes from the first source that has the VM. A journal may have the VM without its name.
  const name = (figures ?? good ?? move ?? journaled)?.name ?? uuid;
  return {
    uuid,
    name,
    homes: [view.home],
    // A VM that is neither wanted nor has a good definition gets placeholder figures.
    figures: figures ?? { uuid, name, memory: good?.memory ?? 0, vcpus: good?.vcpus ?? 1 },
    ...definedFields({ belongsTo: view.guests.get(uuid), definition: good?.file }),
  };
}

/** Returns what has happened to the VM so far: its first plan, its starts, hosts' deaths, and its crash. */
function historyOf(
  view: HomeView,
  { uuid, journaled }: Entries,
): Pick<Draft, 'attempts' | 'excluded' | 'handed' | 'planned' | 'deaths' | 'crashedAt'> {
  const attempts = journaled?.attempts ?? [];
  const deaths = journaled?.deaths ?? [];
  return {
    attempts: attempts.map((attempt) => ({ ...attempt })),
    excluded: excludedBy(attempts),
    handed: new Set(),
    ...definedFields({
      planned: view.journal?.planned.get(uuid),
      deaths: deaths.length === 0 ? undefined : [...deaths],
      crashedAt: view.crashed?.get(uuid),
    }),
  };
}

/** Completes the draft of a VM that a previous owner has handed over from the disk of `home`. */
const handedOver = (vm: Draft, home: string, journaled: JournaledVm | undefined): Draft => ({
  ...vm,
  handed: new Set([home]),
  // Starts without an outcome are dropped. Another owner, which has another disk with this VM, began them
  // later, and its journal has their outcome.
  attempts: vm.attempts.filter(({ outcome }) => outcome !== undefined),
  ...(journaled?.handedAt === undefined ? {} : { runningAt: runningAtOf(journaled) ?? journaled.handedAt }),
});

const runningAtOf = ({ attempts }: JournaledVm): number | undefined =>
  attempts.findLast(({ outcome }) => outcome === 'running')?.endedAt;

/**
 * True if the journal has at most one thing about the VM: the hosts that died while starting it. That is all
 * that remains of a VM that has left the disk, once the journal is begun again for a new try. The journal's
 * state `free` means that the VM runs nowhere.
 */
const hasOnlyDeaths = (vm: JournaledVm | undefined): boolean =>
  vm?.state === 'free' && vm.handedTo === undefined && vm.attempts.length === 0;

/**
 * True if the VM had stayed down in this failover. If such a VM is not wanted now, an admin has taken it out
 * of the run record since. The journal of a rejoin proves no such thing, since it also has the VMs that start
 * with their host, which the run record need not have.
 */
const hadStayedDown = ({ record, journal }: HomeView, journaled: JournaledVm | undefined): boolean =>
  record.state === 'good' &&
  journal?.kind === 'failover' &&
  journaled?.state === 'free' &&
  journaled.handedTo === undefined;

/** Returns the VMs of this disk that should run, by uuid. */
function wantedIn(view: HomeView): Map<string, WantedVm> {
  const { record, moved, definitions } = view;
  const wanted = new Map<string, WantedVm>();
  const defined = new Set(definitions.map(({ uuid }) => uuid));
  const movedAway = new Map(awayOnly(moved).map((move) => [move.uuid, move]));

  if (record.state === 'good') {
    for (const vm of record.value.vms) {
      const move = movedAway.get(vm.uuid);
      // A VM has come back if its definition is here, and the run record was written after its move.
      const isHere = move === undefined || (defined.has(vm.uuid) && move.at < record.value.at);
      if (isHere) wanted.set(vm.uuid, vm);
    }
  }

  const besidesRecord = new Set(view.alsoWanted);
  const wantsAllDefined = record.state !== 'good' && view.withoutRecord === 'all';
  if (wantsAllDefined) for (const uuid of defined) besidesRecord.add(uuid);
  for (const uuid of besidesRecord) {
    if (wanted.has(uuid) || movedAway.has(uuid)) continue;
    const definition = definitions.find((each) => each.uuid === uuid);
    if (definition !== undefined) wanted.set(uuid, figuresOf(definition));
  }
  return wanted;
}

/** Returns what a VM needs according to its definition. */
function figuresOf(definition: HomeDefinition): WantedVm {
  const { uuid } = definition;
  // A VM without a good definition is refused later, so its figures are only placeholders.
  if (definition.state !== 'good') return { uuid, name: uuid, memory: 0, vcpus: 1 };
  const { name, memory, vcpus } = definition;
  return { uuid, name, memory, vcpus };
}

/** Returns the problems of one disk: definitions that are not trusted, and a run record that is unusable. */
function findingsOf({ home, record, definitions, withoutRecord }: HomeView): Finding[] {
  const findings = definitions
    .filter((definition) => definition.state !== 'good')
    .map(
      ({ state, uuid, cause }): Finding => ({
        id: `definition-${state}`,
        severity: 'error',
        host: home,
        subject: uuid,
        title: `The definition of ${uuid} on the quorum disk of ${home} is not trusted.`,
        cause,
        remedy:
          'Find out who can write to the shared storage; define the VM manually on the host where it should run.',
      }),
    );
  if (record.state === 'good') return findings;
  // A rejoin, which passes `none`, does not report a run record that is merely missing.
  if (record.state === 'missing' && withoutRecord === 'none') return findings;
  findings.push({
    id: 'run-record-unusable',
    severity: 'error',
    host: home,
    title: `It is not known which VMs of ${home} were running.`,
    cause: record.state === 'missing' ? `There is no run record on its quorum disk.` : record.cause,
    remedy:
      withoutRecord === 'all'
        ? 'All its VMs are started, so that none is missing. Shut down those that should be off.'
        : 'None is started automatically. Start those that should run.',
  });
  return findings;
}
