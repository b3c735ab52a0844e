import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { esxiKeysFile, ownPrefix, workstationKeysFile } from '../../../src/contract/vmware/vmwareAddress.ts';
import type { KnownVmwareHost } from '../../../src/contract/vmware/vmwareSettings.ts';
import { minuteMs } from '../../../src/util/units.ts';
import { type ProofContext, throwIfAborted } from '../deploy/context.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { ask, onlineMembers } from './ask.ts';
import type { KnownCluster } from './clusterRef.ts';

interface Site {
  clusterId: string;
  hosts: readonly Pick<KnownVmwareHost, 'name' | 'protected' | 'workstation'>[];
  /** Calls `vmware.remove`. Null if no connected host can. */
  remove: ((name: string) => Promise<unknown>) | null;
}

export function esxiSiteOf(sessions: Sessions, cluster: KnownCluster, by: string, signal: AbortSignal): Site {
  const { clusterId, members } = cluster.ref;
  const able = onlineMembers(sessions, cluster)
    .map(({ session }) => ({ session, ...session.view().sections }))
    .filter((member) => member.cluster?.quorate === true && member.vmware !== undefined);
  const chosen = able.find(({ vmware }) => vmware?.keeper !== undefined) ?? able[0];
  if (chosen?.vmware !== undefined) {
    const remove = (name: string) =>
      ask(chosen.session, 'vmware.remove', { name, by }, { signal, timeoutMs: 15 * minuteMs });
    return { clusterId, hosts: chosen.vmware.settings.hosts, remove };
  }
  const lastKnown = sessions
    .views()
    .filter(({ entry }) => members.some(({ hostId }) => hostId === entry.id))
    .map(({ sections }) => sections.vmware?.settings.hosts ?? []);
  return { clusterId, hosts: lastKnown.find(({ length }) => length > 0) ?? [], remove: null };
}

/**
 * Takes key and account from the VMware hosts of a cluster that is about to be removed: afterwards nobody has the key. A host
 * that cannot be cleaned gets a finding. Throws `conflict` or `busy` if Minime still has work on one.
 */
export async function leaveEsxi(
  { clusterId, hosts, remove }: Site,
  { reporter, signal }: Pick<ProofContext, 'reporter' | 'signal'>,
): Promise<void> {
  if (remove !== null && hosts.some((host) => host.protected))
    throw new MinimeError({
      kind: 'conflict',
      message: 'Failover is on for VMware hosts, so nothing was removed.',
      remedy: 'Switch it off under Hosts first, so that their VMs get their autostart back.',
    });
  const prefix = ownPrefix(clusterId);
  const left = ({ name: host, workstation }: Site['hosts'][number], cause: string): void =>
    reporter.finding({
      ...{ id: 'vmware-not-removed', severity: 'warning', host, cause },
      title: `${host} still has Minime's key${workstation === undefined ? ' and account' : ''}.`,
      remedy:
        workstation !== undefined
          ? `There, delete the line with ${prefix}key from ~${workstation.user}/${workstationKeysFile}.`
          : `There, delete the line with ${prefix}key from ${esxiKeysFile}, and the user and the role whose names begin with ${prefix.toLowerCase()}.`,
    });
  for (const host of hosts) {
    const { name } = host;
    throwIfAborted(signal);
    if (remove === null) {
      left(host, 'No host that has quorum is connected.');
      continue;
    }
    const id = `${name}/vmware/remove`;
    reporter.step(id, { host: name, title: "Remove Minime's key and account", state: 'running' });
    try {
      await remove(name);
      reporter.step(id, { state: 'done' });
    } catch (error) {
      const { kind, message } = toErrorInfo(error);
      reporter.step(id, { state: 'failed', detail: message });
      if (kind === 'conflict' || kind === 'busy' || signal.aborted) throw error;
      left(host, message);
    }
  }
}
