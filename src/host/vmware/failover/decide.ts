import type { Why } from '../../../contract/cluster/failover.ts';
import type { Plan, PlannedStaysDown } from '../../../contract/cluster/plan.ts';
import { refusalText, staysDownText } from '../../../contract/cluster/planText.ts';
import type { VmwareHostView } from '../../../contract/host-api/vmwareSection.ts';
import { isWithinLimit } from '../../../contract/vm/replicas.ts';
import type { PlanVm } from '../../../planner/input.ts';
import { plan as makePlan } from '../../../planner/plan.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { placesOf } from '../../../planner/vmware/places.ts';
import { siteHosts, vmwarePlanInput } from '../../../planner/vmware/planInput.ts';
import { minuteMs } from '../../../util/units.ts';
import { lastOpenTier, type TierMember } from '../../failover/shared/tiers.ts';
import { isOutdatedOnVmware } from '../../store/register/entry.ts';
import { kvmTargetOf, replicaFor } from './fromReplica.ts';
import { asksIfMoved, entryIn, hasStorage, isMoving, type Observation, runsWell } from './observation.ts';
import { entryOf, type FailoverState, type HostEntry, type PendingVm, recordEntryOf } from './state.ts';

/** `fence`: it can start once these hosts are off. */
export type Verdict =
  | { kind: 'start'; host: string; takesReplica?: true }
  | { kind: 'kvm' }
  | { kind: 'fence'; hosts: string[]; why: Why; forKvm: boolean }
  | { kind: 'down'; why: Why; reasons?: string[] };

/** KVM loses data, so an ESXi host that is in doubt, or on which a start has failed, gets this long. */
const kvmPatienceMs = 3 * minuteMs;

/** A host whose locks nobody could try may only have lost its management network. A switch has rebooted by then. */
export const unprovenLossMs = 5 * minuteMs;

const replacedOnKvm: Why = {
  cause: 'Its failover has made a copy on KVM the VM, which does not run.',
  remedy: 'Start that copy, or make the old one the VM again.',
};

/** What is to become of each VM that is down, in restart order. A VM that has to wait keeps its room. Pure. */
export function decide(
  failover: FailoverState,
  observation: Observation,
  views: VmwareHostView[],
  failed: string[] = [],
): { plan: Plan; verdicts: Map<PendingVm, Verdict> } {
  const { settings, policy, statuses, now } = observation;
  const site = { settings, keeper: { hosts: views, progress: {} } };
  const all = siteHosts(site);
  const input = vmwarePlanInput(site, policy);
  const down = restartOrder(policy, failover.down).flatMap(({ vm }) =>
    isMoving(observation, vm) || vm.phase === 'to-kvm' ? [] : vm,
  );
  const isLive = (name: string | null): boolean => statuses.get(name ?? '')?.live !== undefined;
  const pinnedHost = new Map(down.map((vm) => [vm, vm.target ?? homeFor(observation, vm)]));
  const toPlan = down
    .filter(({ phase }) => phase !== 'held')
    .map((vm): PlanVm => {
      const { id: uuid, name, memory, vcpus } = vm;
      const host = pinnedHost.get(vm);
      const home = all.find((each) => each.name === vm.from);
      if (host !== undefined || home === undefined)
        return { uuid, name, memory, vcpus, host: host ?? null, starting: true };
      const { unprotected, hosts, replica } = placesOf(
        { ...vm, replica: replicaFor(observation, vm) },
        home,
        all,
        entryOf(failover, vm.from)?.off !== undefined,
      );
      const excludedHosts = [
        ...hosts.flatMap(({ host: other, whyNot }) =>
          whyNot === undefined ? [] : { host: other, reason: whyNot },
        ),
        ...vm.failedOn.filter(({ until }) => until > now),
        { host: vm.from, reason: 'it cannot start the VM now' },
      ];
      const cpuMhz = entryIn(statuses.get(vm.from)?.state, vm.vmx)?.cpuMhz ?? 0;
      const { mhz = 0, cores = 0 } = home.state?.cpu ?? {};
      const cpuPercent = cpuMhz * mhz === 0 ? undefined : (100 * cpuMhz * cores) / mhz;
      return { uuid, name, memory, vcpus, cpuPercent, host: null, unprotected, excludedHosts, replica };
    });
  const plan = makePlan({
    hosts: input.hosts.map((host) =>
      isLive(host.name) ? host : { ...host, unavailable: 'it does not answer' },
    ),
    vms: [
      ...input.vms.filter(({ uuid, host }) => isLive(host) && !down.some(({ id }) => id === uuid)),
      ...toPlan,
    ],
    policy,
    failed,
  });
  const verdictOf = (vm: PendingVm): Verdict => {
    if (vm.held !== undefined)
      return { kind: 'down', why: { cause: vm.held, remedy: 'Start it, or leave it off.' } };
    const planned = plan.vms.find(({ uuid }) => uuid === vm.id);
    const host = pinnedHost.get(vm) ?? (planned?.outcome === 'start' ? planned.host : undefined);
    if (vm.target !== undefined) return { kind: 'start', host: vm.target };
    const twin = twinOf(observation, vm);
    if (twin !== undefined) return twin;
    if (host === undefined) return lastResort(failover, observation, vm, planned as PlannedStaysDown);
    if (isOutdatedOnVmware(observation.copies, vm)) return { kind: 'down', why: replacedOnKvm };
    if (planned?.outcome === 'start' && planned.losesS !== undefined)
      return requireFencing(failover, observation, vm, host) ?? { kind: 'start', host, takesReplica: true };
    return (
      (vm.needs?.unlocked === true ? requireFencing(failover, observation, vm, host) : undefined) ?? {
        kind: 'start',
        host,
      }
    );
  };
  return { plan, verdicts: new Map(down.map((vm) => [vm, verdictOf(vm)])) };
}

/** A host that is back starts its own VMs, whatever thresholds and rules say. */
function homeFor({ statuses, now }: Observation, { from, vmx, failedOn }: PendingVm): string | undefined {
  const live = statuses.get(from)?.live;
  const entry = entryIn(live, vmx);
  if (live === undefined || live.maintenance || (entry !== undefined && !hasStorage(live, entry)))
    return undefined;
  return failedOn.some(({ host, until }) => host === from && until > now) ? undefined : from;
}

/** No lock keeps a restored copy from running beside it. */
function twinOf({ statuses }: Observation, vm: PendingVm): Verdict | undefined {
  for (const [host, { live }] of statuses) {
    if (
      live?.vms.some((each) => each.uuid === vm.uuid && each.vmx !== vm.vmx && runsWell(live, each)) !== true
    )
      continue;
    const remedy = 'If that is its restored copy, leave this one off. Otherwise start it by hand.';
    return { kind: 'down', why: { cause: `Another VM with its UUID runs on ${host}.`, remedy } };
  }
  return undefined;
}

/** For a start that no lock guards: undefined only if no other host that has the VM runs it, or will when it boots. */
function requireFencing(
  failover: FailoverState,
  { statuses }: Observation,
  vm: PendingVm,
  target?: string,
): Verdict | undefined {
  const stale = failover.stale.flatMap(({ host, vm: { vmx } }) => (vmx === vm.vmx ? host : []));
  const others = [...new Set([vm.from, ...stale, ...(failover.unheard ?? [])])].filter(
    (host) => host !== target,
  );
  const autostartHost = others.find((host) => entryIn(statuses.get(host)?.state, vm.vmx)?.autostart === true);
  if (autostartHost !== undefined) {
    const cause = `${autostartHost} would start it a second time when it boots: its autostart is on there.`;
    return { kind: 'down', why: { cause, remedy: `Bring ${autostartHost} back.` } };
  }
  const hosts = others.filter(
    (host) => entryOf(failover, host)?.off === undefined || statuses.get(host)?.isQuiet !== true,
  );
  if (hosts.length === 0) return undefined;
  const cause = `It could run twice: nothing proves that ${hosts.join(' and ')} is off, and no lock can tell.`;
  const withBoards = hosts.filter((host) => {
    const known = statuses.get(host)?.known;
    return known?.board !== undefined && known.stopped === undefined;
  });
  const warning = ` Unless a lock shows that it lives, Minime cuts the power of ${withBoards.join(' and ')} after ${unprovenLossMs / minuteMs} minutes of silence. To prevent that, plan a stop of it.`;
  const remedy = `Bring that host back, or switch it off and confirm that.${withBoards.length > 0 ? warning : ''}`;
  return { kind: 'fence', hosts, why: { cause, remedy }, forKvm: target === undefined };
}

function lastResort(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  planned: PlannedStaysDown,
): Verdict {
  const { statuses, now } = observation;
  const failures =
    planned.cause === 'unprotected' ? vm.failedOn.map(({ host, reason }) => `${host}: ${reason}`) : [];
  const reasons = [...failures, staysDownText(planned), ...planned.refused.map(refusalText)];
  const stays = {
    kind: 'down',
    why: {
      cause: reasons
        .slice(0, 4)
        .map((reason) => reason.replace(/\.?$/, '.'))
        .join(' '),
    },
    reasons,
  } as const;
  const replica = replicaFor(observation, vm);
  const holder = observation.replicas.get(vm.vmx)?.host;
  if (replica === undefined && holder !== undefined)
    return {
      ...stays,
      why: {
        ...stays.why,
        remedy: `Repair ${vm.from}. Or switch it off, so that the VM can start from its replica on ${holder}.`,
      },
    };
  if (replica?.host !== undefined && !isWithinLimit(replica))
    return {
      ...stays,
      why: {
        ...stays.why,
        remedy: `Bring ${vm.from} back. Or ${replica.isFenced ? '' : 'confirm that it is off, and '}start the VM from its replica ("vmcl replica start"), which shows what that loses.`,
      },
    };
  if (
    kvmTargetOf(observation, vm) === undefined ||
    planned.cause === 'rule' ||
    statuses.get(vm.from)?.live !== undefined
  )
    return stays;
  const mayChange =
    vm.failedOn.some(({ host }) => statuses.has(host)) ||
    [...statuses.values()].some(
      ({ known, live, isQuiet }) => known.protected && live === undefined && !isQuiet,
    );
  if (planned.cause !== 'unprotected' && mayChange && now - vm.since < kvmPatienceMs) return stays;
  return requireFencing(failover, observation, vm) ?? { kind: 'kvm' };
}

/**
 * True if a VM of a higher tier is on its first try, or has started and is not ready yet. The locks of one host lapse
 * together, so a VM that has met one also waits for the next try of those that have too. `turns`: the VMs that are ready
 * to be powered on, and since when. Pure.
 */
export function waitsForTier(
  failover: FailoverState,
  { policy, statuses, now }: Observation,
  vm: PendingVm,
  turns: ReadonlyMap<PendingVm, { since: number }>,
): boolean {
  const { tier } = recordEntryOf(failover, vm);
  const isPatient = now - (turns.get(vm)?.since ?? now) < minuteMs;
  const isAhead = (other: PendingVm): boolean =>
    (other.phase === 'starting' && other.nextTry === undefined) ||
    (vm.obstacle === 'lock' &&
      other.obstacle === 'lock' &&
      other.incident === vm.incident &&
      (isPatient || turns.has(other)));
  const ahead = new Set(failover.down.filter(isAhead).map(({ incident, id }) => `${incident} ${id}`));
  const members = failover.incidents.flatMap(({ record }) =>
    record.vms
      .filter((other) => other.tier < tier)
      .map(({ uuid, outcome, host = '', runningAt = 0, tier: its }): TierMember => {
        if (outcome !== 'running') return { tier: its, holdsBack: ahead.has(`${record.id} ${uuid}`) };
        const there = statuses.get(host)?.live?.vms.find((each) => each.uuid === uuid);
        return {
          tier: its,
          holdsBack: false,
          up: {
            since: runningAt,
            hasAnswered: there === undefined || (there.hasTools && there.toolsUnconfirmed !== true),
          },
        };
      }),
  );
  return tier > lastOpenTier(members, policy, now);
}

/**
 * A BMC cuts the power only while no lock says that the host lives. It does so at once if another host has taken over a
 * lock, since a copy may run on without its storage. If no lock could be tried, it waits, and needs a VM that waits for it. Pure.
 */
export function isToBeFenced(
  failover: FailoverState,
  { statuses, now }: Pick<Observation, 'statuses' | 'now'>,
  verdicts: ReadonlyMap<PendingVm, Verdict>,
  { name, lostAt = now, restarting = [] }: HostEntry,
): boolean {
  if (statuses.get(name)?.known.stopped !== undefined) return false;
  // A VM that waits for an admin's answer has taken over its locks. "Moved or copied?" may come before that.
  const asks = ({ target = '', vmx, nextTry }: PendingVm): boolean => {
    const entry = entryIn(statuses.get(target)?.live, vmx);
    return nextTry !== undefined && entry?.question !== undefined && !asksIfMoved(entry);
  };
  const own = [...verdicts].filter(([vm]) => vm.from === name && !asks(vm) && vm.obstacle !== 'damage');
  if (own.some(([vm, { kind }]) => kind === 'start' || vm.obstacle === 'lock')) return false;
  // A VM that Minime had shut down held no lock.
  const hasLostLocks = failover.incidents.some(
    ({ record: { failed, times, vms } }) =>
      failed.includes(name) &&
      times.detected === lostAt &&
      vms.some(({ uuid, outcome }) => outcome === 'running' && !restarting.includes(uuid)),
  );
  const isAwaited = [...verdicts.values()].some(
    (verdict) => verdict.kind === 'fence' && verdict.hosts.includes(name),
  );
  return hasLostLocks || (isAwaited && now - lostAt >= unprovenLossMs);
}
