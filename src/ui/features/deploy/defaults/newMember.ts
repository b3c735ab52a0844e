import type { DeploymentSpec, HostFacts } from '../../../../contract/deployment/deployment.ts';
import { commonDevices, quorumDiskCandidates } from './devices.ts';
import { networkOf } from './networks.ts';

export interface NewMember {
  nodeName: string;
  /** One for each link, in link order. */
  linkAddresses: string[];
  /** Null if the cluster does not keep its quorum disks on devices. */
  quorumDiskDevice: string | null;
}

/** Proposes the fields of a joining host. One that takes the name of a host that leaves gets its device. */
export function proposeMember(spec: DeploymentSpec, facts: HostFacts, leaving: readonly string[]): NewMember {
  const nodeName = facts.hostname.split('.')[0] ?? facts.hostname;
  const devices = spec.quorumDisks.kind === 'device' ? spec.quorumDisks.devices : null;
  const taken = Object.values(devices ?? {});
  const free = quorumDiskCandidates(commonDevices([facts])).filter(({ path }) => !taken.includes(path));
  const inherited = leaving.includes(nodeName) ? devices?.[nodeName] : undefined;
  return {
    nodeName,
    linkAddresses: (spec.hosts[0]?.linkAddresses ?? []).map((other) => addressInNetworkOf(other, facts)),
    quorumDiskDevice: devices === null ? null : (inherited ?? free[0]?.path ?? ''),
  };
}

/** The joining host's address in the network of another host's address. Empty if it has none there. */
function addressInNetworkOf(other: string, facts: HostFacts): string {
  const found = facts.addresses.find(({ address, prefix }) => {
    const network = networkOf(address, prefix);
    return network !== null && network === networkOf(other, prefix);
  });
  return found?.address ?? '';
}
