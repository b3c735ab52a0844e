import type { HostConfig } from '../contract/host-api/manifest.ts';
import { addressOf } from './world/network.ts';
import { poisonPillDisk, sharedFolder } from './world/sharedStorage.ts';

export const clusterIdOf = (clusterName: string): string => `embedded-${clusterName}`;

/** The configuration that deployment would have written on this host. `machines`: all of the site, which gives them their addresses. */
export function hostConfig(
  clusterName: string,
  hosts: readonly string[],
  host: string,
  machines = hosts,
): HostConfig {
  return {
    format: 1,
    clusterId: clusterIdOf(clusterName),
    clusterName,
    nodeName: host,
    quorumDisks: hosts.map((home) => ({
      home,
      kind: 'image',
      source: `${sharedFolder}/quorum-disks/${home}.img`,
    })),
    fencing: { method: 'sbd-disk', devices: [poisonPillDisk] },
    dispatch: {
      port: 7790,
      hosts: Object.fromEntries(
        hosts.map((each) => [each, [0, 1].map((link) => addressOf(machines.indexOf(each), link))]),
      ),
    },
    sharedFolders: [`${sharedFolder}/images`],
  };
}

export const singleHostConfig = (clusterName: string, host: string): HostConfig => ({
  format: 1,
  clusterId: clusterIdOf(clusterName),
  clusterName,
  nodeName: host,
  quorumDisks: [],
  fencing: { method: 'none', devices: [] },
});

export const sharingNothing = (config: HostConfig): HostConfig => ({
  ...config,
  quorumDisks: config.quorumDisks.map(({ home }) => ({ home, kind: 'copies', source: '' })),
  fencing: { method: 'sbd-watchdog', devices: [] },
  sharedFolders: [],
});
