import { createHash } from 'node:crypto';

/** Ids derived from what is deployed, so that planning the same deployment again yields the same ids. */

/** A UUID derived from the hash of the parts (version 8: custom scheme). */
function uuidFrom(...parts: readonly string[]): string {
  const hash = createHash('sha256').update(JSON.stringify(parts)).digest();
  hash[6] = ((hash[6] ?? 0) & 0x0f) | 0x80;
  hash[8] = ((hash[8] ?? 0) & 0x3f) | 0x80;
  const hex = hash.toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join(
    '-',
  );
}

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
