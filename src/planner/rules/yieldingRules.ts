import type { YieldedRule } from '../../contract/cluster/plan.ts';
import type { GroupRule } from '../../contract/cluster/policy.ts';
import { type RunningMember, runningMembers } from '../candidates.ts';
import type { Cluster } from '../cluster.ts';
import type { Problem } from '../problem.ts';
import type { Choice } from '../search/choose.ts';
import { type Placement, solve } from '../search/solve.ts';
import type { Steps } from '../search/steps.ts';
import { holds, type Tie, withTies } from './ties.ts';

/**
 * A group rule that is broken rather than leaving a VM down. Moving the whole group instead would stop or migrate
 * VMs that have just started, while the cluster is short of a host.
 */
export interface YieldingRule {
  name: string;
  kind: Tie['kind'];
  /** VMs of the problem, in restart order. */
  members: readonly number[];
  /** Members that run on the remaining hosts. */
  running: readonly RunningMember[];
}

const yieldingKinds: Record<GroupRule['kind'], Tie['kind'] | null> = {
  'keep-together': 'keep-together',
  'keep-apart': null,
  'keep-apart-if-possible': 'keep-apart',
};

export function readYieldingRules(
  cluster: Cluster,
  failed: ReadonlySet<string>,
  { vms }: Problem,
): YieldingRule[] {
  const indexOf = new Map(vms.map(({ vm }, index) => [vm.uuid, index]));
  return cluster.policy.rules.groups.flatMap((group): YieldingRule[] => {
    const kind = yieldingKinds[group.kind];
    if (kind === null) return [];
    const members = [...new Set(group.vms)].flatMap((uuid) => indexOf.get(uuid) ?? []);
    const running = runningMembers(cluster, failed, group);
    if (members.length === 0 || members.length + running.length < 2) return [];
    return [{ name: group.name, kind, members: members.sort((a, b) => a - b), running }];
  });
}

/** Returns everything that the rules require if none of them yields. */
export function allTies(rules: readonly YieldingRule[]): Tie[] {
  return rules.flatMap(({ kind, members, running }) =>
    members.map((vm, index): Tie => {
      const above = members.slice(0, index);
      return { kind, vm, others: kind === 'keep-together' && running.length > 0 ? [] : above, running };
    }),
  );
}

export interface Kept {
  /** Requirements that later steps must keep. */
  ties: readonly Tie[];
  placement: Placement;
  /** VMs for which a rule yielded without proof that this was necessary. */
  undecided: readonly number[];
}

/** A group of members to which a VM can be tied. */
type Level = Pick<Tie, 'others' | 'running'>;

/**
 * Keeps as many rules as possible without leaving any chosen VM down. Works in restart order: what is kept
 * for one VM is not given up for those below it.
 *
 * The members of a group are divided into levels, and each VM joins the first level that it can. Keep-apart:
 * if there are too few hosts, only the members within a level are kept apart, which spreads the group evenly.
 * Keep-together: members that cannot join the first level stay together on a further one.
 */
export function keepRules(
  problem: Problem,
  { chosen, placement: start }: Pick<Choice, 'chosen' | 'placement'>,
  rules: readonly YieldingRule[],
  steps: Steps,
): Kept {
  const ties: Tie[] = [];
  const undecided = new Set<number>();
  const levelsOf = new Map(rules.map((rule) => [rule, firstLevels(rule)]));
  let tied = problem;
  let placement = start;

  const keep = (tie: Tie): boolean => {
    const tighter = withTies(tied, [tie]);
    if (!holds(tie, problem, placement)) {
      const question = {
        problem: tighter,
        chosen,
        rows: tighter.allowed,
        start: placement,
        newcomer: tie.vm,
      };
      const answer = solve({ ...question, effort: 'full' }, steps);
      if (answer.kind === 'unknown') undecided.add(tie.vm);
      if (answer.kind !== 'found') return false;
      placement = answer.placement;
    }
    ties.push(tie);
    tied = tighter;
    return true;
  };

  for (const vm of chosen) {
    for (const [{ kind, members }, levels] of levelsOf) {
      if (!members.includes(vm)) continue;
      const level = levels.findIndex((others) => keep({ kind, vm, ...others }));
      const joined = levels[level];
      if (joined === undefined) levels.push({ others: [vm], running: [] });
      else if (kind === 'keep-apart') levels[level] = { ...joined, others: [...joined.others, vm] };
    }
  }
  return { ties, placement, undecided: [...undecided] };
}

/**
 * Creates levels from members that already run. For keep-apart, members that share a host are on different
 * levels.
 */
function firstLevels({ kind, running }: YieldingRule): Level[] {
  if (running.length === 0) return [];
  if (kind === 'keep-together') return [{ others: [], running }];
  const levels: RunningMember[][] = [];
  for (const member of running) {
    const level = levels.find((others) => !others.some(({ host }) => host === member.host));
    if (level === undefined) levels.push([member]);
    else level.push(member);
  }
  return levels.map((members) => ({ others: [], running: members }));
}

/**
 * Returns the rules that yielded for a VM, each with one other member: for keep-apart the one that shares its
 * host, for keep-together the one that is on another host.
 */
export function yieldedFor(
  vm: number,
  rules: readonly YieldingRule[],
  { hosts, vms }: Problem,
  placement: Placement,
): YieldedRule[] {
  const on = hosts[placement[vm] ?? -1]?.name;
  return rules.flatMap(({ name: rule, kind, members, running }): YieldedRule[] => {
    if (!members.includes(vm)) return [];
    const above = members.flatMap((other) => {
      const host = hosts[placement[other] ?? -1]?.name;
      return other < vm && host !== undefined ? [{ vm: vms[other]?.vm.name ?? '', host }] : [];
    });
    if (kind === 'keep-apart') {
      const beside = [...running, ...above].find(({ host }) => host === on);
      return beside === undefined ? [] : [{ kind, rule, vm: beside.vm }];
    }
    const joinable = running.length > 0 ? running : above.slice(0, 1);
    const [first] = joinable;
    if (first === undefined || joinable.some(({ host }) => host === on)) return [];
    return [{ kind, rule, vm: first.vm, on: first.host }];
  });
}
