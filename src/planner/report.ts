import type {
  HostForecast,
  Plan,
  PlannedStart,
  PlannedStaysDown,
  Refusal,
} from '../contract/cluster/plan.ts';
import type { Candidate, LeftDown } from './candidates.ts';
import type { Cluster } from './cluster.ts';
import { cpuPercent } from './figures.ts';
import type { PlanVm } from './input.ts';
import { RoomMaker } from './makeRoom.ts';
import type { Problem } from './problem.ts';
import { Scene } from './refusals.ts';
import type { Preferred } from './rules/prefer.ts';
import { type Kept, type YieldingRule, yieldedFor } from './rules/yieldingRules.ts';
import type { Balanced } from './search/balance.ts';
import type { Choice } from './search/choose.ts';
import type { Steps } from './search/steps.ts';

/** All decisions about one failure. */
export interface Outcome {
  /** The problem with which VMs were placed. */
  problem: Problem;
  /** The problem with which it was decided which VMs run. */
  whoRuns: Problem;
  choice: Choice;
  rules: readonly YieldingRule[];
  kept: Kept;
  preferred: Preferred;
  balanced: Balanced;
  /**
   * True if no placement of these VMs exceeds the CPU thresholds less, and none that exceeds them equally
   * balances the load better.
   */
  proved: boolean;
  /** By VM: the hosts it prefers, best first. */
  preferredHosts: readonly (readonly number[])[];
  steps: Steps;
}

/**
 * Converts the decisions to the plan that screens and records show, with the reasons for every refused host.
 */
export function writePlan(
  cluster: Cluster,
  failed: readonly string[],
  all: readonly (Candidate | LeftDown)[],
  outcome: Outcome,
): Plan {
  const { problem, choice, rules, kept, preferred, balanced, proved, steps } = outcome;
  const { placement } = balanced;
  const down = staysDown(cluster, outcome);
  const scene = new Scene(problem, cluster.policy);
  const before = problem.hosts.map((_, host) => forecastOf(scene, problem, host));
  for (const vm of choice.chosen) scene.place(vm, placement[vm] ?? -1);
  const after = problem.hosts.map((_, host) => forecastOf(scene, problem, host));

  const roomMaker = down.size === 0 ? null : new RoomMaker(cluster, problem, scene);
  const indexOf = new Map(problem.vms.map((candidate, index) => [candidate.vm.uuid, index]));
  let position = 0;
  const vms = all.map((entry): PlannedStart | PlannedStaysDown => {
    const common = identity(entry.vm, entry.tier);
    if ('cause' in entry) {
      const detail = entry.detail === undefined ? {} : { detail: entry.detail };
      return { ...common, outcome: 'stays-down', cause: entry.cause, ...detail, refused: [] };
    }
    const vm = indexOf.get(entry.vm.uuid) ?? -1;
    const stays = down.get(vm);
    if (stays !== undefined) {
      const makesRoom = stays.cause === 'no-host' ? roomMaker?.find(vm) : null;
      return { ...common, outcome: 'stays-down', ...stays, ...(makesRoom ? { makesRoom } : {}) };
    }
    const host = placement[vm] ?? -1;
    position += 1;
    const refused = otherHosts(scene, outcome, vm, host);
    const over = overCpu(problem, host, after[host]?.cpuPercent ?? 0);
    const yielded = yieldedFor(vm, rules, problem, placement);
    return {
      ...common,
      outcome: 'start',
      host: hostName(problem, host),
      ...(entry.vm.replica?.host === hostName(problem, host) && { losesS: entry.vm.replica.lossS }),
      position,
      ...over,
      ...(yielded.length === 0 ? {} : { yielded }),
      refused,
    };
  });

  const undecidedPreferences = [...new Set([...kept.undecided, ...preferred.undecided])].sort(
    (a, b) => a - b,
  );
  const uuids = (list: readonly number[]): string[] => list.map((vm) => problem.vms[vm]?.vm.uuid ?? '');
  return {
    failed: [...failed],
    vms,
    hosts: problem.hosts.map((host, h) => ({
      host: host.name,
      memoryFree: before[h]?.memoryFree ?? 0,
      memoryFreeAfter: after[h]?.memoryFree ?? 0,
      cpuPercent: before[h]?.cpuPercent ?? 0,
      cpuPercentAfter: after[h]?.cpuPercent ?? 0,
    })),
    search: {
      exact: choice.undecided.length === 0 && undecidedPreferences.length === 0,
      steps: steps.taken,
      limit: steps.limit,
      undecided: uuids(choice.undecided),
      undecidedPreferences: uuids(undecidedPreferences),
      balance: proved ? 'proved' : 'improved',
    },
  };
}

const identity = (vm: PlanVm, tier: number) => ({ uuid: vm.uuid, name: vm.name, home: vm.host, tier });

const hostName = (problem: Problem, host: number): string => problem.hosts[host]?.name ?? '';

type Forecast = Pick<HostForecast, 'memoryFree' | 'cpuPercent'>;

function forecastOf(scene: Scene, problem: Problem, host: number): Forecast {
  const planHost = problem.hosts[host];
  if (planHost === undefined) throw new RangeError(`no host ${host} in the problem`);
  return { memoryFree: scene.memoryFree(host), cpuPercent: cpuPercent(planHost, scene.cpuUsed(host)) };
}

/** Tolerates rounding, so that a host exactly at its threshold is not reported as beyond it. */
function overCpu(problem: Problem, host: number, percentAfter: number): Pick<PlannedStart, 'overCpu'> {
  const threshold = problem.thresholds[host]?.maxCpuPercent ?? 0;
  return percentAfter > threshold + 1e-9 ? { overCpu: { percentAfter, threshold } } : {};
}

/** Returns why VMs stay down, by VM, judged with only the VMs above each in place. */
function staysDown({ policy }: Cluster, { whoRuns: problem, choice, balanced }: Outcome) {
  const undecided = new Set(choice.undecided);
  const chosen = new Set(choice.chosen);
  const scene = new Scene(problem, policy);
  const down = new Map<number, { cause: 'no-host' | 'undecided'; refused: Refusal[] }>();
  for (const vm of problem.vms.keys()) {
    if (chosen.has(vm)) scene.place(vm, balanced.placement[vm] ?? -1);
    else down.set(vm, { cause: undecided.has(vm) ? 'undecided' : 'no-host', refused: scene.refusals(vm) });
  }
  return down;
}

/** Returns why a started VM is not on any of the other hosts, judged with the rest of the plan in place. */
function otherHosts(scene: Scene, outcome: Outcome, vm: number, host: number): Refusal[] {
  const { problem, preferred, preferredHosts } = outcome;
  const bound = preferredHosts[vm]?.includes(host) === true && preferred.rows[vm]?.[host] === 1;
  const proved = new Set(problem.vms[vm]?.vm.provedHosts);
  scene.remove(vm);
  const refused: Refusal[] = [];
  for (const other of problem.hosts.keys()) {
    if (other === host) continue;
    const reasons = scene.reasons(vm, other);
    if (reasons.length === 0) {
      const isProved = proved.has(hostName(problem, host)) && !proved.has(hostName(problem, other));
      reasons.push(
        isProved
          ? { kind: 'preferred-elsewhere', preferred: hostName(problem, host), proved: true }
          : bound
            ? { kind: 'preferred-elsewhere', preferred: hostName(problem, host) }
            : { kind: 'less-even', loadAfter: scene.loadAfter(vm, other) },
      );
    }
    refused.push({ host: hostName(problem, other), reasons });
  }
  scene.place(vm, host);
  return refused;
}
