import type { Plan } from '../../contract/cluster/plan.ts';
import { overcommitAdvice } from '../../contract/cluster/planText.ts';
import type { ClusterReadiness } from '../../contract/console-api/consoleApi.ts';
import type { Finding } from '../../contract/finding.ts';
import { listed } from '../../contract/listed.ts';
import { firstOf } from '../../util/words.ts';
import { unseenHosts } from '../restart/site.ts';
import { type Cluster, isPaused } from '../site/clusters.ts';

/** Number of VMs that a sentence names before "and n more". */
const NAMED = 5;

/** What would go wrong if a host failed now, except what the policy intends. */
export function readinessProblems(cluster: Cluster, readiness: Record<string, ClusterReadiness>): Finding[] {
  const now = readiness[cluster.id ?? ''];
  return now === undefined || cluster.viewFrom.freshness !== 'live' || isPaused(cluster)
    ? []
    : outOfRoom(now, unseenHosts(cluster));
}

/**
 * VMs that would stay down because no host has room. Leaves out VMs that rules keep down on purpose, those that
 * start on KVM, and unprotected VMs, which have their own finding.
 */
function outOfRoom({ hosts, toKvm = [] }: ClusterReadiness, unseen: readonly string[]): Finding[] {
  const isLost = (vm: Plan['vms'][number]) => isOutOfRoom(vm) && !toKvm.includes(vm.uuid);
  const short = hosts
    .map(({ host, plan }) => ({ host, down: plan.vms.filter(isLost).map(({ name }) => name) }))
    .filter(({ down }) => down.length > 0);
  if (short.length === 0) return [];
  const names = [...new Set(short.flatMap(({ down }) => down))];
  const hostNames = short.map(({ host }) => host).sort();
  if (unseen.length > 0)
    return [
      {
        id: 'readiness-no-room',
        severity: 'warning',
        title: `It is not known whether every VM could be restarted if ${orOf(hostNames)} failed now`,
        cause: `There is no current report from ${firstOf(unseen, NAMED)}, and no other host could take ${firstOf(names, NAMED)}.`,
        remedy: 'Restore the connection to every host that is online.',
      },
    ];
  const advice = overcommitAdvice(hosts.flatMap(({ plan }) => plan.vms.filter(isLost)));
  return [
    {
      id: 'readiness-no-room',
      severity: 'warning',
      title: `Not every VM could be restarted if ${orOf(hostNames)} failed now`,
      cause: `No other host could take ${firstOf(names, NAMED)}.`,
      remedy: `See “If a host failed now” for the reasons. If room is lacking, free memory or CPU, end a maintenance, or change a threshold or rule.${advice}`,
    },
  ];
}

const isOutOfRoom = (vm: Plan['vms'][number]): boolean =>
  vm.outcome === 'stays-down' && (vm.cause === 'no-host' || vm.cause === 'undecided');

/** "n1, n2 or n3". */
function orOf(names: readonly string[]): string {
  if (names.length > 3) return `one of ${names.length} hosts`;
  return listed(names, 'or');
}
