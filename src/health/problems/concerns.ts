import { type Acknowledgement, covers } from '../../contract/cluster/acknowledgement.ts';
import type { Finding } from '../../contract/finding.ts';
import type { PolicySection } from '../../contract/host-api/hostState.ts';
import { listed } from '../../contract/listed.ts';
import { type Cluster, selectClusters } from '../site/clusters.ts';
import { memoize } from '../site/memoize.ts';
import type { SiteState } from '../site/state.ts';
import { isConsequence } from './consequences.ts';
import { selectEsxiIncidents } from './esxiIncidents.ts';
import { type Incident, selectIncidents } from './incidents.ts';
import { byUrgency, type Health, healthOf, type Problem, selectProblems } from './problems.ts';

/** An incident and its consequences. */
export interface ShownIncident {
  incident: Incident;
  /** The incident as an entry in the list of problems. */
  problem: Problem;
  consequences: Problem[];
  /** The acknowledgement by an admin. Null if there is none. */
  word: Acknowledgement | null;
}

export interface Acknowledged {
  problem: Problem;
  word: Acknowledgement;
}

/** Everything that needs an admin's attention. */
export interface Concerns {
  /** All open problems, worst first. Each incident is one problem, and its consequences are left out. */
  open: Problem[];
  acknowledged: Acknowledged[];
  /** By cluster key. */
  incidents: Record<string, ShownIncident[]>;
}

export const selectConcerns = memoize(
  [
    selectProblems,
    selectClusters,
    selectIncidents,
    selectEsxiIncidents,
    (state: SiteState) => state.sections.policy,
  ] as const,
  (problems, clusters, incidents, ofEsxi, policies): Concerns => {
    const shown = Object.fromEntries(
      clusters.map((cluster) => {
        const own = problems.filter(({ clusterKey }) => clusterKey === cluster.key);
        const all = [...(incidents[cluster.key] ?? []), ...(ofEsxi[cluster.key] ?? [])];
        return [cluster.key, showIncidents(all, cluster, own, policies[cluster.viewFrom.id])];
      }),
    );
    const all = Object.values(shown).flat();
    const folded = new Set(all.flatMap(({ consequences }) => consequences));
    const words = new Map(clusters.map((cluster) => [cluster.key, wordsOf(cluster, policies)]));
    const open: Problem[] = all.filter(({ word }) => word === null).map(({ problem }) => problem);
    const acknowledged = all.flatMap(({ problem, word }): Acknowledged[] =>
      word === null ? [] : [{ problem, word }],
    );
    for (const problem of problems) {
      if (folded.has(problem)) continue;
      const word = words.get(problem.clusterKey ?? '')?.find((one) => covers(one, problem.finding));
      if (word === undefined) open.push(problem);
      else acknowledged.push({ problem, word });
    }
    open.sort(byUrgency);
    return { open, acknowledged, incidents: shown };
  },
);

/** Health of a cluster in one word. Never `ok` while something is wrong, even if admins have acknowledged it. */
export function clusterHealth(cluster: Cluster, { open, acknowledged }: Concerns): Health {
  const health = healthOf(cluster, open);
  if (health !== 'ok') return health;
  const known = acknowledged.map(({ problem }) => problem);
  return healthOf(cluster, known) === 'ok' ? 'ok' : 'acknowledged';
}

/** Open problems of all clusters, worst first. */
export const selectOpenProblems = (state: SiteState): Problem[] => selectConcerns(state).open;

/** Uses the host whose view of the cluster is shown everywhere else. */
function wordsOf({ viewFrom }: Cluster, policies: Record<string, PolicySection>): readonly Acknowledgement[] {
  return policies[viewFrom.id]?.acknowledged ?? [];
}

function showIncidents(
  incidents: readonly Incident[],
  cluster: Cluster,
  problems: readonly Problem[],
  policy: PolicySection | undefined,
): ShownIncident[] {
  const taken = new Set<Problem>();
  return incidents.map((incident) => {
    const finding = findingOf(incident, policy?.maintenance ?? {});
    // No error hides behind a milder incident, except that a host in maintenance is off.
    const fits = ({ id, severity }: Finding, staleSince: number | null): boolean =>
      finding.severity === 'error' ||
      severity !== 'error' ||
      (finding.severity === 'warning' &&
        (staleSince !== null || id === 'member-offline' || id === 'host-unreachable'));
    const consequences = problems.filter(
      (problem) =>
        !taken.has(problem) &&
        fits(problem.finding, problem.staleSince) &&
        isConsequence(problem, incident, cluster),
    );
    for (const problem of consequences) taken.add(problem);
    const key = [cluster.key, finding.id, finding.subject].join('|');
    return {
      incident,
      problem: { key, finding, clusterKey: cluster.key, hostId: null, staleSince: null },
      consequences,
      word: policy?.acknowledged?.find((one) => covers(one, finding)) ?? null,
    };
  });
}

/** A longer list of names would not help. */
const mostNames = 8;

/** Finding id of an incident in the list of problems. */
export const HOST_FAILED = 'host-failed';

/**
 * The title changes only if the incident gets better or worse, so an acknowledgement stays valid until then.
 */
function findingOf(
  { key, hosts, absent, stage, unfenced, vms }: Incident,
  maintenance: PolicySection['maintenance'],
): Finding {
  const names = vms.filter(({ state }) => state === 'down').map(({ name }) => name);
  const down = names.length;
  const left = down === 0 ? '' : `: ${down === 1 ? '1 VM is' : `${down} VMs are`} down`;
  // A host that has just booted does not know whether its partner has failed, or was shut down with it.
  const lost = unfenced?.fencing === 'awaited' ? 'is not back yet' : 'failed';
  const what = stage === 'gone' ? (hosts.length === 1 ? 'is down' : 'are down') : lost;
  const isSettled = (stage === 'over' || stage === 'gone') && down === 0;
  const isPlanned = isSettled && absent.every((host) => Object.hasOwn(maintenance, host));
  return {
    id: HOST_FAILED,
    severity: isPlanned ? (absent.length === 0 ? 'info' : 'warning') : 'error',
    subject: key,
    title: `${listed(hosts)} ${what}${left}`,
    ...(down === 0
      ? {}
      : { cause: `Down: ${names.slice(0, mostNames).join(', ')}${down > mostNames ? ' …' : ''}.` }),
  };
}
