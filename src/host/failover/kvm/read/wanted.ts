import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { WantedVm } from '../../../../contract/host-api/survey.ts';
import { restartOrder } from '../../../../planner/restartOrder.ts';
import type { HomeDefinition } from '../../../cluster/quorum-disk/homeDisk.ts';
import { awayOnly, type MovedVm } from '../../../cluster/quorum-disk/movedVms.ts';
import type { JournaledVm, JournalState } from '../../../cluster/quorum-disk/replay.ts';
import type { FoundRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { mergeAttempts } from '../model/attempts.ts';
import type { Phase, RoundVm } from '../model/roundVm.ts';

/** The contents of a quorum disk, and what else decides which of its VMs are wanted. */
export interface HomeView {
  home: string;
  definitions: readonly HomeDefinition[];
  record: FoundRecord;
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
  const byUuid = new Map<string, { vm: Draft; savedAt: number }>();
  for (const view of views) {
    for (const { savedAt, ...draft } of draftsOf(view)) {
      const known = byUuid.get(draft.uuid);
      if (known === undefined) byUuid.set(draft.uuid, { vm: draft, savedAt });
      else byUuid.set(draft.uuid, merge(known, { vm: draft, savedAt }));
    }
  }
  const drafts = [...byUuid.values()].map(({ vm }) => vm);
  const vms = restartOrder(policy, drafts).map(({ vm, tier }) => ({ ...vm, tier }));
  return { vms, findings };
}

type Draft = Omit<RoundVm, 'tier'>;

/** Returns what one disk says about each of its VMs. `savedAt` is when the VM's definition was saved. */
function draftsOf(view: HomeView): (Draft & { savedAt: number })[] {
  const definitions = new Map(view.definitions.map((each) => [each.uuid, each]));
  const wanted = wantedIn(view);
  const leaving = new Map(
    view.moved.filter(({ state }) => state === 'leaving').map(({ uuid, to }) => [uuid, to]),
  );
  const uuids = new Set([...wanted.keys(), ...definitions.keys(), ...(view.journal?.vms.keys() ?? [])]);
  const drafts: (Draft & { savedAt: number })[] = [];
  for (const uuid of uuids) {
    const journaled = view.journal?.vms.get(uuid);
    const definition = definitions.get(uuid);
    const figures = wanted.get(uuid);
    if (definition === undefined && figures === undefined && hasOnlyDeaths(journaled)) continue;
    const good = definition?.state === 'good' ? definition : undefined;
    // Not every event of a journal has the name.
    const { name = uuid } = figures ?? good ?? view.moved.find((vm) => vm.uuid === uuid) ?? journaled ?? {};
    const planned = view.journal?.planned.get(uuid);
    const belongsTo = view.guests.get(uuid);
    const base: Draft & { savedAt: number } = {
      uuid,
      name,
      homes: [view.home],
      figures: figures ?? { uuid, name, memory: good?.memory ?? 0, vcpus: good?.vcpus ?? 1 },
      phase: 'not-wanted',
      attempts: journaled?.attempts.map((attempt) => ({ ...attempt })) ?? [],
      excluded: excludedBy(journaled?.attempts ?? []),
      reasons: [],
      handed: new Set(),
      savedAt: good?.savedAt ?? 0,
      ...(planned === undefined ? {} : { planned }),
      ...(belongsTo === undefined ? {} : { belongsTo }),
      ...(journaled === undefined || journaled.deaths.length === 0 ? {} : { deaths: [...journaled.deaths] }),
      ...(good === undefined ? {} : { definition: good.file }),
    };
    const crashedAt = view.crashed?.get(uuid);
    const judged =
      figures === undefined && isLeftOff(view, journaled)
        ? { phase: 'not-wanted' as const, reason: 'It was shut down, removed or taken over since.' }
        : judge(figures !== undefined, definition, journaled);
    // A VM that was migrating, or that ran somewhere without a handover, may still run on that host. So it is
    // looked for there before it is planned.
    const lastHost = leaving.get(uuid) ?? view.lastKnown?.get(uuid);
    const mayRun = judged.phase === 'to-plan' && lastHost !== undefined && lastHost !== view.home;
    const { phase, reason, host, hasRun }: Judgement = mayRun
      ? { phase: 'to-check', host: lastHost, hasRun: true }
      : judged;
    if (phase === undefined) continue;
    if (phase === 'handed') {
      base.handed.add(view.home);
      // Starts without an outcome are dropped. Another owner, which has another disk with this VM, began them
      // later, and its journal has their outcome.
      base.attempts = base.attempts.filter(({ outcome }) => outcome !== undefined);
    }
    drafts.push({
      ...base,
      phase,
      reasons: reason === undefined ? [] : [reason],
      ...(host === undefined ? {} : { host }),
      ...(crashedAt === undefined ? {} : { crashedAt }),
      ...(hasRun === true ? { hasRun } : {}),
      ...(mayRun && leaving.has(uuid) ? { migratingTo: lastHost } : {}),
      ...(phase === 'handed' && journaled?.handedAt !== undefined
        ? { runningAt: runningAtOf(journaled) ?? journaled.handedAt }
        : {}),
    });
  }
  return drafts;
}

/**
 * True if the journal has nothing about the VM but the deaths of hosts. A journal that was begun again keeps
 * no more than that about a VM that has left the disk. The failover's record has the rest.
 */
const hasOnlyDeaths = (vm: JournaledVm | undefined): boolean =>
  vm?.state === 'free' && vm.handedTo === undefined && vm.attempts.length === 0;

interface Judgement {
  /** Undefined if the VM is not part of this failover. */
  phase?: Phase;
  reason?: string;
  host?: string;
  hasRun?: true;
}

/**
 * True if a VM that is not wanted now had stayed down in this failover: an admin has taken it out of the run
 * record since the failover began. The journal of a rejoin proves no such thing, since it also has VMs that
 * start with their host, which the run record need not have.
 */
const isLeftOff = ({ record, journal }: HomeView, journaled: JournaledVm | undefined): boolean =>
  record.state === 'good' &&
  journal?.kind === 'failover' &&
  journaled?.state === 'free' &&
  journaled.handedTo === undefined;

/**
 * Returns the first phase of a VM. The journal counts before the run record, so a VM that an earlier owner
 * may have started is looked for, and not simply planned again.
 */
function judge(
  wanted: boolean,
  definition: HomeDefinition | undefined,
  journaled: JournaledVm | undefined,
): Judgement {
  if (journaled?.handedTo !== undefined) return { phase: 'handed', host: journaled.handedTo };
  if (journaled !== undefined && journaled.state !== 'free' && journaled.host !== undefined) {
    const { host, state } = journaled;
    return { phase: 'to-check', host, ...(state === 'running' ? { hasRun: true } : {}) };
  }
  if (!wanted && journaled === undefined) {
    if (definition === undefined) return {};
    return { phase: 'not-wanted', reason: 'It did not run before the failure.' };
  }
  if (definition === undefined) {
    return { phase: 'refused', reason: 'Its definition is not on the quorum disk.' };
  }
  if (definition.state === 'good') return { phase: 'to-plan' };
  const what = definition.state === 'tampered' ? 'cannot be trusted' : 'cannot be read';
  return { phase: 'refused', reason: `Its definition ${what}. ${definition.cause}` };
}

/** Returns the VMs of this disk that should run, by uuid. */
function wantedIn(view: HomeView): Map<string, WantedVm> {
  const { record, moved, definitions } = view;
  const wanted = new Map<string, WantedVm>();
  const defined = new Set(definitions.map(({ uuid }) => uuid));
  const figuresOf = (uuid: string): WantedVm | undefined => {
    const definition = definitions.find((each) => each.uuid === uuid);
    if (definition === undefined) return undefined;
    if (definition.state !== 'good') return { uuid, name: uuid, memory: 0, vcpus: 1 };
    const { name, memory, vcpus } = definition;
    return { uuid, name, memory, vcpus };
  };
  const entries = new Map(awayOnly(moved).map((entry) => [entry.uuid, entry]));
  // A VM that is listed as moved counts as away, unless its definition is here and the move was before
  // `since`.
  const isAway = (uuid: string, since: number): boolean => {
    const entry = entries.get(uuid);
    return entry !== undefined && (!defined.has(uuid) || entry.at >= since);
  };
  if (record.state === 'good') {
    for (const vm of record.value.vms) if (!isAway(vm.uuid, record.value.at)) wanted.set(vm.uuid, vm);
  }
  const also = new Set(view.alsoWanted);
  if (record.state !== 'good' && view.withoutRecord === 'all') for (const uuid of defined) also.add(uuid);
  for (const uuid of also) {
    const figures = wanted.has(uuid) || entries.has(uuid) ? undefined : figuresOf(uuid);
    if (figures !== undefined) wanted.set(uuid, figures);
  }
  return wanted;
}

const excludedBy = (attempts: RoundVm['attempts']): RoundVm['excluded'] =>
  attempts
    .filter(({ outcome }) => outcome === 'failed' || outcome === 'hung')
    .map(({ host, outcome, reason }) => ({ host, reason: exclusionText(outcome ?? 'failed', reason) }));

export const exclusionText = (outcome: string, reason: string | undefined): string =>
  `its start there ${outcome === 'hung' ? 'was given up' : 'failed'}${reason === undefined ? '' : ` (${reason.replace(/\.$/, '')})`}`;

const runningAtOf = ({ attempts }: JournaledVm): number | undefined =>
  attempts.findLast(({ outcome }) => outcome === 'running')?.endedAt;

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
function merge(
  one: { vm: Draft; savedAt: number },
  other: { vm: Draft; savedAt: number },
): { vm: Draft; savedAt: number } {
  const heavier = weight[other.vm.phase] > weight[one.vm.phase];
  const newer = other.savedAt > one.savedAt && other.vm.definition !== undefined;
  const [lead, rest] = heavier ? [other, one] : [one, other];
  const source = newer || one.vm.definition === undefined ? other : one;
  const { definition } = source.vm;
  const homes = [...new Set([...source.vm.homes, ...one.vm.homes, ...other.vm.homes])];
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

function findingsOf({ home, record, definitions, withoutRecord }: HomeView): Finding[] {
  const findings: Finding[] = definitions.flatMap((each) =>
    each.state === 'good'
      ? []
      : [
          {
            id: `definition-${each.state}`,
            severity: 'error' as const,
            host: home,
            subject: each.uuid,
            title: `The definition of ${each.uuid} on the quorum disk of ${home} is not trusted.`,
            cause: each.cause,
            remedy:
              'Find out who can write to the shared storage; define the VM manually on the host where it should run.',
          },
        ],
  );
  if (record.state === 'good' || (record.state === 'missing' && withoutRecord === 'none')) return findings;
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
