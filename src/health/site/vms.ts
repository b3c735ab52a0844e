import type { Finding } from '../../contract/finding.ts';
import type {
  QuorumDisksSection,
  Sections,
  StoredDefinition,
  Vm,
} from '../../contract/host-api/hostState.ts';
import { isOutdated } from '../../contract/vm/copies.ts';
import { isActive, type VmState } from '../../contract/vm/vm.ts';
import { clusterKey, isPaused, selectClusters } from './clusters.ts';
import { selectFailedStarts } from './failedStarts.ts';
import { type MovedVm, selectMovedVms } from './failovers.ts';
import { type HostIdentity, selectHosts } from './hosts.ts';
import { type StrandedVm, selectStrandedVms } from './leftVms.ts';
import { keeper, memoize, memoizeByObject, memoizeEach } from './memoize.ts';
import type { SiteState } from './state.ts';
import {
  allTrialsFailed,
  notProvedByTrials,
  notRestarted,
  replicaInMaintenance,
  type SyncState,
  storedObstacle,
  type TriedOn,
} from './vmObstacles.ts';

export interface VmInstance {
  host: HostIdentity;
  vm: Vm;
}

export interface VmRow {
  uuid: string;
  name: string;
  clusterKey: string | null;
  state: VmState;
  /** False if no live host reports this VM: the last known data is shown. */
  live: boolean;
  /** Since when the data may be outdated. Null while live. */
  staleSince: number | null;
  /**
   * Its home host: the one it moved away from, otherwise the one whose quorum disk holds it, otherwise the
   * one that defines it.
   */
  home: string;
  /** Since when a failover or a migration has kept it away from home. Null if it is at home. */
  awaySince: number | null;
  /** Hosts it runs on. More than one means that its disks are about to be corrupted. */
  runningOn: HostIdentity[];
  /** The instance whose figures are shown. */
  shown: VmInstance;
  /** Without outdated copies, unless there is no other. */
  instances: VmInstance[];
  sync: SyncState;
  savedAt: number | null;
  /**
   * True if a failover could start it: its host found no obstacle, and its quorum disk holds a usable
   * definition.
   */
  protected: boolean;
  /** Why it is not protected, and other findings. */
  findings: Finding[];
  /** Trials by other hosts of its cluster. */
  tried: TriedOn[];
  /** Names of the other hosts that have not tried it. */
  untried: string[];
  /** True if its host is the only one of its cluster that is online. */
  isOnLastHost: boolean;
  /** True while high availability is paused in its cluster. No failover starts it then, whatever `protected` says. */
  isHaPaused: boolean;
  /** Set if it is down together with its host: only the quorum disk of that host has it. */
  left: StrandedVm | null;
  /** Set if it should run and does not, although its host is up. */
  whyDown: string | undefined;
}

interface Stored {
  home: string;
  state: SyncState;
  savedAt: number;
  /** True if a connected host reports it. */
  live: boolean;
}

const storedOf = memoizeEach(storedOnHost);
const keptSight = keeper<{ homes: string[] }>();

const selectStored = memoize(
  [selectHosts, (state: SiteState) => state.sections.quorumDisks] as const,
  storedDefinitions,
);

const instancesOf = memoizeEach((host: HostIdentity, vms: readonly Vm[]): VmInstance[] =>
  vms.map((vm) => ({ host, vm })),
);
const mergedRows = memoizeEach(mergeVm);

/** The same objects while a host reports nothing new, so that the rows of their VMs stay the same too. */
const triedIn = memoizeByObject(({ host, trials }: Sections['trials']): TriedOn[] =>
  trials.map((trial) => ({ host, trial })),
);

/** Results of trial starts, by uuid. Recomputed only when a host reports new trials. */
const selectTrials = memoize(
  [(state: SiteState) => state.sections.trials] as const,
  (sections): Map<string, TriedOn[]> => {
    const byUuid = new Map<string, TriedOn[]>();
    for (const section of Object.values(sections))
      for (const tried of triedIn(section))
        byUuid.set(tried.trial.uuid, [...(byUuid.get(tried.trial.uuid) ?? []), tried]);
    return byUuid;
  },
);

/**
 * All VMs of all hosts, merged by uuid within a cluster, also those of which KVM has only outdated copies. Does not depend
 * on load.
 */
export const selectListedVmRows = memoize(
  [
    selectHosts,
    (state: SiteState) => state.sections.vms,
    (state: SiteState) => state.sections.cluster,
    selectStored,
    selectMovedVms,
    selectTrials,
    selectStrandedVms,
    (state: SiteState) => state.sections.policy,
    selectFailedStarts,
    selectClusters,
  ] as const,
  (hosts, vmSections, clusters, stored, moved, trials, left, policies, failedStarts, sites): VmRow[] => {
    const told = new Map<string, [HostIdentity, readonly Vm[]]>();
    for (const host of Object.values(hosts)) told.set(host.id, [host, vmSections[host.id]?.vms ?? []]);
    const members = new Map<string | null, string[]>();
    const lastHosts = new Set<string | null>();
    const resting = new Map<string | null, string[]>();
    const heard = new Set(
      Object.values(hosts).flatMap(({ id, freshness }) =>
        freshness === 'live' ? [clusterKey(clusters[id])] : [],
      ),
    );
    for (const { id, name, freshness } of Object.values(hosts)) {
      const key = clusterKey(clusters[id]);
      // What a dead host could have started protects nothing.
      if (freshness !== 'live' && heard.has(key)) continue;
      members.set(key, [...(members.get(key) ?? []), name]);
      const all = clusters[id]?.quorate ? clusters[id].members : [];
      if (all.length > 1 && all.filter(({ online }) => online).length === 1) lastHosts.add(key);
      if (policies[id] !== undefined) resting.set(key, Object.keys(policies[id].maintenance));
    }
    const groups = new Map<string, Parameters<typeof mergeVm>>();
    for (const [hostId, instances] of instancesOf(told)) {
      const key = clusterKey(clusters[hostId]);
      const isLast = lastHosts.has(key);
      const isHaPaused = sites.some((site) => site.key === key && isPaused(site));
      for (const instance of instances) {
        const { uuid } = instance.vm;
        const id = `${key ?? hostId}/${uuid}`;
        const group = groups.get(id);
        if (group === undefined) {
          const { byUuid, sight } = stored;
          const away = moved[key ?? '']?.get(uuid);
          const tried = { by: trials.get(uuid) ?? [], members: (key === null ? [] : members.get(key)) ?? [] };
          const alone = left[key ?? '']?.get(uuid);
          groups.set(id, [
            key,
            [instance],
            byUuid.get(uuid) ?? [],
            sight,
            away,
            tried.by,
            tried.members,
            alone,
            resting.get(key),
            failedStarts.get(id),
            isLast,
            isHaPaused,
          ]);
        } else group[1].push(instance);
      }
    }
    // The VMs of a host that this console has never seen are known only from its quorum disk.
    for (const [key, vms] of Object.entries(left)) {
      for (const [uuid, alone] of vms) {
        const id = `${key}/${uuid}`;
        if (groups.has(id)) continue;
        const { byUuid, sight } = stored;
        const by = trials.get(uuid) ?? [];
        groups.set(id, [
          key,
          [],
          byUuid.get(uuid) ?? [],
          sight,
          undefined,
          by,
          members.get(key) ?? [],
          alone,
        ]);
      }
    }
    return [...mergedRows(groups).values()];
  },
);

/** The VMs that count. */
export const selectVmRows = memoize([selectListedVmRows] as const, (rows): VmRow[] =>
  rows.filter(({ shown }) => !isOutdated(shown.vm)),
);

/** True if nothing speaks against its protection, and nothing proves it yet. */
export const isUntried = (row: VmRow): boolean =>
  row.protected && row.tried.length === 0 && row.untried.length > 0;

export const isOnSingleHost = ({ shown }: VmRow): boolean => shown.vm.protection.alone === true;

export const lacksReplica = ({ live, left, shown: { vm } }: VmRow): boolean =>
  live &&
  left === null &&
  vm.copy === undefined &&
  vm.protection.replicated !== true &&
  vm.protection.findings.some(({ id }) => id === 'vm-disk-local');

/** Rows of one cluster. With null: of the hosts without a cluster. */
export function vmRowsOf(rows: VmRow[], key: string | null): VmRow[] {
  return rows.filter((row) => row.clusterKey === key);
}

/** The one to act on. If a VM has moved away from home, an old copy of its definition may be left there. */
export function responsibleInstance({ runningOn, instances, home, awaySince, shown }: VmRow): VmInstance {
  if (runningOn.length > 0) return shown;
  const live = instances.filter(({ host }) => host.freshness === 'live');
  return live.find(({ host }) => (host.name === home) === (awaySince === null)) ?? shown;
}

/** Home hosts of the quorum disks that live hosts have mounted. */
interface Sight {
  homes: string[];
}

interface StoredIndex {
  /** Definitions reported by live hosts come first. */
  byUuid: Map<string, Stored[]>;
  sight: Sight;
}

/**
 * Definitions reported by one host, by uuid. The objects stay the same until the host reports a change, so
 * only its VMs are recomputed.
 */
function storedOnHost(
  { freshness }: HostIdentity,
  section: QuorumDisksSection,
): { homes: string[]; definitions: [string, Stored][] } {
  const live = freshness === 'live';
  return {
    homes: live ? section.disks.map(({ home }) => home) : [],
    definitions: section.disks.flatMap(({ home, definitions }) =>
      definitions.map(({ uuid, state, savedAt }): [string, Stored] => [
        uuid,
        { home, state: trustedState(state, live), savedAt, live },
      ]),
    ),
  };
}

function storedDefinitions(
  hosts: Record<string, HostIdentity>,
  sections: Record<string, QuorumDisksSection>,
): StoredIndex {
  const told = new Map<string, Parameters<typeof storedOnHost>>();
  for (const host of Object.values(hosts)) {
    const section = sections[host.id];
    if (section !== undefined) told.set(host.id, [host, section]);
  }
  const stored = [...storedOf(told).values()];
  const byUuid = new Map<string, Stored[]>();
  for (const [uuid, entry] of stored.flatMap(({ definitions }) => definitions)) {
    const others = byUuid.get(uuid) ?? [];
    byUuid.set(uuid, entry.live ? [entry, ...others] : [...others, entry]);
  }
  const sight = { homes: [...new Set(stored.flatMap(({ homes }) => homes))] };
  return { byUuid, sight: keptSight(new Map([['sight', sight]])).get('sight') ?? sight };
}

/** A report from an unreachable host can prove a definition bad, but not current. */
function trustedState(state: StoredDefinition['state'], live: boolean): SyncState {
  if (state === 'orphan') return 'stale';
  return state === 'current' && !live ? 'unknown' : state;
}

function mergeVm(
  key: string | null,
  copies: VmInstance[],
  definitions: readonly Stored[],
  sight: Sight,
  moved: MovedVm | undefined,
  trials: readonly TriedOn[],
  members: readonly string[],
  stranded: StrandedVm | undefined,
  inMaintenance: readonly string[] = [],
  whyDown?: string,
  isOnLastHost = false,
  isHaPaused = false,
): VmRow | null {
  const { instances, alone } = countedCopies(copies, stranded);
  const living = instances.filter(({ host }) => host.freshness === 'live');
  const left = living.length > 0 || alone === undefined ? null : alone;
  const live =
    left === null
      ? living
      : [instanceOf(left, instances.find(({ host }) => host.name === left.home) ?? instances[0])];
  const believed = live.length > 0 ? live : heardLast(instances);
  const running = withoutMigrating(believed.filter(({ vm }) => isActive(vm.state)));
  const shown = running[0] ?? believed[0];
  if (shown === undefined) return null;
  const belongs = left?.home ?? shown.host.name;
  const definition =
    definitions.find((entry) => entry.home === belongs) ??
    definitions.find(({ home }) => !isOutdatedOn(copies, home));
  const storedAt = definition?.home ?? shown.host.name;
  const sync = definition?.state ?? (sight.homes.includes(storedAt) ? 'never' : 'unknown');
  const { protection } = shown.vm;
  const others = members.filter(
    (name) => name !== belongs && !running.some(({ host }) => host.name === name),
  );
  const able = others.filter((name) => (protection.replicaOn ?? name) === name);
  const tried = trials.filter(({ host }) => able.includes(host));
  const untried = able.filter((name) => !tried.some(({ host }) => host === name));
  const obstacle =
    shown.vm.copy !== undefined
      ? null
      : (notRestarted(left) ??
        storedObstacle(sync, storedAt, shown.vm.name) ??
        replicaInMaintenance(protection.replicaOn, inMaintenance) ??
        (untried.length === 0 ? allTrialsFailed(tried) : null) ??
        (protection.protected && isActive(shown.vm.state)
          ? notProvedByTrials(protection.findings, tried)
          : null));
  // It has returned home since, but its home host has not reported that yet.
  const away = running.some(({ host }) => host.name === moved?.home) ? undefined : moved;
  return {
    uuid: shown.vm.uuid,
    name: shown.vm.name,
    clusterKey: key,
    state: shown.vm.state,
    live: live.length > 0,
    staleSince: live.length > 0 ? null : shown.host.staleSince,
    home: left?.home ?? away?.home ?? storedAt,
    awaySince: away?.at ?? null,
    runningOn: running.map(({ host }) => host),
    shown,
    instances,
    sync,
    savedAt: definition?.savedAt ?? null,
    protected: protection.protected && obstacle === null,
    findings: obstacle === null ? protection.findings : [obstacle, ...protection.findings],
    tried,
    untried,
    isOnLastHost,
    isHaPaused,
    left,
    whyDown: living.length > 0 && running.length === 0 ? whyDown : undefined,
  };
}

/** No failover is as quick as this. */
const lostTogetherMs = 10_000;

/** A host that was lost earlier knows nothing of the failover that followed. */
function heardLast(instances: VmInstance[]): VmInstance[] {
  const last = Math.max(...instances.map(({ host }) => host.staleSince ?? 0));
  return instances.filter(({ host }) => last - (host.staleSince ?? 0) < lostTogetherMs);
}

const isOutdatedOn = (copies: readonly VmInstance[], name: string | undefined): boolean =>
  copies.some(({ host, vm }) => host.name === name && isOutdated(vm));

/** What is known of the VM, however old, goes before an outdated copy on a host that answers. */
function countedCopies(
  copies: VmInstance[],
  stranded: StrandedVm | undefined,
): { instances: VmInstance[]; alone: StrandedVm | undefined } {
  const current = copies.filter(({ vm }) => !isOutdated(vm));
  const alone = isOutdatedOn(copies, stranded?.home) ? undefined : stranded;
  return { instances: current.length > 0 || alone !== undefined ? current : copies, alone };
}

/**
 * The VM as its host last reported it, or else built from its definition. Its host is confirmed to be off, so
 * the VM is too.
 */
function instanceOf(left: StrandedVm, last: VmInstance | undefined): VmInstance {
  const { uuid, name, memory, vcpus, holder } = left;
  if (last !== undefined) return { host: last.host, vm: { ...last.vm, state: 'shut-off' } };
  const unknown = { definitionHash: '', disks: [], autostart: false };
  const protection = { protected: true, findings: [] };
  return { host: holder, vm: { uuid, name, state: 'shut-off', memory, vcpus, ...unknown, protection } };
}

/**
 * During a live migration both hosts have a process, and libvirt keeps at least one of them paused. The sections of the two
 * hosts may show both as paused.
 */
function withoutMigrating(active: VmInstance[]): VmInstance[] {
  const executing = active.filter(({ vm }) => vm.pause?.reason !== 'busy');
  return executing.length > 0 ? executing : active.slice(0, 1);
}
