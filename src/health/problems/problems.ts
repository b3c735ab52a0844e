import type { BackupsSection } from '../../contract/backups/backupStatus.ts';
import { type Finding, severityRank } from '../../contract/finding.ts';
import { isOfFamily } from '../../contract/findingIds.ts';
import type {
  FailoverSection,
  PolicySection,
  QuorumDisksSection,
  SyncReport,
} from '../../contract/host-api/hostState.ts';
import type { RiskItem } from '../coverage/risk.ts';
import { selectRisks } from '../coverage/risks.ts';
import { type Cluster, selectClusters, selectFreeHosts } from '../site/clusters.ts';
import type { HostIdentity } from '../site/hosts.ts';
import { selectMembershipDoubts } from '../site/membership.ts';
import { memoize, memoizeByObject } from '../site/memoize.ts';
import type { SiteState } from '../site/state.ts';
import { stopFacts } from '../site/stopEstimate.ts';
import type { PausedOnHost } from '../site/vmProblem.ts';
import { vmStorageRows } from '../site/vmStorage.ts';
import { selectVmRows, vmRowsOf } from '../site/vms.ts';
import { connectionProblem } from './connectionProblem.ts';
import { differentHooks } from './differentHooks.ts';
import { findDisagreements } from './disagreements.ts';
import { LINK_DOWN, linkFindings } from './linkFindings.ts';
import { vmsOnHostsInMaintenance } from './maintenanceProblems.ts';
import { powerProblems } from './powerProblems.ts';
import { readinessProblems } from './readinessProblems.ts';
import { removedHostFinding } from './removedHost.ts';
import { RUNNING_TWICE, vmProblems } from './vmProblems.ts';
import { selectVmwareProblems } from './vmwareProblems.ts';
import { watchdogFindings } from './watchdogFindings.ts';

/** One entry in the list of current problems. */
export interface Problem {
  key: string;
  finding: Finding;
  /** Null if it concerns hosts without a cluster. */
  clusterKey: string | null;
  /** The host on which to investigate it. */
  hostId: string | null;
  /** VMs that the admin can resume. */
  resume?: PausedOnHost[] | undefined;
  /** The UUID of a VM whose page shows the screen of its dead guest. */
  guest?: string | undefined;
  /** Set for a risk: what the admin can accept of it. */
  acceptable?: RiskItem[] | undefined;
  /** If the reporting host is unreachable: since when. */
  staleSince: number | null;
}

/** `acknowledged`: admins have acknowledged everything that is wrong. */
export type Health = 'ok' | 'acknowledged' | 'warning' | 'error' | 'unknown';

const linkFindingsOf = memoizeByObject(linkFindings);

/** Problems of clusters and hosts, without those of VMs. */
const selectHostProblems = memoize(
  [
    selectClusters,
    selectFreeHosts,
    (state: SiteState) => state.sections.system,
    (state: SiteState) => state.sections.quorumDisks,
    (state: SiteState) => state.unreadable,
    (state: SiteState) => state.sections.failover,
    (state: SiteState) => state.sections.policy,
    (state: SiteState) => state.sections.backups,
    (state: SiteState) => state.readiness,
    selectMembershipDoubts,
  ] as const,
  (
    clusters,
    freeHosts,
    system,
    quorumDisks,
    unreadable,
    failovers,
    policies,
    backups,
    readiness,
    doubts,
  ): ProblemSink => {
    const sink = new ProblemSink();
    const addHost = (host: HostIdentity, key: string | null, isResuming = false) => {
      sink.add(connectionProblem(host, key !== null), key, host);
      sink.add(unreadable[host.id], key, host);
      for (const finding of host.connection.problems ?? []) {
        // Between the end of a pause and the start of Pacemaker, a host cannot read the settings.
        if (isResuming && isOfFamily(finding.id, 'section-policy', 'section-backups')) continue;
        sink.addFromHost({ ...finding, host: host.name }, key, host);
      }
      for (const finding of system[host.id]?.problems ?? []) sink.addFromHost(finding, key, host);
    };
    for (const cluster of clusters) {
      for (const { finding } of doubts[cluster.key] ?? []) sink.add(finding, cluster.key, null);
      for (const finding of findDisagreements(cluster, quorumDisks)) sink.add(finding, cluster.key, null);
      for (const { host, view } of cluster.hosts)
        if (host !== null) addHost(host, cluster.key, view?.pause?.phase === 'resuming');
      for (const finding of linkFindingsOf(cluster)) sink.add(finding, cluster.key, null);
      sink.add(differentHooks(cluster, backups), cluster.key, null);
      for (const finding of watchdogFindings(cluster)) sink.add(finding, cluster.key, null);
      addClusterFindings(sink, cluster, { quorumDisks, failovers, policies, backups });
      for (const finding of readinessProblems(cluster, readiness)) {
        sink.add(finding, cluster.key, null);
      }
    }
    for (const host of freeHosts) addHost(host, null);
    return sink;
  },
);

/** All problems, by urgency. Within a severity: partitions, hosts, disks, VMs. */
export const selectProblems = memoize(
  [
    selectHostProblems,
    selectClusters,
    selectVmRows,
    (state: SiteState) => state.sections.vms,
    (state: SiteState) => state.sections.failover,
    selectVmwareProblems,
    selectRisks,
    (state: SiteState) => state.sections.policy,
    (state: SiteState) => state.watchedVaults,
    stopFacts,
  ] as const,
  (ofHosts, clusters, rows, sections, failovers, ofVmware, risks, policies, watched, toStop): Problem[] => {
    const sink = new ProblemSink(ofHosts);
    // Once its cluster is gone, nobody extends the locks of a vault.
    for (const { clusterId, problems } of watched ?? [])
      for (const finding of problems)
        sink.add(finding, clusters.find(({ id }) => id === clusterId)?.key ?? null, null);
    for (const { finding, clusterKey } of ofVmware) sink.add(finding, clusterKey, null);
    for (const cluster of clusters) {
      const { key } = cluster;
      const told = cluster.hosts.flatMap(({ host }) =>
        host?.freshness === 'live' ? (failovers[host.id] ?? []) : [],
      );
      const problems = vmProblems(vmRowsOf(rows, key), vmStorageRows(cluster, sections));
      for (const { finding, host, resume, guest } of problems) {
        if (finding.id !== RUNNING_TWICE || !isLeftToHosts(finding, told))
          sink.add(finding, key, host, { resume, guest });
      }
      for (const { finding, acceptable } of risks[key] ?? []) sink.add(finding, key, null, { acceptable });
      for (const finding of vmsOnHostsInMaintenance(cluster, vmRowsOf(rows, key), {
        policy: policies,
        failover: failovers,
      }))
        sink.add(finding, key, null);
      for (const finding of powerProblems(cluster, toStop)) sink.add(finding, key, null);
      for (const finding of openAlarms(cluster, policies, sink)) sink.add(finding, key, null);
    }
    for (const { finding, host } of vmProblems(vmRowsOf(rows, null))) {
      if (finding.severity === 'error') sink.add(finding, null, host);
    }
    return sink.sorted();
  },
);

/**
 * True if a host reports itself that the VM runs twice, or is migrating it: at the end, the section of the target may
 * arrive before that of the source.
 */
const isLeftToHosts = ({ subject }: Finding, sections: readonly FailoverSection[]): boolean =>
  sections.some(
    ({ problems, moves }) =>
      problems.some((one) => one.id === RUNS_TWICE && one.subject === subject) ||
      moves?.vms.some(({ name, state }) => name === subject && state === 'moving') === true,
  );

/** Admins were told that VMs are down. Until they hear the opposite, all is not well, even if no host says why. */
function openAlarms(
  { key, viewFrom }: Cluster,
  policies: Record<string, PolicySection>,
  sink: ProblemSink,
): Finding[] {
  const isExplained = (host: string): boolean =>
    problemsOf(sink.sorted(), key).some(
      ({ finding }) => finding.severity === 'error' && (finding.host === host || finding.down !== undefined),
    );
  return (policies[viewFrom.id]?.alarms ?? [])
    .filter((host) => viewFrom.freshness === 'live' && !isExplained(host))
    .map((host) => ({
      id: 'vms-reported-down',
      severity: 'error',
      host,
      title: `VMs of ${host} were reported as down, and not yet as running`,
      remedy: 'If this lasts, see the history and the state of those VMs.',
    }));
}

/** As the hosts report it. */
const RUNS_TWICE = 'vm-runs-twice';
const isTwice = ({ id }: Finding): number =>
  Number(id === RUNNING_TWICE || id === RUNS_TWICE || id === 'copy-outdated-runs');

/** The worst comes first: a VM that runs twice, since it is destroying its disks at this moment. */
export const byUrgency = ({ finding: a }: Problem, { finding: b }: Problem): number =>
  isTwice(b) - isTwice(a) || severityRank[a.severity] - severityRank[b.severity];

export function problemsOf(problems: Problem[], key: string | null): Problem[] {
  return problems.filter((problem) => problem.clusterKey === key);
}

/** Only Linux hosts have an ID. */
export interface NamedHost {
  id?: string;
  name: string;
}

/** `key`: of its cluster. Another cluster may have a host of the same name. */
export function problemsOfHost(problems: Problem[], host: NamedHost, key: string | null): Problem[] {
  return problems.filter(
    ({ hostId, clusterKey, finding }) =>
      hostId === host.id ||
      ([finding.host, finding.copy?.host].includes(host.name) && (key === null || clusterKey === key)),
  );
}

/** Health of a cluster in one word. Never `ok` if no live host reports on it. */
export function healthOf(cluster: Cluster, problems: Problem[]): Health {
  const mine = problemsOf(problems, cluster.key);
  if (mine.some(({ finding }) => finding.severity === 'error')) return 'error';
  if (cluster.viewFrom.freshness !== 'live') return 'unknown';
  return mine.some(({ finding }) => finding.severity === 'warning') ? 'warning' : 'ok';
}

interface ToldSections {
  quorumDisks: Record<string, QuorumDisksSection>;
  failovers: Record<string, FailoverSection>;
  policies: Record<string, PolicySection>;
  backups: Record<string, BackupsSection>;
}

function addClusterFindings(sink: ProblemSink, cluster: Cluster, sections: ToldSections): void {
  // The host whose view is shown comes first: if several hosts report the same problem, its wording is used.
  const told = [...cluster.hosts].sort(
    (a, b) => Number(b.host?.id === cluster.viewFrom.id) - Number(a.host?.id === cluster.viewFrom.id),
  );
  for (const { host, view } of told) {
    if (host === null) continue;
    const removed = removedHostFinding(cluster, host, view);
    // What it says of the cluster dates from before its removal.
    if (removed !== undefined) {
      sink.add(removed, cluster.key, host);
      continue;
    }
    // Once a live host reports on the cluster, what unreachable hosts said about it is outdated.
    // A new host whose engine has started too early takes the paused hosts for dead.
    const isEarly = cluster.view.pause?.reason === 'change' && view?.pause === undefined;
    const speaks = (host.freshness === 'live' && !isEarly) || host.id === cluster.viewFrom.id;
    for (const finding of speaks ? (view?.problems ?? []) : []) {
      if (finding.id !== LINK_DOWN) sink.addFromHost(finding, cluster.key, host);
    }
    for (const finding of sections.failovers[host.id]?.problems ?? []) {
      sink.addFromHost(finding, cluster.key, host);
    }
    for (const finding of speaks ? (sections.policies[host.id]?.problems ?? []) : []) {
      sink.addFromHost(finding, cluster.key, host);
    }
    for (const disk of sections.quorumDisks[host.id]?.disks ?? []) {
      for (const finding of disk.problems) sink.addFromHost(finding, cluster.key, host);
    }
    // Ignore the backup problems of an unreachable host: its VMs have moved, or are backed up once it is
    // back.
    for (const finding of host.freshness === 'live' ? (sections.backups[host.id]?.problems ?? []) : []) {
      sink.addFromHost(finding, cluster.key, host);
    }
    const lastSync = sections.quorumDisks[host.id]?.sync?.last;
    for (const finding of lastSync === undefined ? [] : syncFindings(lastSync)) {
      sink.addFromHost(finding, cluster.key, host);
    }
  }
}

class ProblemSink {
  readonly #problems: Map<string, Problem>;

  /** Starts with a copy of the problems in `before`. */
  constructor(before?: ProblemSink) {
    this.#problems = new Map(before === undefined ? [] : before.#problems);
  }

  add(
    finding: Finding | null | undefined,
    clusterKey: string | null,
    host: HostIdentity | null,
    offers?: Pick<Problem, 'resume' | 'guest' | 'acceptable'>,
  ): void {
    if (finding === null || finding === undefined || finding.severity === 'ok') return;
    const key = [clusterKey, finding.id, finding.host, finding.subject].join('|');
    if (this.#problems.has(key)) return;
    this.#problems.set(key, {
      key,
      finding,
      clusterKey,
      hostId: host?.id ?? null,
      staleSince: null,
      ...offers,
    });
  }

  /**
   * Adds a problem reported by a host. Outside a cluster it gets the host's name if it names none. If the
   * host is unreachable, it gets the age of the report.
   */
  addFromHost(finding: Finding, clusterKey: string | null, host: HostIdentity): void {
    if (finding.severity === 'ok') return;
    const named =
      finding.host === undefined && clusterKey === null ? { ...finding, host: host.name } : finding;
    const key = [clusterKey, named.id, named.host ?? '', named.subject ?? ''].join('|');
    if (this.#problems.has(key)) return;
    const staleSince = host.freshness === 'live' ? null : host.staleSince;
    this.#problems.set(key, { key, finding: named, clusterKey, hostId: host.id, staleSince });
  }

  sorted(): Problem[] {
    return [...this.#problems.values()].sort(byUrgency);
  }
}

/** The cluster section already reports where a quorum disk is. */
const toldElsewhere = 'quorum-disk-not-here';

/** Failures of a host's last sync, one finding per kind: a full disk affects every VM in the same way. */
function syncFindings({ problems }: SyncReport): Finding[] {
  const firsts = problems.filter(
    ({ id }, index) => id !== toldElsewhere && problems.findIndex((one) => one.id === id) === index,
  );
  return firsts.map((first) => {
    const others = problems.filter(({ id }) => id === first.id).length - 1;
    return others === 0 ? first : { ...first, title: `${first.title} The same for ${others} more.` };
  });
}
