import type { KnownVmwareHost, VmwareSettings } from '../contract/vmware/vmwareSettings.ts';
import type { ClusterParts } from './clusterParts.ts';
import { embeddedPlatform } from './world/domains.ts';

/** Writes the first list of VMware hosts, as if an admin had added all ESXi hosts. Its home is the first host. */
export function enrolEsxi(
  { esxi, engine, hosts }: ClusterParts,
  probeOf: (name: string) => Pick<KnownVmwareHost, 'probe' | 'probeWanted'>,
): void {
  const [home = ''] = hosts.keys();
  const groups = [...esxi.hosts.values()].flatMap(({ networks }) => networks);
  const settings: VmwareSettings = {
    home,
    hosts: [...esxi.hosts.keys()].map((name) => ({ ...esxi.addressOf(name), ...probeOf(name) })),
    networks: Object.fromEntries(
      groups.map((name) => [name, { kind: 'bridge', name: embeddedPlatform.bridge }]),
    ),
  };
  engine.documents.restore([['vmware-1', JSON.stringify(settings)]]);
  engine.notifyWatchers();
}
