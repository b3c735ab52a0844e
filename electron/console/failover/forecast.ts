import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import type { Policy } from '../../../src/contract/cluster/policy.ts';
import type { Forecast } from '../../../src/contract/console-api/calls/clusterCalls.ts';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { surveysOf } from '../../../src/health/readiness/surveys.ts';
import { fromSurveys } from '../../../src/planner/fromSurveys.ts';
import { plan } from '../../../src/planner/plan.ts';
import { predictTimes } from '../../../src/planner/predictTimes.ts';
import { vmwarePlanInput } from '../../../src/planner/vmware/planInput.ts';
import { mustNotBePaused } from '../clusters/ask.ts';
import { isOnline } from '../clusters/clusterRef.ts';
import { readClusterState } from '../clusters/clusterState.ts';
import { isEsxiHost, vmwareOf } from '../clusters/keeper.ts';
import { esxiFigures, timeFigures } from './figures.ts';

export interface ForecastQuestion {
  clusterId: string;
  policy: Policy;
  failed: readonly string[];
  /** Past failovers of the cluster, used to predict durations. */
  records: readonly FailoverRecord[];
}

/**
 * What would happen under a policy if these hosts failed now. Throws `not-found` if a host is not in the
 * cluster, `unreachable` if it is unknown which VMs run on it, and `conflict` during a pause.
 */
export function forecast(views: readonly HostView[], question: ForecastQuestion): Forecast {
  const { clusterId, policy, failed, records } = question;
  mustNotBePaused(
    views.filter(isOnline).flatMap(({ sections: { cluster } }) => (cluster?.id === clusterId ? cluster : [])),
  );
  if (failed.some((name) => isEsxiHost(views, clusterId, name))) return esxiForecast(views, question);
  const state = readClusterState(views, clusterId);
  const { surveys, silent } = surveysOf(state, failed);
  for (const name of failed) {
    if (surveys.some(({ host }) => host === name)) continue;
    const isHost = silent.some(({ host }) => host === name);
    throw new MinimeError({
      kind: isHost ? 'unreachable' : 'not-found',
      host: name,
      message: isHost
        ? `What runs on ${name} is not known to this console.`
        : `${name} is not a host of ${state.name}.`,
      ...(isHost ? { remedy: `Connect to ${name}, then try again.` } : {}),
    });
  }
  const input = fromSurveys(surveys, silent);
  const unknown = new Set(silent.map(({ host }) => host));
  const planned = plan({ ...input, policy, failed });
  return {
    plan: { ...planned, hosts: planned.hosts.filter(({ host }) => !unknown.has(host)) },
    ...predictTimes(planned, policy, timeFigures(state.cluster, state.hosts.length, records)),
  };
}

function esxiForecast(views: readonly HostView[], { clusterId, policy, failed }: ForecastQuestion): Forecast {
  const site = vmwareOf(views, clusterId);
  if (!failed.every((name) => isEsxiHost(views, clusterId, name)))
    throw new MinimeError({
      kind: 'invalid-input',
      message: 'VMware hosts and Linux hosts fail over apart from each other.',
      remedy: 'Choose hosts of one kind.',
    });
  if (site?.keeper === undefined)
    throw new MinimeError({
      kind: 'unreachable',
      message: 'What runs on the VMware hosts is not known to this console.',
      remedy: 'Connect to the host that looks after them, then try again.',
    });
  const planned = plan({ ...vmwarePlanInput(site, policy), failed });
  return { plan: planned, ...predictTimes(planned, policy, esxiFigures(site, failed)) };
}
