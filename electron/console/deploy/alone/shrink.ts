import { MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { releaseLacksCommand } from '../../ssh/command/releaseLacksCommand.ts';
import { type ClusterRef, type DeployContext, type Node, nodesOf } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { allAre } from '../plan/step.ts';
import { hasQuorum, keepVmwareState } from '../removal/keepVmwareState.ts';
import { removeCluster } from '../removal/removeCluster.ts';
import { setUpAlone } from './setUpAlone.ts';

/**
 * Removes a cluster from all its hosts but `keep`, which continues alone with the jobs, the key and the history. VMs keep
 * running where they are. Safe to repeat.
 */
export async function shrink(
  cluster: ClusterRef,
  keep: string,
  context: DeployContext,
  onOthersLeft?: () => void,
): Promise<void> {
  // Needs all hosts: one that is away would come back as a cluster with the same ID.
  const nodes = nodesOf(cluster.members, context);
  const node = nodes.find(({ name }) => name === keep);
  if (node === undefined)
    throw new MinimeError({ kind: 'not-found', message: `${keep} is not a host of this cluster.` });
  await mustNotBeBehind(node, nodes, context.signal);
  await keepVmwareState(node, context);
  await removeCluster(cluster, context, { continuesAlone: keep });
  onOthersLeft?.();
  await setUpAlone(node, context, { wasMember: true });
}

/**
 * A host outside the partition with quorum may have missed restores and settings, and alone it would go by what it has. An
 * earlier attempt has stopped Minime's units on all hosts before the first engine, so it may go on.
 */
async function mustNotBeBehind(keep: Node, nodes: readonly Node[], signal: AbortSignal): Promise<void> {
  // A host program without this command has no record of copies either.
  const { code, stdout, stderr } = await probeOf(keep.remote, signal).exec(hostPaths.command, 'keep-copies');
  const hasFailed = code !== 0 && !releaseLacksCommand(stderr);
  // A host with quorum need not be among the majority that has the latest entries.
  if (!hasFailed && (await hasQuorum(keep, signal))) return;
  for (const other of nodes) {
    const hasAgent = await allAre(
      probeOf(other.remote, signal),
      'is-active',
      ['minime-agent.service'],
      'active',
    );
    if (hasAgent && hasFailed)
      throw new MinimeError({
        kind: 'tool-failed',
        message: `${keep.name} cannot continue alone: it could not fetch the record of copies.`,
        cause: stderr.trim().slice(0, 1000),
        remedy: 'Nothing was changed. Fix the cause, or keep another host.',
      });
    const isSilent = stdout.split('\n').includes(other.name);
    if (!hasAgent || !(isSilent || (await hasQuorum(other, signal)))) continue;
    throw new MinimeError({
      kind: 'conflict',
      message: `${keep.name} cannot continue alone: it has no quorum, and ${other.name} ${isSilent ? 'does not answer it' : 'has'}.`,
      cause: 'It may have missed failovers, restores and changes of settings.',
      remedy: `Nothing was changed. Bring ${keep.name} back into the cluster, or keep a host that has quorum.`,
    });
  }
}
