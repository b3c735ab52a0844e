import { clusterHosts, type Host } from '../../host.ts';

const surveyMs = 10_000;

export interface OnKvm {
  /** By the UUID of a VM: a Linux host that has it, whether it runs or not. */
  defined: ReadonlyMap<string, string>;
  running: ReadonlySet<string>;
  /** The hosts that did not tell. */
  silent: string[];
}

/** What the Linux hosts of the cluster have. */
export async function vmsOnKvm(host: Host): Promise<OnKvm> {
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  const found = { defined: new Map<string, string>(), running: new Set<string>(), silent: [] as string[] };
  const ask = async (name: string): Promise<void> => {
    const answer = await host.peers.call(name, 'survey', {}, { timeoutMs: surveyMs }).catch(() => undefined);
    if (answer?.defined === undefined) found.silent.push(name);
    for (const uuid of answer?.defined ?? []) found.defined.set(uuid, name);
    for (const { uuid } of answer?.running ?? []) {
      found.defined.set(uuid, name);
      found.running.add(uuid);
    }
  };
  await Promise.all(hosts.map(ask));
  return found;
}
