import { createHash } from 'node:crypto';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { isAlone } from '../../../../src/contract/host-api/manifest.ts';
import { isLoopback } from '../corosync-conf/parse.ts';
import type { ExistingCluster } from './existingCluster.ts';

/**
 * A cluster on a host that a deployment would destroy, since a host runs only one Corosync and one Pacemaker.
 */
export interface ForeignCluster {
  /** Absent if the cluster has no name or the name is unknown. */
  name?: string;
  /** Why the host is refused. Continues a sentence that begins with the host's name. */
  what: string;
  /** What was found on the host. */
  evidence: string;
  remedy: string;
}

/** The cluster that is being deployed. */
export interface OwnCluster {
  clusterId: string;
  /** The name chosen for it. Used if the host has no record of the name yet. */
  clusterName?: string;
}

/**
 * The cluster on this host that is not `own`. Null if there is none. What is running takes precedence over
 * what is configured, because the file may have been changed or deleted since Corosync read it.
 *
 * | seen on the host                              | without our manifest | with our manifest            |
 * |-----------------------------------------------|----------------------|------------------------------|
 * | Corosync runs with any address but loopback   | foreign              | foreign if the names differ  |
 * | corosync.conf with any address but loopback   | foreign              | foreign if the names differ  |
 * | a remote node of Pacemaker, or Proxmox VE     | foreign              | foreign                      |
 * | Pacemaker runs and has resources              | foreign              | ours                         |
 * | Corosync runs but does not answer             | foreign              | ours                         |
 *
 * A manifest of another cluster counts only if the host was configured for it. Without that, a deployment or a removal
 * was interrupted there, and no console could take the host out of that cluster. The corosync.conf that it lists does
 * not count either.
 */
export function foreignCluster(existing: ExistingCluster, own: OwnCluster | null): ForeignCluster | null {
  const { manifest, hostConfig, record, corosyncConf, running } = existing;
  const isOurs = manifest !== undefined && manifest.clusterId === own?.clusterId;
  const isConfigured = hostConfig !== undefined || record !== undefined;
  if (manifest !== undefined && !isOurs && isAlone(hostConfig)) {
    return {
      what: 'is a single host with backups of its own',
      evidence: 'Only one such host can bring its jobs and its history into a new cluster.',
      remedy:
        'Choose "Remove Minime" for it first. Its restore points stay, and the cluster can continue them.',
    };
  }
  if (manifest !== undefined && !isOurs && isConfigured) {
    return another(hostConfig?.clusterName, 'It is configured for another cluster of Minime.');
  }
  const ownName = record?.spec.clusterName ?? hostConfig?.clusterName ?? own?.clusterName;
  const isOther = (name: string | undefined) => !isOurs || (ownName !== undefined && name !== ownName);

  const peers = running?.addresses.filter((address) => !isLoopback(address)) ?? [];
  if (running !== undefined && peers.length > 0 && isOther(running.clusterName)) {
    return another(running.clusterName, `Corosync runs there, with ${listed(peers)}.`);
  }
  if (corosyncConf !== undefined && isOther(corosyncConf.clusterName) && !isListed(existing)) {
    const names = corosyncConf.nodes.map((node) => node.name);
    const hosts = names.length > 0 ? names : corosyncConf.bindAddresses;
    return another(
      corosyncConf.clusterName,
      `Its corosync.conf is for ${hosts.length > 0 ? listed(hosts) : 'a cluster without a list of hosts'}.`,
    );
  }
  if (existing.pacemakerRemoteRunning === true) {
    return another(undefined, 'It is a remote node of a Pacemaker cluster: pacemaker_remote runs there.');
  }
  if (existing.proxmoxRunning === true) {
    return {
      what: 'is a host of Proxmox VE',
      evidence: 'Proxmox VE manages Corosync itself (pve-cluster runs there).',
      remedy: 'Use the high availability of Proxmox VE on this host.',
    };
  }
  if (isOurs) return null;
  if (existing.pacemakerRunning && existing.configuredResources) {
    return another(undefined, 'Pacemaker runs there and has resources.');
  }
  if (existing.corosyncRunning && running === undefined) {
    return {
      what: 'runs Corosync, but does not say for which cluster',
      evidence: 'corosync-cmapctl got no answer.',
      remedy: 'See “systemctl status corosync” on this host. If it is just starting, check again.',
    };
  }
  return null;
}

/** True if a deployment of Minime has written corosync.conf, and no one has changed it since. */
function isListed({ manifest, corosyncConfText = '' }: ExistingCluster): boolean {
  const checksum = createHash('sha256').update(corosyncConfText).digest('hex');
  return manifest?.files.some(({ sha256 }) => sha256 === checksum) === true;
}

/** Throws `conflict` if the host is in another cluster. */
export function refuseForeign(host: string, existing: ExistingCluster, own: OwnCluster): void {
  const other = foreignCluster(existing, own);
  if (other === null) return;
  const { what, evidence, remedy } = other;
  throw new MinimeError({ kind: 'conflict', host, message: `${host} ${what}.`, cause: evidence, remedy });
}

function another(name: string | undefined, evidence: string): ForeignCluster {
  return {
    ...(name === undefined ? {} : { name }),
    what: `is in another cluster${name === undefined ? '' : `, “${name}”`}`,
    evidence,
    remedy: 'Take it out of that cluster first. Minime never overwrites a cluster.',
  };
}

const listed = (names: readonly string[]): string => [...new Set(names)].join(', ');
