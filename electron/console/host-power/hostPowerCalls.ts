import type { ClusterSection } from '../../../src/contract/cluster/clusterState.ts';
import { mustSpareTheOthers } from '../../../src/contract/cluster/lastVote.ts';
import type { HostPowerAction } from '../../../src/contract/console-api/calls/clusterCalls.ts';
import { type HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { isActive } from '../../../src/contract/vm/vm.ts';
import { clusterSeenBy, memberSession, mustNotBePaused, onlineMembers } from '../clusters/ask.ts';
import { findCluster, type KnownCluster, knownCluster } from '../clusters/clusterRef.ts';
import { requireUnlocked } from '../deploy/index.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { EmbeddedCluster } from '../embedded/embeddedCluster.ts';
import type { Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { runHostPower } from './hostPower.ts';
import { switchEmbedded, switchHost } from './switchHost.ts';

interface HostPowerOptions {
  sessions: Sessions;
  operations: Operations;
  /** Name of the admin at this console, as shown to other admins. */
  editor: string;
  embedded: EmbeddedCluster;
}

const words: Record<HostPowerAction, string> = { reboot: 'Reboot', 'shut-down': 'Shut down' };

export const createHostPowerCalls = ({
  sessions,
  operations,
  editor,
  embedded,
}: HostPowerOptions): Pick<CallHandlers, 'host.power'> => ({
  'host.power'({ clusterId, node, action, withVms }) {
    const cluster = findCluster(sessions.views(), clusterId);
    const others = onlineMembers(sessions, cluster).flatMap(({ name }) => (name === node ? [] : [name]));
    const session = memberSession(sessions, clusterId, node);
    session.vmcl(); // Throws now if the host is not connected, before an operation is started.
    const mustSpareVms = (): void => {
      const runsVms = ({ sections }: HostView): boolean =>
        sections.cluster?.id === clusterId && sections.vms?.vms.some(({ state }) => isActive(state)) === true;
      const seen = session.view().sections.cluster;
      const connected = sessions.views().filter(({ connection }) => connection.state === 'online');
      if (seen === undefined || seen.alone || handlesLastVote(sessions, cluster, seen)) return;
      if (others.length === 0 || connected.some(runsVms)) mustSpareTheOthers(node, seen);
    };
    mustNotBePaused(onlineMembers(sessions, cluster).map(clusterSeenBy));
    mustSpareVms();
    const { entry } = session.view();
    const turn = entry.embedded === true ? switchEmbedded(embedded) : switchHost;
    const title = `${words[action]} ${node}`;
    const changes = [entry.id];
    return {
      operationId: operations.start({
        kind: 'host-power',
        title,
        changes,
        clusterName: cluster.name,
        run: async (operation) => {
          const { signal } = operation;
          const mustBeUnlocked = () =>
            requireUnlocked({ hosts: sessions.connected(), changes, signal, by: editor, work: title });
          await mustBeUnlocked();
          await runHostPower(
            {
              session,
              node,
              action,
              withVms,
              by: editor,
              switchHost: async (...order) => {
                // It may have taken hours to migrate its VMs.
                await mustBeUnlocked();
                mustSpareVms();
                await turn(...order);
              },
              hasLeft: () => hasLeft(sessions, { clusterId, node, others }),
            },
            operation,
          );
        },
      }),
    };
  },
});

/** True if all members are known to run a program with which the loss of the last vote resets none of them. */
function handlesLastVote(sessions: Sessions, cluster: KnownCluster, { members }: ClusterSection): boolean {
  const able = onlineMembers(sessions, cluster).filter((one) => clusterSeenBy(one)?.sparesOthers === true);
  return members.every(({ name, online }) => !online || able.some((one) => one.name === name));
}

/**
 * True if the other hosts no longer count this one as a member. `others`: those that were up when it was told to
 * shut down. If they were shut down as well, none is left to see it leave.
 */
function hasLeft(
  sessions: Sessions,
  { clusterId, node, others }: { clusterId: string; node: string; others: readonly string[] },
): boolean {
  const cluster = knownCluster(sessions.views(), clusterId);
  const witnesses = onlineMembers(sessions, cluster).filter(({ name }) => name !== node);
  const sees = ({ session }: (typeof witnesses)[number]) =>
    session.view().sections.cluster?.members.some(({ name, online }) => name === node && online) === true;
  if (witnesses.length > 0) return !witnesses.some(sees);
  const { maintenance = {} } = memberSession(sessions, clusterId, node).view().sections.policy ?? {};
  return others.every((name) => name in maintenance);
}
