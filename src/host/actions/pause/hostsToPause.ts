import { theWitness } from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { listed } from '../../../contract/listed.ts';
import { clusterHosts, configOf, type Host } from '../../host.ts';

/** Returns all hosts of the cluster. Rejects on a single host, and if `named` has a name that is no host. */
export async function hostsToPause(host: Host, named: readonly string[]): Promise<readonly string[]> {
  const { nodeName } = await configOf(host);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  if (hosts.length < 2)
    throw new MinimeError({
      kind: 'unsupported',
      message: `${nodeName} is a single host, which has no high availability to pause.`,
      cause: 'Nothing resets or fences it.',
    });
  const unknown = named.find((name) => name !== theWitness && !hosts.includes(name));
  if (unknown === undefined) return hosts;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `There is no host ${unknown} in this cluster.`,
    remedy: `Its hosts are ${listed(hosts)}.`,
  });
}
