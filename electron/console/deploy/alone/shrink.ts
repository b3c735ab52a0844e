import { MinimeError } from '../../../../src/contract/errors.ts';
import { type ClusterRef, type DeployContext, nodesOf } from '../context.ts';
import { removeCluster } from '../removal/removeCluster.ts';
import { setUpAlone } from './setUpAlone.ts';

/**
 * Removes a cluster from all its hosts but `keep`, which continues alone with the jobs, the key and the history. VMs keep
 * running where they are. Safe to repeat.
 */
export async function shrink(cluster: ClusterRef, keep: string, context: DeployContext): Promise<void> {
  // Needs all hosts: one that is away would come back as a cluster with the same ID.
  const node = nodesOf(cluster.members, context).find(({ name }) => name === keep);
  if (node === undefined)
    throw new MinimeError({ kind: 'not-found', message: `${keep} is not a host of this cluster.` });
  await removeCluster(cluster, context, { continuesAlone: keep });
  await setUpAlone(node, context, { wasMember: true });
}
