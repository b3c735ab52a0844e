import type { Readiness } from '../contract/cluster/plan.ts';
import { readCluster } from './cluster.ts';
import type { ClusterInput } from './input.ts';
import { planFailure, SEARCH_LIMIT } from './plan.ts';

/**
 * For every host, the plan if it failed now. Leaves out VMs that run nowhere, since they are not a
 * consequence of the failure. Throws `invalid-input` if a host name or a VM UUID occurs twice.
 * Yields one host at a time, since callers must not block until all are done.
 */
export function* eachReadiness(input: ClusterInput, { isRough = false } = {}): Generator<Readiness, void> {
  const cluster = readCluster(input);
  const searchLimit = input.searchLimit ?? SEARCH_LIMIT;
  for (const { name } of cluster.hosts) {
    yield { host: name, plan: planFailure(cluster, { failed: [name], strays: false, searchLimit, isRough }) };
  }
}
