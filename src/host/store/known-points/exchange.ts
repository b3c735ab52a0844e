import { type KnownPoints, vmsPerCall } from '../../../contract/backups/knownPoints.ts';
import { limits } from '../../../contract/limits.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { poll } from '../voters.ts';
import { changeKnownPoints, mergeKnownPoints } from './recordFiles.ts';

/*
 * A host sends each change to the others at once. One that has missed it fetches it before it reports a loss.
 */

const sendMs = 5000;
const fetchMs = 20_000;

/**
 * Changes the record of a VM here and on the other hosts. Never rejects: no backup or deletion may fail for
 * that.
 */
export async function shareKnownPoints(
  host: Host,
  repository: string,
  uuid: string,
  change: (record: KnownPoints) => KnownPoints,
): Promise<void> {
  try {
    const { hosts } = (await clusterHosts(host)) ?? {};
    // Without a cluster there is no agent that would read it.
    if (hosts === undefined) return;
    const vm = await changeKnownPoints(host, repository, uuid, change);
    const self = await nodeNameOf(host);
    const { silent } = await poll(host, 'members', async (other) => {
      if (other !== self)
        await host.peers.call(other, 'points.note', { repository, vm }, { timeoutMs: sendMs });
    });
    if (silent.size > 0)
      host.log.info({ hosts: [...silent.keys()] }, 'cannot tell all hosts which restore points exist');
  } catch (error) {
    host.log.warn({ error, uuid }, 'cannot record which restore points exist');
  }
}

export interface Fetched {
  /** True if all hosts that may be at work have answered. */
  isComplete: boolean;
  /** The hosts that have not, including those that are off. */
  silent: string[];
  /** True if a host runs a release that deletes points without recording that. */
  hasOlderHost: boolean;
}

/** Merges all that the other hosts remember of a repository into this host's record. */
export async function fetchKnownPoints(host: Host, repository: string): Promise<Fetched> {
  const self = await nodeNameOf(host);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  const { answers, silent, members } = await poll(host, 'members', async (other) => {
    let after = other === self ? undefined : '';
    for (let read = 0; after !== undefined && read < limits.knownVms.value; read += vmsPerCall) {
      const { vms } = await host.peers.call(
        other,
        'points.list',
        { repository, after },
        { timeoutMs: fetchMs },
      );
      await mergeKnownPoints(host, repository, vms);
      after = vms.length < vmsPerCall ? undefined : vms.at(-1)?.uuid;
    }
  });
  return {
    // Without quorum there are no members, and the hosts that are out of reach may have it.
    isComplete: (members.length > 0 ? members : hosts).every((name) => !silent.has(name)),
    silent: [...silent.keys()].sort(),
    hasOlderHost: hosts.some((name) => !answers.has(name) && !silent.has(name)),
  };
}
