import { isDeepStrictEqual } from 'node:util';
import { seal, unseal } from '../../cluster/quorum-disk/signed.ts';
import { configOf, type Host } from '../../host.ts';

/**
 * Proves only this host's own name, so it cannot be used to answer for another host. Rejects if there is no
 * cluster or no cluster key.
 */
export async function proveMembership(host: Host, nonce: string): Promise<{ proof: string }> {
  const { clusterId, nodeName } = await configOf(host);
  return { proof: seal('member', { clusterId, node: nodeName, nonce }, await host.clusterKey()) };
}

export async function checkMembership(
  host: Host,
  { node, nonce, proof }: { node: string; nonce: string; proof: string },
): Promise<{ genuine: boolean }> {
  const { clusterId } = await configOf(host);
  const opened = unseal('member', proof, await host.clusterKey());
  return { genuine: opened.state === 'good' && isDeepStrictEqual(opened.body, { clusterId, node, nonce }) };
}
