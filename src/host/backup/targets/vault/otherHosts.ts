import { toErrorInfo } from '../../../../contract/errors.ts';
import { clusterHosts, type ExclusiveWork, type Host, nodeNameOf } from '../../../host.ts';

/** A host sends one copy at a time to each vault. */
export const sendingLock = (name: string): ExclusiveWork => `backup-vault-${name}`;

/** `isOlder`: its release knows no vaults. One that does not answer counts as idle. */
export async function askOtherHosts(
  host: Host,
  name: string,
): Promise<{ other: string; sends?: boolean; isOlder?: boolean }[]> {
  const self = await nodeNameOf(host);
  const others = ((await clusterHosts(host))?.hosts ?? []).filter((other) => other !== self);
  return await Promise.all(
    others.map((other) =>
      host.peers.call(other, 'vault.sends', { name }, { timeoutMs: 10_000 }).then(
        ({ sends }) => ({ other, sends }),
        (error: unknown) => ({ other, isOlder: toErrorInfo(error).kind === 'unsupported' }),
      ),
    ),
  );
}
