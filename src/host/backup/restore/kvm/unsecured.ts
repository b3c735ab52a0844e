import { toErrorInfo } from '../../../../contract/errors.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../../host.ts';

/** Saves the VM on this host's quorum disk. Undefined once a failover would find it there, or if there are no other hosts. */
export async function whyUnsecured(host: Host, uuid: string, timeoutMs: number): Promise<string | undefined> {
  if (((await clusterHosts(host))?.hosts.length ?? 0) < 2) return undefined;
  try {
    return (
      await host.peers.call(await nodeNameOf(host), 'vm.secured', { uuid, wanted: false }, { timeoutMs })
    ).reason;
  } catch (error) {
    return toErrorInfo(error).message;
  }
}
