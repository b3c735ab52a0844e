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
import { type Down, entryOf, type Ledger, lineOf } from './ledger.ts';
import { asksIfMoved, entryIn, hasStorage, isMoving, runsWell, type Scene } from './scene.ts';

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
  ledger: Ledger,
  scene: Scene,
  views: VmwareHostView[],
): { made: Plan; verdicts: Map<Down, Verdict> } {
  const { settings, policy, sights, now } = scene;
  const site = { settings, keeper: { hosts: views, progress: {} } };
  const [all, input] = [siteHosts(site), vmwarePlanInput(site, policy)];
  const down = restartOrder(policy, ledger.down).flatMap(({ vm }) =>
    isMoving(scene, vm) || vm.toKvm === true ? [] : vm,
  );
  const isLive = (name: string | null): boolean => sights.get(name ?? '')?.live !== undefined;
  const fixed = new Map(down.map((vm) => [vm, vm.target ?? homeFor(scene, vm)]));
  const toPlan = down
    .filter(({ held }) => held === undefined)
    .map((vm): PlanVm => {
      const { id: uuid, name, memory, vcpus } = vm;
      const [host, home] = [fixed.get(vm), all.find((each) => each.name === vm.from)];
      if (host !== undefined || home === undefined)
        return { uuid, name, memory, vcpus, host: host ?? null, starting: true };
      const { unprotected, hosts } = placesOf(vm, home, all, entryOf(ledger, vm.from)?.off !== undefined);
      const excludedHosts = [
        ...hosts.flatMap(({ host: other, whyNot }) =>
          whyNot === undefined ? [] : { host: other, reason: whyNot },
        ),
        ...vm.failedOn.filter(({ until }) => until > now),
        { host: vm.from, reason: 'it cannot start the VM now' },
      ];
      const cpuMhz = entryIn(sights.get(vm.from)?.state, vm.vmx)?.cpuMhz ?? 0;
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
  const verdictOf = (vm: Down): Verdict => {
    if (vm.held !== undefined)
      return { kind: 'down', why: { cause: vm.held, remedy: 'Start it, or leave it off.' } };
    const planned = made.vms.find(({ uuid }) => uuid === vm.id);
    const host = fixed.get(vm) ?? (planned?.outcome === 'start' ? planned.host : undefined);
    if (vm.target !== undefined) return { kind: 'start', host: vm.target };
    const twin = twinOf(scene, vm);
    if (twin !== undefined) return twin;
    if (host === undefined) return lastResort(ledger, scene, vm, planned as PlannedStaysDown);
    return (
      (vm.needs?.unlocked === true ? unguarded(ledger, scene, vm, host) : undefined) ?? {
        kind: 'start',
        host,
      }
    );
  };
  return { made, verdicts: new Map(down.map((vm) => [vm, verdictOf(vm)])) };
}

/** A host that is back starts its own VMs, whatever thresholds and rules say. */
function homeFor({ sights, now }: Scene, { from, vmx, failedOn }: Down): string | undefined {
  const live = sights.get(from)?.live;
  const entry = entryIn(live, vmx);
  if (live === undefined || live.maintenance || (entry !== undefined && !hasStorage(live, entry)))
    return undefined;
  return failedOn.some(({ host, until }) => host === from && until > now) ? undefined : from;
}

/** No lock keeps a restored copy from running beside it. */
function twinOf({ sights }: Scene, vm: Down): Verdict | undefined {
  for (const [host, { live }] of sights) {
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
function unguarded(ledger: Ledger, { sights }: Scene, vm: Down, target?: string): Verdict | undefined {
  const stale = ledger.stale.flatMap(({ host, vm: { vmx } }) => (vmx === vm.vmx ? host : []));
  const others = [...new Set([vm.from, ...stale])].filter((host) => host !== target);
  const eager = others.find((host) => entryIn(sights.get(host)?.state, vm.vmx)?.autostart === true);
  if (eager !== undefined) {
    const cause = `${eager} would start it a second time when it boots: its autostart is on there.`;
    return { kind: 'down', why: { cause, remedy: `Bring ${eager} back.` } };
  }
  const hosts = others.filter(
    (host) => entryOf(ledger, host)?.off === undefined || sights.get(host)?.isQuiet !== true,
  );
  if (hosts.length === 0) return undefined;
  const cause = `It could run twice: nothing proves that ${hosts.join(' and ')} is off, and no lock can tell.`;
  return {
    kind: 'fence',
    hosts,
    why: { cause, remedy: 'Bring that host back, or switch it off and confirm that.' },
  };
}

function lastResort(ledger: Ledger, scene: Scene, vm: Down, planned: PlannedStaysDown): Verdict {
  const { settings, sights, now } = scene;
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
    sights.get(vm.from)?.live !== undefined
  )
    return stays;
  const mayChange =
    vm.failedOn.some(({ host }) => sights.has(host)) ||
    [...sights.values()].some(
      ({ known, live, isQuiet }) => known.protected && live === undefined && !isQuiet,
    );
  if (planned.cause !== 'unprotected' && mayChange && now - vm.since < kvmPatienceMs) return stays;
  return unguarded(ledger, scene, vm) ?? { kind: 'kvm' };
}

/**
 * True if a VM of a higher tier is on its first try, or has started and is not ready yet. The locks of one host lapse
 * together, so a VM that has met one also waits for the next try of those that have too. `turns`: the VMs that are ready
 * to be powered on, and since when. Pure.
 */
export function waitsForTier(
  ledger: Ledger,
  { policy, sights, now }: Scene,
  vm: Down,
  turns: ReadonlyMap<Down, { since: number }>,
): boolean {
  const { tier } = lineOf(ledger, vm);
  const isPatient = now - (turns.get(vm)?.since ?? now) < minuteMs;
  const isAhead = (other: Down): boolean =>
    (other.target !== undefined && other.nextTry === undefined) ||
    (vm.locked === true &&
      other.locked === true &&
      other.incident === vm.incident &&
      (isPatient || turns.has(other)));
  if (ledger.down.some((other) => isAhead(other) && lineOf(ledger, other).tier < tier)) return true;
  const started = ledger.incidents
    .flatMap(({ record }) => record.vms)
    .filter(({ outcome }) => outcome === 'running');
  return started.some(({ uuid, host = '', runningAt = 0, tier: its }) => {
    const readiness = policy.tiers[its]?.readiness;
    if (its >= tier || readiness === undefined || readiness.kind === 'started') return false;
    if (readiness.kind === 'delay') return now - runningAt < readiness.seconds * 1000;
    const there = sights.get(host)?.live?.vms.find((each) => each.uuid === uuid);
    return there?.hasTools === false && now - runningAt < readiness.timeoutS * 1000;
  });
}

/**
 * A board cuts the power only once no lock says that the host lives: every VM that a lock guards has started elsewhere,
 * or cannot be tried. And only for a reason: a VM waits for it, or a copy may run on without its storage. Pure.
 */
export function isToBeFenced(
  ledger: Ledger,
  { sights }: Scene,
  verdicts: ReadonlyMap<Down, Verdict>,
  name: string,
): boolean {
  // A VM that waits for an admin's answer has taken over its locks. "Moved or copied?" may come before that.
  const asks = ({ target = '', vmx, nextTry }: Down): boolean => {
    const entry = entryIn(sights.get(target)?.live, vmx);
    return nextTry !== undefined && entry?.question !== undefined && !asksIfMoved(entry);
  };
  const own = [...verdicts].filter(([vm]) => vm.from === name && !asks(vm) && vm.damaged !== true);
  if (own.some(([vm, { kind }]) => kind === 'start' || vm.locked === true)) return false;
  return (
    [...verdicts.values()].some((verdict) => verdict.kind === 'fence' && verdict.hosts.includes(name)) ||
    ledger.incidents.some(({ record }) =>
      record.vms.some(({ home, outcome }) => home === name && outcome === 'running'),
    )
  );
}
