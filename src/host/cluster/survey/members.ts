import type { ClusterEngine } from '../../ports/clusterEngine.ts';

/**
 * Names of the hosts that are online in the cluster, including this one. Rejects if the cluster engine does
 * not answer here.
 */
export async function onlineMembers(engine: Pick<ClusterEngine, 'state'>): Promise<string[]> {
  const { members } = await engine.state();
  return members.filter(({ online }) => online).map(({ name }) => name);
}
