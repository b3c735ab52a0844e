import type { Plan } from '../../../contract/cluster/plan.ts';
import { refusalText } from '../../../contract/cluster/planText.ts';
import { mostOvercommitPercent, type Policy } from '../../../contract/cluster/policy.ts';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { fromSurveys } from '../../../planner/fromSurveys.ts';
import type { PlanVm } from '../../../planner/input.ts';
import { plan } from '../../../planner/plan.ts';
import { bestReplica } from '../../../planner/replicas.ts';

/** A VM that runs here and has to move. */
export interface Candidate {
  uuid: string;
  name: string;
  /** The only host it may move to. Undefined if the planner decides. */
  to?: string;
  /**
   * Set if an admin chose that host. The CPU threshold and group rules are only preferences, so they do not
   * rule it out.
   */
  chosen?: true;
  memory: number;
  vcpus: number;
  cpuPercent?: number | undefined;
  /** Why it cannot be moved at all, for example because of a local disk or a passed-through device. */
  unmovable?: string;
  /** Hosts that lack what it needs, or to which a move has failed. */
  excluded: readonly { host: string; reason: string }[];
}

export interface MovesView {
  /** This host, which the VMs leave. */
  self: string;
  surveys: readonly HostSurvey[];
  /** Members that did not answer, and why. */
  silent: readonly { host: string; unavailable: string }[];
  policy: Policy;
  candidates: readonly Candidate[];
  /** VMs that are moving now. The figures of their target hosts do not include them yet. */
  inTransit: readonly { vm: Candidate; to: string }[];
}

/** The most urgent moves first, each kind in restart order. */
export type Decision = { uuid: string; to: string } | Stay;

export interface Stay {
  uuid: string;
  /** Why there is no host for it. */
  stays: string;
  /** True if a host lacks nothing but memory or CPU, of which it may have more in a moment. */
  isForRoom: boolean;
}

/**
 * How urgent a move is. A VM that has to leave its host goes wherever a failover would start it. Where an admin
 * has chosen the host, thresholds and rules are only preferences. A VM that another host has asked for can wait
 * until that host is below its CPU threshold and the group rules are met.
 */
const urgencies = ['must-leave', 'chosen', 'can-wait'] as const;
type Urgency = (typeof urgencies)[number];

const urgencyOf = ({ to, chosen }: Candidate): Urgency =>
  chosen === true ? 'chosen' : to === undefined ? 'must-leave' : 'can-wait';

/**
 * Decides where each VM goes, using the failover planner. Plans the most urgent VMs first and by themselves, so
 * that the strict rules for VMs that can wait keep no other VM here. Pure.
 */
export function decideMoves(view: MovesView): Decision[] {
  const inTransit = [...view.inTransit];
  return urgencies.flatMap((urgency) => {
    const candidates = view.candidates.filter((vm) => urgencyOf(vm) === urgency);
    if (candidates.length === 0) return [];
    const decisions = decideTogether({ ...view, candidates, inTransit }, urgency);
    for (const decision of decisions) {
      const vm = candidates.find(({ uuid }) => uuid === decision.uuid);
      if (vm !== undefined && 'to' in decision) inTransit.push({ vm, to: decision.to });
    }
    return decisions;
  });
}

function decideTogether(view: MovesView, urgency: Urgency): Decision[] {
  const { self, candidates, inTransit: onTheWay } = view;
  const { hosts, vms } = fromSurveys(view.surveys, view.silent);
  const given = new Map(vms.map((vm) => [vm.uuid, vm]));
  // Trials found out what each VM takes for itself, such as huge pages.
  const toPlan = (vm: Candidate): PlanVm => planVm(vm, given.get(vm.uuid)?.devices);
  for (const { vm, to } of onTheWay) given.set(vm.uuid, { ...toPlan(vm), host: to, starting: true });
  for (const vm of candidates) given.set(vm.uuid, toPlan(vm));
  const known = hosts.map((host) =>
    host.name === self ? { ...host, unavailable: 'it is to leave it' } : host,
  );
  const made = plan({
    hosts: known,
    // The planner cannot judge a VM on an unknown host.
    vms: [...given.values()].filter(({ host }) => host === null || known.some(({ name }) => name === host)),
    policy: policyForMoving(view, urgency),
    failed: [],
    firmRules: urgency === 'can-wait',
  });
  const wanted = new Map(candidates.map((vm) => [vm.uuid, vm]));
  return made.vms.flatMap((vm): Decision[] => {
    const candidate = wanted.get(vm.uuid);
    if (candidate === undefined) return [];
    return [
      vm.outcome === 'start'
        ? { uuid: vm.uuid, to: vm.host }
        : { uuid: vm.uuid, stays: reasonToStay(vm, candidate, self), isForRoom: isForRoom(vm) },
    ];
  });
}

function planVm(
  { uuid, name, memory, vcpus, cpuPercent, unmovable, excluded }: Candidate,
  devices: PlanVm['devices'],
): PlanVm {
  return {
    uuid,
    name,
    host: null,
    memory,
    vcpus,
    ...(cpuPercent === undefined ? {} : { cpuPercent }),
    ...(unmovable === undefined ? {} : { unprotected: unmovable }),
    excludedHosts: excluded,
    ...(devices === undefined ? {} : { devices }),
  };
}

/** Rules that leave a VM down apply only to failovers: a running VM may still be moved. */
function policyForMoving({ policy, candidates, surveys }: MovesView, urgency: Urgency): Policy {
  const rules = { ...policy.rules.vms };
  for (const { uuid, to } of candidates) {
    const { restart: _, ...rule } = rules[uuid] ?? {};
    const allowed =
      to === undefined ? rule.allowedHosts : (rule.allowedHosts ?? [to]).filter((one) => one === to);
    // Any other host would first need all of its disks.
    const replica = bestReplica(uuid, surveys);
    rules[uuid] = {
      ...rule,
      ...(replica && { preferredHosts: [replica.host] }),
      ...(allowed === undefined ? {} : { allowedHosts: allowed }),
    };
  }
  const overCpu = {
    'must-leave': policy.thresholds.overCpu,
    chosen: 'start',
    'can-wait': 'leave-down',
  } as const;
  return {
    ...policy,
    thresholds: {
      ...policy.thresholds,
      overCpu: overCpu[urgency],
      // Only its home asks for a VM, and has run it before, however overcommitted it was then.
      ...(urgency === 'can-wait' && { overcommitPercent: mostOvercommitPercent }),
    },
    rules: { ...policy.rules, vms: rules },
  };
}

type StaysDown = Extract<Plan['vms'][number], { outcome: 'stays-down' }>;

const isForRoom = ({ refused }: StaysDown): boolean =>
  refused.some(({ reasons }) => reasons.every(({ kind }) => kind === 'memory' || kind === 'cpu'));

function reasonToStay(vm: StaysDown, { to, unmovable }: Candidate, self: string): string {
  if (unmovable !== undefined) return unmovable;
  const refusals = vm.refused.filter(({ host }) => (to === undefined ? host !== self : host === to));
  if (refusals.length > 0)
    return refusals.map((refusal) => refusalText(refusal).replace(/\.$/, '')).join('. ');
  if (to !== undefined) return `${to} is not there.`;
  return vm.cause === 'undecided'
    ? 'Whether another host has room for it could not be determined in time.'
    : 'There is no other host.';
}
