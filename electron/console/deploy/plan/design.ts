import { randomBytes } from 'node:crypto';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { isAlone } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { SbdTiming } from '../cib/cib.ts';
import type { Node } from '../context.ts';
import type { ConfNode } from '../corosync-conf/format.ts';
import type { OwnCluster } from '../facts/foreignCluster.ts';
import type { HostResources } from '../hostFiles.ts';
import { clusterIdFor } from '../identity.ts';
import { assignNodeIds, type Intent } from '../record.ts';
import type { Inspection } from './inspection.ts';
import { type WitnessMachine } from './inspection.ts';
import { sbdTimes } from './sbd/sbdTimes.ts';

/** Everything needed to derive the steps of a deployment. */
export interface Design {
  spec: DeploymentSpec;
  clusterId: string;
  /** In the same order as in the spec. */
  hosts: readonly Inspection[];
  /**
   * Does what must be done only once: formats disks, writes the CIB. A host that already runs the engine, if
   * there is one.
   */
  leader: Node;
  confNodes: readonly ConfNode[];
  /** Includes hosts that were removed. */
  nodeIds: Record<string, number>;
  timing: SbdTiming;
  witness?: WitnessMachine | undefined;
  secrets: Secrets;
  /** Names of fence agent parameters whose values are not shown. */
  secretParameters: ReadonlySet<string>;
  resources: HostResources;
  /** The change that this deployment is a part of. It stays recorded on the hosts. */
  intent?: Intent | undefined;
}

export function ownCluster({ clusterId, spec }: Design): OwnCluster {
  return { clusterId, clusterName: spec.clusterName };
}

export const isJoining = ({ intent }: Pick<Design, 'intent'>, { name }: Node): boolean =>
  intent?.joining.some(({ nodeName }) => nodeName === name) === true;

/** Each is null if no host has it yet. */
export interface Secrets {
  /** Corosync's authkey. */
  authkey: Buffer | null;
  /** 32 bytes as hex. */
  clusterKey: Buffer | null;
}

export const AUTHKEY = '/etc/corosync/authkey';
/** Corosync accepts 128 to 4096 bytes. corosync-keygen uses 256. */
const AUTHKEY_BYTES = 256;

/** A single host that grows into a cluster gives it its ID, which its restore points and its history carry. */
export const clusterIdOf = (
  spec: DeploymentSpec,
  hosts: readonly Pick<Inspection, 'existing' | 'machineId'>[],
): string =>
  hosts.find(({ existing }) => existing.record !== undefined)?.existing.record?.clusterId ??
  hosts.map(({ existing }) => existing.hostConfig).find(isAlone)?.clusterId ??
  clusterIdFor(
    spec.clusterName,
    hosts.map(({ machineId }) => machineId),
  );

export async function design(
  spec: DeploymentSpec,
  hosts: readonly Inspection[],
  resources: HostResources,
  secretParameters: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<Design> {
  const known = hosts.find((host) => host.existing.record !== undefined)?.existing.record;
  const clusterId = clusterIdOf(spec, hosts);
  const names = spec.hosts.map((host) => host.nodeName);
  const assigned = assignNodeIds(names, known?.nodeIds ?? {});
  // The package's example may be running on a new host.
  const running =
    hosts.find((host) => host.cib !== null && host.existing.manifest !== undefined) ??
    hosts.find((host) => host.cib !== null) ??
    hosts.find((host) => host.existing.corosyncRunning);
  const leader = (running ?? hosts[0])?.node;
  if (leader === undefined) throw new RangeError('A deployment has hosts.');
  return {
    spec,
    clusterId,
    hosts,
    leader,
    confNodes: spec.hosts.map((host) => ({
      name: host.nodeName,
      nodeId: assigned[host.nodeName] ?? 0,
      linkAddresses: host.linkAddresses,
    })),
    nodeIds: { ...known?.nodeIds, ...assigned },
    timing: sbdTimes(spec, hosts),
    secrets: await adoptSecrets(clusterId, hosts, leader, signal),
    secretParameters,
    resources,
  };
}

/** The same design, with new secrets where no host has any yet. They exist only here and on the hosts. */
export function withNewSecrets(plan: Design): Design {
  return {
    ...plan,
    secrets: {
      authkey: plan.secrets.authkey ?? randomBytes(AUTHKEY_BYTES),
      clusterKey: plan.secrets.clusterKey ?? Buffer.from(`${randomBytes(32).toString('hex')}\n`),
    },
  };
}

/**
 * Takes over the secrets that most hosts of this cluster have; if there is a tie, those of the leader. A
 * damaged or outdated one would replace the others everywhere: no definition could be verified any more, and
 * no failover could start a VM. Never takes secrets of another cluster.
 */
async function adoptSecrets(
  clusterId: string,
  hosts: readonly Inspection[],
  leader: Node,
  signal: AbortSignal,
): Promise<Secrets> {
  const ours = hosts.filter((host) => host.existing.manifest?.clusterId === clusterId);
  const order = ours.toSorted((a, b) => Number(b.node === leader) - Number(a.node === leader));
  const most = async (path: string, isValid: (key: Buffer) => boolean): Promise<Buffer | null> => {
    const found = await Promise.all(order.map(({ node }) => node.remote.readFile(path, { signal })));
    const keys = found.filter((key) => key !== null).filter(isValid);
    const votes = (key: Buffer) => keys.filter((other) => other.equals(key)).length;
    return keys.toSorted((a, b) => votes(b) - votes(a))[0] ?? null;
  };
  const [authkey, clusterKey] = await Promise.all([
    most(AUTHKEY, ({ length }) => length >= 128 && length <= 4096),
    most(hostPaths.clusterKey, (key) => /^[0-9a-f]{64}$/i.test(key.toString().trim())),
  ]);
  return { authkey, clusterKey };
}
