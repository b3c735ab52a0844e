import { type ClusterSection } from '../../contract/cluster/clusterState.ts';
import { bringBackVotes, needsEveryVote } from '../../contract/cluster/lastVote.ts';
import type { Readiness } from '../../contract/cluster/plan.ts';
import { initialPolicy } from '../../contract/cluster/policy.ts';
import type { Finding } from '../../contract/finding.ts';
import type { VmwareSection } from '../../contract/host-api/vmwareSection.ts';
import { fromSurveys } from '../../planner/fromSurveys.ts';
import type { ClusterInput } from '../../planner/input.ts';
import { eachReadiness } from '../../planner/readiness.ts';
import { policyProblems } from '../../planner/rules/policyProblems.ts';
import { boundForKvm, siteHosts, vmwarePlanInput } from '../../planner/vmware/planInput.ts';
import type { StateToPlan } from './stateToPlan.ts';
import { surveysOf } from './surveys.ts';
export interface Question {
  /** Linux hosts and ESXi hosts fail over apart from each other. */
  inputs: ClusterInput[];
  toKvm: string[];
  problems: Finding[];
  /** Hosts whose failure can be predicted. */
  of: ReadonlySet<string>;
  /** Hosts without load figures. Forecasts omit them. */
  silent: ReadonlySet<string>;
}

export const noQuestion: Question = { inputs: [], toKvm: [], problems: [], of: new Set(), silent: new Set() };

/** What to ask the planner. `more`: further problems of failovers between the Linux hosts. */
export const readinessQuestion = (
  state: StateToPlan,
  site: VmwareSection | undefined,
  more: readonly Finding[] = [],
): Question =>
  state.cluster?.pause !== undefined
    ? noQuestion
    : withEsxi(state.cluster?.alone ? noQuestion : questionOf(state, more), site, state);

function questionOf(state: StateToPlan, more: readonly Finding[]): Question {
  const { surveys, silent, problems } = surveysOf(state);
  const policy = state.policy ?? initialPolicy;
  const input = { ...fromSurveys(surveys, silent), policy };
  const names = new Map(input.vms.map((vm) => [vm.uuid, vm.name]));
  const unknown = new Set(silent.map(({ host }) => host));
  const members = state.hosts.filter(({ member, name }) => member !== false && !unknown.has(name));
  return {
    inputs: [input],
    toKvm: [],
    problems: [
      ...(state.cluster?.quorate === false ? [noQuorum(state)] : []),
      ...(state.cluster !== null && needsEveryVote(state.cluster) ? [lastVote(state.cluster)] : []),
      ...(state.policy === null ? [policyUnknown(state)] : []),
      ...problems,
      ...more,
      ...policyProblems(policy, (uuid) => names.get(uuid) ?? uuid),
    ],
    // A hypervisor that hangs does not tell which VMs run.
    of: new Set(
      members.flatMap(({ name, view }) =>
        view?.sections.vms?.vms.some((vm) => vm.state === 'unknown') ? [] : name,
      ),
    ),
    silent: unknown,
  };
}

function withEsxi(own: Question, site: VmwareSection | undefined, { policy }: StateToPlan): Question {
  if (site === undefined) return own;
  const guarded = siteHosts(site).filter(
    (host) => host.protected && host.state && !host.silent && !host.stopped,
  );
  if (guarded.length === 0) return own;
  return {
    ...own,
    inputs: [...own.inputs, vmwarePlanInput(site, policy ?? initialPolicy)],
    toKvm: boundForKvm(guarded, Object.keys(site.keeper?.points ?? {})),
    of: new Set([...own.of, ...guarded.map(({ name }) => name)]),
  };
}

export function* eachOf(inputs: readonly ClusterInput[]): Generator<Readiness, void> {
  for (const input of inputs) yield* eachReadiness(input);
}

const noQuorum = ({ name }: StateToPlan): Finding => ({
  id: 'readiness-no-quorum',
  severity: 'error',
  title: `${name} has no quorum: no VM would be restarted now.`,
  remedy: 'Bring back hosts until more than half of them are members.',
});

const lastVote = (cluster: ClusterSection): Finding => ({
  id: 'readiness-no-quorum',
  severity: 'error',
  title: 'If another Linux host fails, the cluster loses quorum, and no VM restarts.',
  remedy: bringBackVotes(cluster),
});

const policyUnknown = ({ name }: StateToPlan): Finding => ({
  id: 'readiness-policy-unknown',
  severity: 'warning',
  title: `No connected host of ${name} reports its policy, so the default one is assumed.`,
  remedy: 'Update the host program on the Overview.',
});
