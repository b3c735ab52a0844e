import type { ClusterSection } from '../contract/cluster/clusterState.ts';
import type { ErrorInfo } from '../contract/errors.ts';
import { type Finding, severityRank } from '../contract/finding.ts';
import { type HostStatus, sectionNames } from '../contract/host-api/hostState.ts';
import { type SiteVm, selectSiteVms } from './coverage/siteVms.ts';
import { selectConcerns } from './problems/concerns.ts';
import { type Problem, selectProblems } from './problems/problems.ts';
import { clusterKey, emptyView } from './site/clusters.ts';
import { noSections, type SiteState } from './site/state.ts';
import { selectVmware } from './site/vmware.ts';
/** What a host has heard from another, or from itself. */
export type HostReport = { host: string } & ({ status: HostStatus } | { error: ErrorInfo });

/** What the Overview shows, for whoever has no screen. */
export interface SiteHealth {
  /** Those that no admin has acknowledged, the worst first. The consequences of an incident follow it. */
  problems: Finding[];
  acknowledged: Finding[];
  vms: SiteVm[];
}

/** The state that a console would have after these reports. Hosts go by their names. */
export function stateOf(
  reports: readonly HostReport[],
  cluster: { id: string; name: string } | undefined,
): SiteState {
  const sections = noSections();
  const connections: SiteState['connections'] = {};
  for (const report of reports) {
    const { host } = report;
    if ('error' in report) {
      connections[host] = { state: 'failed', since: 0, error: report.error };
      continue;
    }
    const { errors, sections: told } = report.status;
    connections[host] = { state: 'online', since: 0, problems: errors };
    for (const name of sectionNames) if (told[name] !== undefined) sections[name][host] = told[name];
    // Its other sections count even if this one cannot be read.
    if (cluster !== undefined)
      sections.cluster[host] = {
        ...(clusterKey(told.cluster) === null
          ? emptyView(cluster.id, cluster.name)
          : (told.cluster as ClusterSection)),
        id: cluster.id,
      };
  }
  const onlyOfConsoles = { linkUp: true, linkLostAt: null, entries: {}, lastHeardAt: {}, unreadable: {} };
  return {
    ...onlyOfConsoles,
    hostIds: reports.map(({ host }) => host),
    connections,
    sections,
    readiness: {},
  };
}

export function judge(state: SiteState): SiteHealth {
  const { open, acknowledged, incidents } = selectConcerns(state);
  const consequencesOf = (cause: Problem): Finding[] =>
    (
      Object.values(incidents)
        .flat()
        .find(({ problem }) => problem === cause)?.consequences ?? []
    ).map(({ finding }) =>
      severityRank[finding.severity] < severityRank[cause.finding.severity]
        ? { ...finding, severity: cause.finding.severity }
        : finding,
    );
  return {
    // That a dead host cannot be asked is no news.
    problems: open.flatMap((problem) => [
      problem.finding,
      ...consequencesOf(problem).filter(({ id }) => id !== 'host-unreachable'),
    ]),
    acknowledged: acknowledged.map(({ problem }) => problem.finding),
    vms: withVmsDown(state),
  };
}

/** A VM that no host can start is wanted, and belongs to the host that tries. */
function withVmsDown(state: SiteState): SiteVm[] {
  const vms = new Map(
    Object.values(selectSiteVms(state))
      .flat()
      .map((vm) => [vm.uuid, vm]),
  );
  for (const { finding, hostId, clusterKey: key } of selectProblems(state)) {
    const reporter = hostId ?? selectVmware(state)[key ?? '']?.from.name ?? '';
    for (const { uuid, name } of finding.down ?? []) {
      const { isRunning, coverage = 'unknown' } = vms.get(uuid) ?? {};
      if (isRunning !== true)
        vms.set(uuid, { uuid, name, reporter, isWanted: true, isRunning: false, coverage });
    }
  }
  for (const { incident } of Object.values(selectConcerns(state).incidents).flat())
    for (const { uuid, state: fate } of incident.vms) {
      const vm = vms.get(uuid);
      if (vm !== undefined && vm.isRunning !== true && ['down', 'waiting', 'starting'].includes(fate))
        vms.set(uuid, { ...vm, isWanted: true, isRunning: false });
    }
  return [...vms.values()];
}

/** Errors and warnings. */
export const troublesOf = ({ problems }: SiteHealth): Finding[] =>
  problems.filter(({ severity }) => severity !== 'info');
