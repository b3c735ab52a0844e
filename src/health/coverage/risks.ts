import type { Acknowledgement } from '../../contract/cluster/acknowledgement.ts';
import type { PolicySection } from '../../contract/host-api/hostState.ts';
import { type ClusterBackups, selectBackups } from '../site/backups.ts';
import { type Cluster, selectClusters } from '../site/clusters.ts';
import { memoize } from '../site/memoize.ts';
import type { SiteState } from '../site/state.ts';
import { type ClusterVmware, selectVmware } from '../site/vmware.ts';
import { besideRisks, type HostStorage } from './besideVms.ts';
import { jobProblems } from './jobProblems.ts';
import { type Risk, risksOf } from './risk.ts';
import { type SiteVm, selectSiteVms } from './siteVms.ts';
import { stateProblems } from './stateProblems.ts';
import { foreignRisks, vmRisks } from './vmRisks.ts';

let last: Record<string, Risk[]> = {};

/** By cluster key: what a loss would cost, although nothing has failed. The same object while only figures change. */
export const selectRisks = memoize(
  [
    selectClusters,
    selectSiteVms,
    selectBackups,
    selectVmware,
    (state: SiteState) => state.sections.system,
    (state: SiteState) => state.sections.vms,
    (state: SiteState) => state.sections.backups,
    (state: SiteState) => state.sections.policy,
  ] as const,
  (clusters, siteVms, siteBackups, vmware, system, vms, backups, policy): Record<string, Risk[]> => {
    const now = Object.fromEntries(
      clusters.map((cluster) => {
        const { key, id, viewFrom } = cluster;
        const settings = policy[viewFrom.id];
        // Without the policy, it is not known what admins have accepted.
        if (id === null || viewFrom.freshness !== 'live' || settings === undefined) return [key, []];
        const words = settings.acknowledged ?? [];
        const live = cluster.hosts.flatMap(({ host }) => (host?.freshness === 'live' ? host : []));
        const hosts = live.map((host) => ({ host: host.name, vms: vms[host.id], backups: backups[host.id] }));
        const answering = live.flatMap((host) =>
          system[host.id]?.hypervisor.reachable ? (vms[host.id] ?? []) : [],
        );
        const site = {
          cluster,
          hosts,
          vms: siteVms[key] ?? [],
          backups: siteBackups[key],
          vmware: vmware[key],
        };
        return [
          key,
          [
            ...stateProblems(site.vms, answering, site.vmware).map((finding) => ({ finding })),
            ...backupRisks(site, words),
            ...foreignRisks(
              live.flatMap((host) => system[host.id] ?? []),
              site.vmware?.listed ?? [],
              words,
            ),
            ...silenceRisks(settings, words),
          ],
        ];
      }),
    );
    if (JSON.stringify(now) !== JSON.stringify(last)) last = now;
    return last;
  },
);

interface Site {
  cluster: Cluster;
  /** Those that report now. */
  hosts: readonly HostStorage[];
  vms: readonly SiteVm[];
  backups: ClusterBackups | undefined;
  vmware: ClusterVmware | undefined;
}

function backupRisks(site: Site, words: readonly Acknowledgement[]): Risk[] {
  const { hosts, vms, backups, vmware } = site;
  const isUnreadable = hosts.some((host) =>
    host.backups?.problems.some(({ id }) => id === 'backup-settings-unreadable'),
  );
  if (backups?.live !== true || isUnreadable) return [];
  const expected = new Set([
    ...backups.tasks.flatMap(({ kind, endedAt, vm }) =>
      kind === 'restore' && endedAt === undefined ? vm.uuid : [],
    ),
    ...(vmware?.moves ?? []).flatMap(({ uuid, phase }) => (phase === 'moved' ? [] : uuid)),
    ...(vmware?.vms ?? []).flatMap(({ lastUuid }) => lastUuid ?? []),
  ]);
  const names = Object.fromEntries(hosts.flatMap((host) => Object.entries(host.backups?.names ?? {})));
  const ofJobs = knowsAllVms(site) ? jobProblems(backups.settings.jobs, { vms, expected, names }) : [];
  return [
    ...ofJobs.map((finding) => ({ finding })),
    ...vmRisks(vms, backups, words),
    ...besideRisks(hosts, words),
  ];
}

const knowsAllVms = ({ cluster, hosts, vmware }: Site): boolean =>
  cluster.view.quorate &&
  hosts.filter(({ vms }) => vms !== undefined).length === cluster.hosts.length &&
  (vmware?.hosts ?? []).every(({ state }) => state !== undefined);

function silenceRisks({ notifications }: PolicySection, words: readonly Acknowledgement[]): Risk[] {
  if (notifications === undefined || notifications.email || notifications.webhook || notifications.ping)
    return [];
  return risksOf([{ key: `revision ${notifications.revision}`, name: 'notifications' }], words, () => ({
    id: 'notifications-off',
    severity: 'warning',
    title: 'Nobody would be notified of a failure',
    remedy:
      'Set up e-mail, a webhook or a ping under Notifications. If your monitoring uses vmcl check or the metrics, accept this.',
  }));
}
