import type { FindingId } from '../../contract/findingIds.ts';
import type { Cluster } from '../site/clusters.ts';
import type { Incident } from './incidents.ts';
import type { Problem } from './problems.ts';

/** Findings about a host that only say that it is gone, or that repeat what the incident shows. */
const ofTheHost: ReadonlySet<FindingId> = new Set<FindingId>([
  'host-unreachable',
  'host-disconnected',
  'member-offline',
  'member-unclean',
  'fencing-failed',
  'poison-pill-pending',
  'quorum-disk-not-home',
  'quorum-disk-not-mounted',
  'failover-waits-for-fencing',
  'failover-waits-for-word',
  'failover-host-runs-on',
  'failover-host-alive',
  'failover-fencing-unproved',
  'failover-home-silent',
  'vms-stay-down',
  'vms-reported-down',
]);

/** Findings that follow from any missing host. */
const ofAnyHost: ReadonlySet<FindingId> = new Set<FindingId>(['readiness-no-room', 'failover-peer-silent']);

/**
 * True if a problem will go away by itself when the hosts of the incident are back. That includes everything
 * they reported before they failed.
 */
export function isConsequence(
  { finding, hostId, staleSince }: Problem,
  { hosts, absent, failover, vms }: Incident,
  cluster: Cluster,
): boolean {
  const { id, host, subject } = finding;
  if (failover?.ofVmware === true) {
    const isShown = ({ uuid }: { uuid: string }) => vms.some((vm) => vm.uuid === uuid && vm.state === 'down');
    if (id === 'vmware-vms-down') return finding.down?.every(isShown) === true;
    if (id === 'readiness-no-room') return absent.length > 0;
    return id === 'vmware-host-silent' && absent.includes(host ?? '');
  }
  if (host !== undefined && hosts.includes(host) && ofTheHost.has(id)) return true;
  if (absent.length === 0) return false;
  if (ofAnyHost.has(id)) return true;
  if (id === 'virtual-ip-away') {
    const address = cluster.view.virtualIps?.find(({ name }) => name === subject);
    return address?.preferredHost !== undefined && absent.includes(address.preferredHost);
  }
  const by = cluster.hosts.find((one) => hostId !== null && one.host?.id === hostId);
  return staleSince !== null && by !== undefined && absent.includes(by.name);
}
