import type { Plan } from '../contract/cluster/plan.ts';
import { type Candidate, type LeftDown, readCandidates } from './candidates.ts';
import { type Cluster, readCluster } from './cluster.ts';
import type { PlanInput } from './input.ts';
import { limitCpu, type Problem, readProblem, withoutCpu } from './problem.ts';
import { Scene } from './refusals.ts';
import { type Outcome, writePlan } from './report.ts';
import { prefer } from './rules/prefer.ts';
import { withTies } from './rules/ties.ts';
import { allTies, keepRules, readYieldingRules, type YieldingRule } from './rules/yieldingRules.ts';
import { balance } from './search/balance.ts';
import { type Choice, choose, chooseEverything, chooseOneByOne, retryUndecided } from './search/choose.ts';
import { minimiseOverCpu } from './search/leastBeyond.ts';
import type { Placement } from './search/solve.ts';
import { Steps } from './search/steps.ts';

/** Default limit of search steps for one plan: some tens of milliseconds at 32 hosts. */
export const SEARCH_LIMIT = 10_000;

/**
 * Decides where each VM of the failed hosts starts, in which order, and why some stay down. The same input
 * gives the same plan on any machine. Throws `invalid-input` if a host name or a VM UUID occurs twice.
 */
export function plan(input: PlanInput): Plan {
  return planFailure(readCluster(input), {
    failed: input.failed,
    strays: true,
    searchLimit: input.searchLimit ?? SEARCH_LIMIT,
    ...(input.firmRules === undefined ? {} : { firmRules: input.firmRules }),
  });
}

export interface Failure extends Pick<Problem, 'isRough'> {
  failed: readonly string[];
  /** True to also plan the VMs that run nowhere. */
  strays: boolean;
  searchLimit: number;
  firmRules?: boolean;
}

export function planFailure(
  cluster: Cluster,
  { failed, strays, searchLimit, firmRules = false, isRough = false }: Failure,
): Plan {
  const failedHosts = new Set(failed);
  const all = readCandidates(cluster, failedHosts, strays);
  const problem = { ...readProblem(cluster, failedHosts, all.filter(isCandidate)), isRough };
  const rules = readYieldingRules(cluster, failedHosts, problem);
  const steps = new Steps(searchLimit);
  const outcome = firmRules
    ? decide(cluster, withTies(problem, allTies(rules)), [], steps)
    : decide(cluster, problem, rules, steps);
  return writePlan(cluster, failed, all, outcome);
}

export const isCandidate = (entry: Candidate | LeftDown): entry is Candidate => 'memory' in entry;

/**
 * Decides in this order: which VMs run, which yielding rules are kept, how little the CPU thresholds have to
 * be exceeded, preferred hosts, and balance. No step undoes what an earlier one achieved.
 */
function decide(cluster: Cluster, free: Problem, rules: readonly YieldingRule[], steps: Steps): Outcome {
  const preferredHosts = free.vms.map(({ vm }) =>
    (cluster.policy.rules.vms[vm.uuid]?.preferredHosts ?? [])
      .map((name) => free.hosts.findIndex((host) => host.name === name))
      .filter((host) => host >= 0),
  );
  const everyRule = limitCpu(withTies(free, allTies(rules)), 0);
  const everything = chooseEverything(everyRule, steps);
  const all = everything?.chosen.length === free.vms.length;
  const mayExceedCpu = cluster.policy.thresholds.overCpu === 'start' && !all;
  const whoRuns = mayExceedCpu ? withoutCpu(free) : limitCpu(free, 0);
  const wasAsked = !mayExceedCpu && (all || rules.length === 0);
  let choice = wasAsked ? (everything ?? chooseOneByOne(whoRuns, steps)) : choose(whoRuns, steps);
  for (;;) {
    const kept = all
      ? { ties: allTies(rules), placement: choice.placement, undecided: [] }
      : keepRules(whoRuns, choice, rules, steps);
    const tied = withTies(free, kept.ties);
    const ruled = { ...choice, placement: kept.placement };
    const placed = mayExceedCpu
      ? minimiseOverCpu(tied, ruled, steps)
      : { problem: limitCpu(tied, 0), placement: kept.placement, proved: true };
    const { problem } = placed;
    const preferred = prefer(problem, { ...choice, placement: placed.placement }, preferredHosts, steps);
    const balanced = balance(problem, choice.chosen, preferred.rows, preferred.placement);
    const better = settleUndecided(cluster, whoRuns, choice, balanced.placement, steps);
    if (better === null) {
      const proved = placed.proved && balanced.proved;
      return { problem, whoRuns, choice, rules, kept, preferred, balanced, proved, preferredHosts, steps };
    }
    choice = better;
  }
}

/**
 * Checks whether an undecided VM fits after all, now that the others were rearranged. Returns null if nothing
 * changed. Each change makes the choice better by priority or leaves fewer VMs undecided, so the caller's
 * loop ends.
 */
function settleUndecided(
  cluster: Cluster,
  problem: Problem,
  choice: Choice,
  placement: Placement,
  steps: Steps,
): Choice | null {
  for (const vm of choice.undecided) {
    const scene = new Scene(problem, cluster.policy);
    for (const other of choice.chosen) if (other < vm) scene.place(other, placement[other] ?? -1);
    const host = problem.hosts.findIndex((_, index) => scene.reasons(vm, index).length === 0);
    if (host < 0) continue;
    const start = placement.map((at, other) => (other === vm ? host : at));
    return chooseOneByOne(problem, steps, { choice, placement: start, vm });
  }
  return steps.left > 0 ? retryUndecided(problem, choice, steps) : null;
}
