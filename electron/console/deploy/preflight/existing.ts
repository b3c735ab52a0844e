import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { deviceNamed } from '../../../../src/provision/blockDevices.ts';
import { foreignCluster } from '../facts/foreignCluster.ts';
import type { Inspection } from '../plan/inspection.ts';
import { quorumDiskSource } from '../plan/quorumDisks.ts';
import { unfinished } from '../record.ts';
import { bad, good } from './findings.ts';

type Inspected = Pick<Inspection, 'node' | 'existing' | 'devices'>;

/**
 * What a deployment may find on a host:
 *
 * | found                                            | verdict                                   |
 * |--------------------------------------------------|-------------------------------------------|
 * | a cluster that is not this one (`foreignCluster`) | refused, named                            |
 * | an unreadable corosync.conf                      | refused, named                            |
 * | the manifest of this cluster                     | ours: finished or continued               |
 * | resources, but Pacemaker does not run            | refused: left over                        |
 * | nothing, or the package's example                | no cluster                                |
 */
export function checkExisting(
  inspected: Inspected,
  spec: DeploymentSpec,
  clusterId: string,
  isChange = false,
): Finding[] {
  const { node, existing } = inspected;
  const host = node.name;
  const other = foreignCluster(existing, { clusterId, clusterName: spec.clusterName });
  if (other !== null) {
    const { what, evidence, remedy } = other;
    return [bad('foreign-cluster', `${host} ${what}.`, { host, cause: evidence, remedy })];
  }
  if (existing.unreadable !== undefined) {
    return [
      bad('unparsable-corosync-conf', `/etc/corosync/corosync.conf on ${host} cannot be read.`, {
        host,
        subject: '/etc/corosync/corosync.conf',
        cause: existing.unreadable,
        remedy: 'Find out what this host was set up for. If nothing needs the file, move it away.',
      }),
    ];
  }
  const { manifest, record } = existing;
  if (manifest?.clusterId === clusterId) {
    if (record === undefined || isChange) return [ours(host)];
    if (record.change?.pauses !== true) return checkChange(inspected, record.spec, spec);
    const { message, cause, remedy } = unfinished(record.change);
    return [bad('change-unfinished', message, { host, cause, remedy })];
  }
  if (existing.configuredResources) {
    return [
      bad('left-over-resources', `Pacemaker on ${host} still has the resources of an earlier cluster.`, {
        host,
        subject: '/var/lib/pacemaker/cib/cib.xml',
        cause: 'Pacemaker is stopped. Its resources would become part of the new cluster.',
        remedy:
          'Find out which cluster this host belonged to. If nothing needs it, move the files in /var/lib/pacemaker/cib away.',
      }),
    ];
  }
  return [good('no-cluster', `${host} belongs to no cluster.`, { host })];
}

/**
 * A cluster keeps its name, heartbeat transport and quorum disks. A quorum disk stays mounted until its host
 * fails: the survivors would then mount the new one, which holds no VMs. Fencing and witness change only
 * while the engine is stopped. No host can be left out: the others would drop it while it runs VMs, and
 * forget its quorum disk.
 */
function checkChange(
  { node: { name: host }, existing, devices }: Inspected,
  before: DeploymentSpec,
  after: DeploymentSpec,
): Finding[] {
  // A cluster that never had its resources has no VMs to lose.
  const members = existing.configuredResources ? before.hosts.map(({ nodeName }) => nodeName) : [];
  const missing = members.filter((name) => !after.hosts.some(({ nodeName }) => nodeName === name));
  if (missing.length > 0) return missing.map((name) => leftOut(host, name));
  const disksOf = (spec: DeploymentSpec) => {
    const sources = members.map((name) => quorumDiskSource(spec, name));
    return [spec.quorumDisks.kind, ...sources.map((path) => deviceNamed(devices, path)?.path ?? path)];
  };
  const differing = (...choices: [name: string, old: unknown, wanted: unknown][]): string =>
    choices
      .flatMap(([name, old, wanted]) => (JSON.stringify(old) === JSON.stringify(wanted) ? [] : name))
      .join(', ');
  const refused = (cause: string, remedy: string): Finding[] => [
    bad('cannot-change', `${host} is deployed already, with other choices.`, { host, cause, remedy }),
  ];
  const fixed = differing(
    ['the name', before.clusterName, after.clusterName],
    ['the transport', before.transport, after.transport],
    ['the quorum disks', disksOf(before), disksOf(after)],
  );
  if (fixed !== '')
    return refused(`A cluster keeps ${fixed} for its life.`, 'Keep to what it was deployed with.');
  const changeable = differing(
    ['the way of fencing', fencingKey(before), fencingKey(after)],
    ['the witness', before.witness?.address, after.witness?.address],
  );
  if (changeable === '') return [ours(host)];
  return refused(
    `A deployment does not change ${changeable}.`,
    'Keep to what it was deployed with. Then use “Add a host”, “Change the witness” or “Change the fencing” in the menu Cluster.',
  );
}

const leftOut = (host: string, missing: string): Finding =>
  bad('host-left-out', `${missing} was not chosen, but it belongs to the cluster of ${host}.`, {
    host,
    subject: missing,
    cause: 'A cluster is deployed to all its hosts: the others would drop this one while it runs VMs.',
    remedy: `Choose ${missing} as well, under the name it has in the cluster. If it is gone for good, use “Replace a host” or “Remove from cluster” instead. If this cluster has never worked, use “Remove cluster”, then deploy again.`,
  });

function fencingKey({ fencing }: DeploymentSpec): unknown {
  if (fencing.method === 'manual') return fencing.method;
  return fencing.method === 'agent' ? [fencing.method, fencing.agent] : fencing;
}

function ours(host: string): Finding {
  return good('our-cluster', `${host} belongs to this cluster already.`, { host });
}
