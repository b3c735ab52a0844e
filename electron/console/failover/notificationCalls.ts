import type { TestDelivery } from '../../../src/contract/console-api/calls/clusterCalls.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import { ask, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster } from '../clusters/clusterRef.ts';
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
