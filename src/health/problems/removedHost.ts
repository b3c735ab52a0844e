import type { ClusterSection } from '../../contract/cluster/clusterState.ts';
import type { Finding } from '../../contract/finding.ts';
import type { Cluster } from '../site/clusters.ts';
import type { HostIdentity } from '../site/hosts.ts';

/**
 * Reports a host that was removed while it was off, and has booted without its engine. One whose engine runs is
 * among the doubts of `membershipDoubts`. Undefined for any other host.
 */
export function removedHostFinding(
  { name: cluster, view: shown, viewFrom }: Cluster,
  { name, freshness }: HostIdentity,
  own: ClusterSection | null,
): Finding | undefined {
  // A host that is being added has its files before the others list it.
  const isSettled = shown.quorate && !shown.problems.some(({ id }) => id === 'change-unfinished');
  const areLive = freshness === 'live' && viewFrom.freshness === 'live';
  const isListed = shown.members.some((member) => member.name === name);
  if (!isSettled || !areLive || isListed || own?.engine !== 'stopped') return undefined;
  return {
    id: 'host-not-cleaned',
    severity: 'warning',
    host: name,
    title: `${name} is no longer a host of ${cluster}, but still has its files.`,
    cause:
      'It was off when it was removed or replaced. Its VMs may run on other hosts now, so start none there.',
    remedy: `Choose “Remove from console” in its menu, and reinstall ${name} before you use it again.`,
  };
}
