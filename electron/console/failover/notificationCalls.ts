import { needsUpdatedHosts } from '../../../src/contract/cluster/notifications.ts';
import type { TestDelivery } from '../../../src/contract/console-api/calls/clusterCalls.ts';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { ask, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster, type KnownCluster } from '../clusters/clusterRef.ts';
import type { CallsOf } from '../dispatch.ts';
import type { Sessions } from '../sessions/sessions.ts';

type NotificationCalls = CallsOf<'notifications'>;

/**
 * The calls about how hosts notify admins. Secrets in the settings are sent to the hosts and not stored here.
 */
export function createNotificationCalls({
  sessions,
  editor,
}: {
  sessions: Sessions;
  editor: string;
}): NotificationCalls {
  return {
    async 'notifications.set'({ clusterId, settings, revision }) {
      const cluster = findCluster(sessions.views(), clusterId);
      const { session } = quorateMember(sessions, cluster);
      if (needsUpdatedHosts(settings)) mustBeUpdated(sessions, cluster);
      return await ask(session, 'notifications.set', { settings, revision, editedBy: editor });
    },
    async 'notifications.test'({ clusterId }) {
      const cluster = findCluster(sessions.views(), clusterId);
      // Throws the reason if no host can be asked.
      quorateMember(sessions, cluster);
      const hosts = await Promise.all(
        onlineMembers(sessions, cluster).map(async ({ name, session }): Promise<TestDelivery> => {
          try {
            return { host: name, deliveries: await ask(session, 'notifications.test', {}) };
          } catch (thrown) {
            return { host: name, error: toErrorInfo(thrown, { host: name }) };
          }
        }),
      );
      return { hosts };
    },
  };
}

function mustBeUpdated(sessions: Sessions, cluster: KnownCluster): void {
  const earlier = cluster.ref.members.find(({ hostId }) => {
    const policy = sessions.views().find(({ entry }) => entry.id === hostId)?.sections.policy;
    return policy !== undefined && policy.notifications?.certificates === undefined;
  });
  if (earlier === undefined) return;
  throw new MinimeError({
    kind: 'unsupported',
    message: `${earlier.nodeName} could not send notifications with these settings.`,
    cause:
      "Its host program knows no certificate for webhook or ping, and no characters such as ' or & in addresses.",
    remedy: 'Update the host program on the Hosts page, then save again.',
  });
}
