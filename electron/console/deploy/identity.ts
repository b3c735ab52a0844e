import { uuidFrom } from '../../../src/provision/derivedUuid.ts';

/** Identifies a cluster. Names may repeat within a company, but not together with the same machines. */
export function clusterIdFor(clusterName: string, machineIds: readonly string[]): string {
  return uuidFrom('minime cluster', clusterName, ...[...machineIds].sort());
}

/**
 * UUID of the file system on a host's quorum disk. Proves which cluster and which host the disk belongs to.
 */
export function quorumDiskUuid(clusterId: string, nodeName: string): string {
  return uuidFrom('minime quorum disk', clusterId, nodeName);
}

/** File system label of every Minime quorum disk, in any cluster. vmcl checks it before every mount. */
export const QUORUM_DISK_LABEL = 'minime-qd';
