import type { ClusterSection } from '../../../../contract/cluster/clusterState.ts';
import type { HostFacts } from '../../../../contract/deployment/deployment.ts';
import type { QuorumDisksSection } from '../../../../contract/host-api/hostState.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { commonDevices, quorumDiskCandidates } from './devices.ts';
import { networkOf } from './networks.ts';

export interface NewMember {
  nodeName: string;
  /** One for each link, in link order. */
  linkAddresses: string[];
  /** Null if the cluster keeps its quorum disks in image files. */
  quorumDiskDevice: string | null;
}

/** Proposes the fields of a joining host, based on the cluster and the host's facts. */
export function proposeMember(
  cluster: Cluster,
  facts: HostFacts,
  quorumDisks: Record<string, QuorumDisksSection>,
): NewMember {
  const sources = quorumDiskSources(cluster, quorumDisks);
  const onDevices = sources.some((source) => source.startsWith('/dev/'));
  const free = quorumDiskCandidates(commonDevices([facts])).filter(({ path }) => !sources.includes(path));
  return {
    nodeName: facts.hostname.split('.')[0] ?? facts.hostname,
    linkAddresses: linksOf(cluster.view).map((local) => addressInNetworkOf(local, facts)),
    quorumDiskDevice: onDevices ? (free[0]?.path ?? '') : null,
  };
}

/** The addresses of the host that reported this view, in link order. */
export function linksOf(view: ClusterSection): string[] {
  return view.links.toSorted((a, b) => a.link - b.link).map(({ localAddress }) => localAddress);
}

function quorumDiskSources(cluster: Cluster, sections: Record<string, QuorumDisksSection>): string[] {
  return cluster.hosts.flatMap(({ host }) =>
    host === null ? [] : (sections[host.id]?.disks ?? []).map(({ source }) => source),
  );
}

/** The joining host's address in the network of another host's address. Empty if it has none there. */
function addressInNetworkOf(other: string, facts: HostFacts): string {
  const found = facts.addresses.find(({ address, prefix }) => {
    const network = networkOf(address, prefix);
    return network !== null && network === networkOf(other, prefix);
  });
  return found?.address ?? '';
}
