import type { Why } from '../../../contract/cluster/failover.ts';
import type { Plan, PlannedStaysDown } from '../../../contract/cluster/plan.ts';
import { refusalText, staysDownText } from '../../../contract/cluster/planText.ts';
import type { VmwareHostView } from '../../../contract/host-api/vmwareSection.ts';
import type { PlanVm } from '../../../planner/input.ts';
import { plan } from '../../../planner/plan.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { placesOf } from '../../../planner/vmware/places.ts';
import { siteHosts, vmwarePlanInput } from '../../../planner/vmware/planInput.ts';
import { minuteMs } from '../../../util/units.ts';
import { asksIfMoved, entryIn, hasStorage, isMoving, type Observation, runsWell } from './observation.ts';
import { entryOf, type FailoverState, type PendingVm, recordEntryOf } from './state.ts';

/** `fence`: it can start once these hosts are off. */
export type Verdict =
  | { kind: 'start'; host: string }
  | { kind: 'kvm' }
  | { kind: 'fence'; hosts: string[]; why: Why }
  | { kind: 'down'; why: Why; reasons?: string[] };

/** KVM loses data, so an ESXi host that is in doubt, or on which a start has failed, gets this long. */
const kvmPatienceMs = 3 * minuteMs;

/** What is to become of each VM that is down, in restart order. A VM that has to wait keeps its room. Pure. */
export function decide(
  failover: FailoverState,
  observation: Observation,
  views: VmwareHostView[],
): { made: Plan; verdicts: Map<PendingVm, Verdict> } {
  const { settings, policy, statuses, now } = observation;
  const site = { settings, keeper: { hosts: views, progress: {} } };
  const [all, input] = [siteHosts(site), vmwarePlanInput(site, policy)];
  const down = restartOrder(policy, failover.down).flatMap(({ vm }) =>
    isMoving(observation, vm) || vm.toKvm === true ? [] : vm,
  );
  const isLive = (name: string | null): boolean => statuses.get(name ?? '')?.live !== undefined;
  const pinnedHost = new Map(down.map((vm) => [vm, vm.target ?? homeFor(observation, vm)]));
  const toPlan = down
    .filter(({ held }) => held === undefined)
    .map((vm): PlanVm => {
      const { id: uuid, name, memory, vcpus } = vm;
      const [host, home] = [pinnedHost.get(vm), all.find((each) => each.name === vm.from)];
      if (host !== undefined || home === undefined)
        return { uuid, name, memory, vcpus, host: host ?? null, starting: true };
      const { unprotected, hosts } = placesOf(vm, home, all, entryOf(failover, vm.from)?.off !== undefined);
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
      return { uuid, name, memory, vcpus, cpuPercent, host: null, unprotected, excludedHosts };
    });
  const made = plan({
    hosts: input.hosts.map((host) =>
      isLive(host.name) ? host : { ...host, unavailable: 'it does not answer' },
    ),
    vms: [
      ...input.vms.filter(({ uuid, host }) => isLive(host) && !down.some(({ id }) => id === uuid)),
      ...toPlan,
    ],
    policy,
    failed: [],
  });
  const verdictOf = (vm: PendingVm): Verdict => {
    if (vm.held !== undefined)
      return { kind: 'down', why: { cause: vm.held, remedy: 'Start it, or leave it off.' } };
    const planned = made.vms.find(({ uuid }) => uuid === vm.id);
    const host = pinnedHost.get(vm) ?? (planned?.outcome === 'start' ? planned.host : undefined);
    if (vm.target !== undefined) return { kind: 'start', host: vm.target };
    const twin = twinOf(observation, vm);
    if (twin !== undefined) return twin;
    if (host === undefined) return lastResort(failover, observation, vm, planned as PlannedStaysDown);
    return (
      (vm.needs?.unlocked === true ? requireFencing(failover, observation, vm, host) : undefined) ?? {
        kind: 'start',
        host,
      }
    );
  };
  return { made, verdicts: new Map(down.map((vm) => [vm, verdictOf(vm)])) };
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
  return {
    kind: 'fence',
    hosts,
    why: { cause, remedy: 'Bring that host back, or switch it off and confirm that.' },
  };
}

function lastResort(
  failover: FailoverState,
  observation: Observation,
  vm: PendingVm,
  planned: PlannedStaysDown,
): Verdict {
  const { settings, statuses, now } = observation;
  const reasons = [staysDownText(planned), ...planned.refused.map(refusalText)];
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
  if (
    settings.toKvm?.[vm.uuid] === undefined ||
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
    (other.target !== undefined && other.nextTry === undefined) ||
    (vm.locked === true &&
      other.locked === true &&
      other.incident === vm.incident &&
      (isPatient || turns.has(other)));
  if (failover.down.some((other) => isAhead(other) && recordEntryOf(failover, other).tier < tier))
    return true;
  const started = failover.incidents
    .flatMap(({ record }) => record.vms)
    .filter(({ outcome }) => outcome === 'running');
  return started.some(({ uuid, host = '', runningAt = 0, tier: its }) => {
    const readiness = policy.tiers[its]?.readiness;
    if (its >= tier || readiness === undefined || readiness.kind === 'started') return false;
    if (readiness.kind === 'delay') return now - runningAt < readiness.seconds * 1000;
    const there = statuses.get(host)?.live?.vms.find((each) => each.uuid === uuid);
    return there?.hasTools === false && now - runningAt < readiness.timeoutS * 1000;
  });
}

/**
 * A board cuts the power only once no lock says that the host lives: every VM that a lock guards has started elsewhere,
 * or cannot be tried. And only for a reason: a VM waits for it, or a copy may run on without its storage. Pure.
 */
export function isToBeFenced(
  failover: FailoverState,
  { statuses }: Observation,
  verdicts: ReadonlyMap<PendingVm, Verdict>,
  name: string,
): boolean {
  // A VM that waits for an admin's answer has taken over its locks. "Moved or copied?" may come before that.
  const asks = ({ target = '', vmx, nextTry }: PendingVm): boolean => {
    const entry = entryIn(statuses.get(target)?.live, vmx);
    return nextTry !== undefined && entry?.question !== undefined && !asksIfMoved(entry);
  };
  const own = [...verdicts].filter(([vm]) => vm.from === name && !asks(vm) && vm.damaged !== true);
  if (own.some(([vm, { kind }]) => kind === 'start' || vm.locked === true)) return false;
  return (
    [...verdicts.values()].some((verdict) => verdict.kind === 'fence' && verdict.hosts.includes(name)) ||
    failover.incidents.some(({ record }) =>
      record.vms.some(({ home, outcome }) => home === name && outcome === 'running'),
    )
  );
}
