import { MinimeError } from '../../../../src/contract/errors.ts';
import type { ClusterRef, DeployContext, Node } from '../context.ts';
import type { Distribution } from '../distributions/distribution.ts';
import { families } from '../distributions/families.ts';
import { type ExistingCluster, existingCluster } from '../facts/existingCluster.ts';
import { foreignCluster } from '../facts/foreignCluster.ts';
import { describeDistribution } from '../facts/osRelease.ts';
import { probeOf } from '../facts/probe.ts';

/** A reachable member of a deployed cluster. */
export interface Installed {
  node: Node;
  /** Null on a single host whose package manager Minime does not know. */
  distribution: Distribution | null;
  existing: ExistingCluster;
}

export interface Survey {
  installed: Installed[];
  /** Members that did not answer, with the reason. */
  unreachable: { nodeName: string; error: unknown }[];
}

/** Inspects all members. Throws `conflict` if a host now belongs to another cluster. */
export async function survey(
  cluster: ClusterRef,
  context: Pick<DeployContext, 'hosts' | 'signal'>,
): Promise<Survey> {
  const result: Survey = { installed: [], unreachable: [] };
  await Promise.all(
    cluster.members.map(async ({ nodeName, hostId }) => {
      const remote = context.hosts.get(hostId);
      if (remote === undefined) {
        result.unreachable.push({ nodeName, error: null });
        return;
      }
      try {
        result.installed.push(await look({ name: nodeName, hostId, remote }, context.signal));
      } catch (error) {
        if (context.signal.aborted || !lost(error)) throw error;
        result.unreachable.push({ nodeName, error });
      }
    }),
  );
  const order = (nodeName: string) => cluster.members.findIndex((member) => member.nodeName === nodeName);
  result.installed.sort((a, b) => order(a.node.name) - order(b.node.name));
  for (const { node, existing } of result.installed) {
    // Nothing is removed from a host without a manifest, so it does not matter what runs there.
    const other = existing.manifest === undefined ? null : foreignCluster(existing, cluster);
    if (other === null) continue;
    throw new MinimeError({
      kind: 'conflict',
      host: node.name,
      message: `${node.name} ${other.what}.`,
      cause: other.evidence,
      remedy: 'Disconnect from this host, then try again: it is left as it is.',
    });
  }
  return result;
}

async function look(node: Node, signal: AbortSignal): Promise<Installed> {
  const probe = probeOf(node.remote, signal);
  const [release, existing] = await Promise.all([probe.text('/etc/os-release'), existingCluster(probe)]);
  const { family } = describeDistribution(release ?? '');
  return { node, distribution: family === 'unknown' ? null : families[family], existing };
}

function lost(error: unknown): boolean {
  return error instanceof MinimeError && ['unreachable', 'timeout'].includes(error.kind);
}
