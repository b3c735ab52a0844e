import { isDeepStrictEqual } from 'node:util';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { type ClusterRef, type DeployContext, type Node, nodesOf } from '../context.ts';
import { refuseNewer } from '../facts/existingCluster.ts';
import { parseJson, probeOf } from '../facts/probe.ts';
import { type DeploymentRecord, deploymentRecordSchema, recordPath, unfinished } from '../record.ts';

/**
 * The choices the cluster was deployed with, with the current inventory ids of its hosts. Every member has a
 * record. Plans based on it decide keys, addresses and fencing, so the records must agree. They may differ
 * only about the host that is being added or removed (`changing`), since an earlier attempt may have been
 * interrupted. Throws `not-found` if no member has a record, `conflict` if they differ or a change is unfinished.
 */
export async function recordOf(
  cluster: ClusterRef,
  members: readonly Node[],
  signal: AbortSignal,
  changing?: string,
): Promise<DeploymentRecord> {
  const records = (await Promise.all(members.map((node) => readRecord(node, signal)))).flatMap(
    (record, index) => (record === null ? [] : [{ record, host: members[index]?.name ?? '' }]),
  );
  const [first] = records;
  if (first === undefined) {
    throw new MinimeError({
      kind: 'not-found',
      message: 'No host of this cluster has a record of how it was deployed.',
      remedy: 'Deploy it again with the choices it was deployed with, then try again.',
    });
  }
  const begun = records.find(({ record }) => record.change !== undefined)?.record.change;
  if (begun !== undefined) throw new MinimeError({ kind: 'conflict', ...unfinished(begun) });
  for (const other of records) {
    const differences = recordDifferences(first.record, other.record, changing);
    if (differences.length > 0) throw recordsDiffer(first.host, other.host, differences);
  }
  const { record } = first;
  if (record.clusterId !== cluster.clusterId)
    throw recordsDiffer(first.host, 'this console', ['the cluster']);
  const hostIds = new Map(cluster.members.map((member) => [member.nodeName, member.hostId]));
  const hosts = record.spec.hosts.map((host) => ({ ...host, hostId: hostIds.get(host.nodeName) ?? '' }));
  return { ...record, spec: { ...record.spec, hosts } };
}

async function readRecord({ remote }: Node, signal: AbortSignal): Promise<DeploymentRecord | null> {
  const probe = probeOf(remote, signal);
  const text = await probe.text(recordPath);
  refuseNewer(probe, recordPath, deploymentRecordSchema, text);
  return text === null ? null : parseJson(deploymentRecordSchema, text, probe.label, recordPath);
}

const choices: Record<Exclude<keyof DeploymentSpec, 'clusterName'>, string> = {
  hosts: 'host names and heartbeat addresses',
  transport: 'the heartbeat transport',
  tokenMs: 'the heartbeat timeout',
  quorumDisks: 'the quorum disks',
  fencing: 'fencing',
  witness: 'the witness',
  serialCables: 'the serial cables',
  sharedFolders: 'the shared folders',
};

function recordDifferences(one: DeploymentRecord, other: DeploymentRecord, changing?: string): string[] {
  const specs = [one, other].map(({ spec }) => (changing === undefined ? spec : withoutHost(spec, changing)));
  const differs = (name: keyof DeploymentSpec) => !isDeepStrictEqual(specs[0]?.[name], specs[1]?.[name]);
  const names = Object.keys(choices) as (keyof typeof choices)[];
  return [
    ...(one.clusterId !== other.clusterId || differs('clusterName') ? ['the cluster'] : []),
    ...names.filter(differs).map((name) => choices[name]),
  ];
}

/** The same deployment without this host. */
export function withoutHost(spec: DeploymentSpec, nodeName: string): DeploymentSpec {
  const without = <T>(values: Record<string, T>) =>
    Object.fromEntries(Object.entries(values).filter(([name]) => name !== nodeName));
  const { quorumDisks, fencing, serialCables } = spec;
  const cables = serialCables?.filter((ends) => ends.every(({ host }) => host !== nodeName));
  return {
    ...spec,
    ...(cables === undefined ? {} : { serialCables: cables }),
    hosts: spec.hosts.filter((host) => host.nodeName !== nodeName),
    quorumDisks:
      quorumDisks.kind === 'device' ? { ...quorumDisks, devices: without(quorumDisks.devices) } : quorumDisks,
    fencing: fencing.method === 'agent' ? { ...fencing, perHost: without(fencing.perHost) } : fencing,
  };
}

function recordsDiffer(one: string, other: string, differences: readonly string[]): MinimeError {
  return new MinimeError({
    kind: 'conflict',
    host: one,
    message: `${one} and ${other} do not agree on how this cluster was deployed, so nothing was changed.`,
    cause: `Their records (${recordPath}) differ in: ${differences.join(', ')}.`,
    remedy:
      'If adding or removing a host was interrupted, do that again. Otherwise find out who changed the record, then deploy the cluster again with the right choices.',
  });
}

/** All members, or those that `which` selects. Throws `unreachable` for the first that is not connected. */
export function membersOf(
  cluster: ClusterRef,
  context: Pick<DeployContext, 'hosts'>,
  which: (nodeName: string) => boolean = () => true,
): Node[] {
  return nodesOf(
    cluster.members.filter((member) => which(member.nodeName)),
    context,
  );
}
