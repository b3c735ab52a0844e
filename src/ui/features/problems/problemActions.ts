import { mayGoOnAlone } from '../../../contract/cluster/lastVote.ts';
import { type FindingFamily, type FindingId, isOfFamily } from '../../../contract/findingIds.ts';
import type { Problem } from '../../../health/problems/problems.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { type Route, routeHref } from '../../routes/routes.ts';
import { texts as pauseTexts } from '../pause/texts.ts';
import { texts as updateTexts } from '../updates/texts.ts';
import { texts } from './texts.ts';

const words = texts.actions;

/** An action offered right beside a problem. */
export type ProblemAction =
  | { kind: 'test-fencing' }
  | { kind: 'test-watchdog'; host: string | undefined }
  | { kind: 'addHost' | 'addWitness' | 'changeWitness' | 'finishChange' }
  | { kind: 'resume-ha' }
  | { kind: 'restrain-updaters' }
  | { kind: 'pause-ha'; text: string }
  | { kind: 'confirm-off'; host: string }
  | { kind: 'confirm-missing' }
  | { kind: 'fence'; host: string }
  | { kind: 'sync'; hostId: string; host: string }
  | { kind: 'self-test'; hostId: string }
  | { kind: 'connect'; hostId: string }
  | { kind: 'open'; text: string; href: string }
  | { kind: 'copy'; command: string };

/** A new sync fixes these problems, or reports why it cannot. */
const fixedBySync: ReadonlySet<FindingId> = new Set<FindingId>([
  'sync-too-old',
  'definition-unreadable',
  'definition-tampered',
  'definition-missing',
  'quorum-disk-write-failed',
]);

/** Something is wrong on the host itself, and its journal has the details. */
const explainedByLog: ReadonlySet<FindingId> = new Set<FindingId>([
  'hypervisor-unreachable',
  'engine-stopped',
  'corosync-no-answer',
  'pacemaker-no-answer',
  'sbd-no-answer',
  'resource-failed',
  'quorum-disk-read-only',
  'quorum-disk-no-answer',
  'vm-ends-again',
]);

const places: readonly {
  ids: FindingFamily[];
  text: string;
  tab: Extract<Route, { screen: 'cluster' }>['tab'];
}[] = [
  { ids: ['host-failed'], text: words.openOverview, tab: 'overview' },
  { ids: ['site-stop-too-long'], text: words.openPriorities, tab: 'priorities' },
  { ids: ['vms-unprotected', 'vms-untried', 'restore-not-started'], text: words.showVms, tab: 'vms' },
  { ids: ['backup', 'vms-not-backed-up', 'restore'], text: words.openBackups, tab: 'backups' },
  {
    ids: ['vmware-move', 'vmware-probe', 'vmware-locks', 'vmware-storage'],
    text: words.openVmware,
    tab: 'vmware',
  },
  {
    ids: ['vmware-vm', 'vmware-vms', 'vmware-disk', 'vmware-same-uuid', 'vmware-no-point'],
    text: words.showVms,
    tab: 'vms',
  },
  { ids: ['vmware', 'hosts-left-out', 'site-stopping'], text: words.showHosts, tab: 'hosts' },
  { ids: ['notifications'], text: words.openNotifications, tab: 'notifications' },
  { ids: ['policy', 'start-timeout-short'], text: words.openPriorities, tab: 'priorities' },
];

/** The best action first. Empty if the admin has to go to the host. Pure. */
export function actionsOf(
  { finding, hostId, staleSince, guest }: Problem,
  cluster: Cluster,
): ProblemAction[] {
  const { id, host: name, command } = finding;
  const actions: ProblemAction[] = [];
  const host = cluster.hosts.find((one) => one.name === name)?.host;
  if (staleSince === null) actions.push(...ofPause(id, cluster));
  if (
    id === 'failover-waits-for-site' &&
    name !== undefined &&
    staleSince === null &&
    host?.freshness !== 'live'
  )
    actions.push({ kind: 'confirm-off', host: name });
  if (id === 'not-quorate' && cluster.viewFrom.freshness === 'live' && mayGoOnAlone(cluster.view))
    actions.push({ kind: 'confirm-missing' });
  if (id === 'fencing-never-tested') actions.push({ kind: 'test-fencing' });
  if (id === 'watchdog-not-tested' || id === 'watchdog-test-failed')
    actions.push({ kind: 'test-watchdog', host: name });
  if (id === 'unattended-upgrades') actions.push({ kind: 'restrain-updaters' });
  if (isOfFamily(id, 'update'))
    actions.push({
      kind: 'open',
      text: updateTexts.show,
      href: routeHref({ screen: 'update', key: cluster.key }),
    });
  if (id === 'change-unfinished') actions.push({ kind: 'finishChange' });
  if (id === 'watchdog-awaits-third') actions.push({ kind: 'addWitness' }, { kind: 'addHost' });
  if (id === 'witness-lost' && !cluster.viewFrom.embedded) actions.push({ kind: 'changeWitness' });
  // By now the host may answer again, and fencing it would end its VMs for nothing.
  if (id === 'silent-host-may-run-vms' && name !== undefined && staleSince === null)
    actions.push({ kind: 'fence', host: name });
  if (fixedBySync.has(id) && host?.freshness === 'live')
    actions.push({ kind: 'sync', hostId: host.id, host: host.name });
  if (id === 'host-disconnected' && hostId !== null) actions.push({ kind: 'connect', hostId });
  if (id === 'self-test-failed' && host?.freshness === 'live')
    actions.push({ kind: 'self-test', hostId: host.id });
  if (guest !== undefined)
    actions.push({
      kind: 'open',
      text: words.showGuest,
      href: routeHref({ screen: 'vm', key: cluster.key, uuid: guest }),
    });
  const place = places.find(({ ids }) => isOfFamily(id, ...ids));
  if (place !== undefined) {
    const href = routeHref({ screen: 'cluster', key: cluster.key, tab: place.tab });
    actions.push({ kind: 'open', text: place.text, href });
  }
  if (explainedByLog.has(id) && host?.freshness === 'live' && !host.embedded)
    actions.push({
      kind: 'open',
      text: words.showLog,
      href: routeHref({ screen: 'host-log', hostId: host.id }),
    });
  if (command !== undefined) actions.push({ kind: 'copy', command });
  return actions;
}

/** A pause for a change of the cluster is ended by that change, which must be run again. */
function ofPause(id: FindingId, { hosts }: Cluster): ProblemAction[] {
  if (!isOfFamily(id, 'ha-paused', 'ha-pause')) return [];
  const isForChange = hosts.some(
    ({ host, view }) => host?.freshness === 'live' && view?.pause?.reason === 'change',
  );
  if (isOfFamily(id, 'ha-pause-host', 'ha-pause-vms'))
    return [{ kind: isForChange ? 'finishChange' : 'resume-ha' }];
  if (isForChange) return [];
  const text = id === 'ha-pause-incomplete' ? pauseTexts.pause.complete : pauseTexts.pause.longer;
  return [{ kind: 'resume-ha' }, { kind: 'pause-ha', text }];
}
