import { randomUUID } from 'node:crypto';
import { refusalText } from '../../../src/contract/cluster/planText.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import type { CallInput, CallOutput, HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { surveysOf } from '../../../src/health/readiness/surveys.ts';
import { startedByHand } from '../../../src/planner/byHand.ts';
import { fromSurveys, trialsOf } from '../../../src/planner/fromSurveys.ts';
import { plan } from '../../../src/planner/plan.ts';
import { readClusterState } from '../clusters/clusterState.ts';

/** The host on which a restored VM should run, by the same rules as after a failover. */
export function restoreHost(
  views: readonly HostView[],
  { clusterId, vm, isNew, needs, repository }: CallInput<'backups.restoreHost'>,
): CallOutput<'backups.restoreHost'> {
  const state = readClusterState(views, clusterId);
  const { surveys, silent } = surveysOf(state);
  const { hosts, vms } = fromSurveys(surveys, silent);
  // The rules for a VM do not apply to its copy.
  const uuid = isNew ? randomUUID() : vm.uuid;
  const tried = trialsOf(surveys)(uuid);
  const withoutRepository = state.hosts.flatMap(({ name, view }) =>
    canUse(view, repository)
      ? []
      : [{ host: name, reason: `it cannot use the backup repository ${repository}` }],
  );
  const restored = {
    uuid,
    name: vm.name,
    host: null,
    ...needs,
    provedHosts: tried.provedHosts,
    excludedHosts: [...withoutRepository, ...tried.excludedHosts],
  };
  const planned = plan({
    hosts,
    vms: [...vms.filter((other) => other.uuid !== uuid), restored],
    policy: startedByHand(state.policy ?? initialPolicy, [uuid]),
    failed: [],
  }).vms.find((each) => each.uuid === uuid);
  return {
    host: planned?.outcome === 'start' ? planned.host : null,
    others: (planned?.refused ?? []).map(refusalText),
  };
}

/** A host that has not looked at its repositories yet may be able to. */
const canUse = (view: HostView | null, repository: string): boolean =>
  view?.sections.backups?.repositories.find(({ name }) => name === repository)?.error === undefined;
