import { ask, quorateMember } from '../clusters/ask.ts';
import { findCluster } from '../clusters/clusterRef.ts';
import type { CallsOf } from '../dispatch.ts';
import type { Sessions } from '../sessions/sessions.ts';

type VirtualIpCalls = CallsOf<'virtualIp'>;

/**
 * The calls about virtual IPs. A host with quorum makes the change and adds it to the history with the name
 * of the admin.
 */
export function createVirtualIpCalls({
  sessions,
  editor,
}: {
  sessions: Sessions;
  editor: string;
}): VirtualIpCalls {
  const sessionOf = (clusterId: string) =>
    quorateMember(sessions, findCluster(sessions.views(), clusterId)).session;
  return {
    'virtualIp.add': async ({ clusterId, spec }) =>
      await ask(sessionOf(clusterId), 'virtualIp.add', { spec, by: editor }),
    'virtualIp.move': async ({ clusterId, name, host }) =>
      await ask(sessionOf(clusterId), 'virtualIp.move', { name, host, by: editor }),
    'virtualIp.remove': async ({ clusterId, name }) =>
      await ask(sessionOf(clusterId), 'virtualIp.remove', { name, by: editor }),
  };
}
