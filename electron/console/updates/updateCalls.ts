import { turnOf } from '../../../src/contract/cluster/update.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { ask, clusterSeenBy, type MemberSession, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster } from '../clusters/clusterRef.ts';
import { requireUnlocked } from '../deploy/index.ts';
import type { CallsOf } from '../dispatch.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import { createWitnessCalls, type UpdateCallsOptions } from './witnessCalls.ts';

/** The hosts fetch their package lists for a preview and for a beginning, and give up on a slow mirror before this. */
const PREVIEW_MS = 20 * 60_000;

/** The calls of *Update all hosts*. Any host with quorum takes them. */
export function createUpdateCalls(options: UpdateCallsOptions): CallsOf<'update'> {
  const { sessions, operations, editor: by } = options;
  /** The host that has the turn may restart its engine or reboot before it has answered. */
  const anyHost = (clusterId: string): HostSession => {
    const cluster = findCluster(sessions.views(), clusterId);
    const first = quorateMember(sessions, cluster);
    const run = first.session.view().sections.policy?.update;
    if (run === undefined || turnOf(run)?.host !== first.name) return first.session;
    const isOther = (member: MemberSession): boolean =>
      member.name !== first.name &&
      clusterSeenBy(member)?.quorate === true &&
      member.session.view().entry.readOnly !== true;
    return (onlineMembers(sessions, cluster).find(isOther) ?? first).session;
  };
  /** The hosts know nothing of the work of consoles, such as a deployment or a reboot. */
  const mustBeIdle = async (clusterId: string): Promise<void> => {
    const { ref } = findCluster(sessions.views(), clusterId);
    const changes = [clusterId, ...ref.members.map(({ hostId }) => hostId)];
    const other = operations.changing(changes);
    if (other !== undefined)
      throw new MinimeError({
        kind: 'busy',
        message: 'The hosts cannot be updated while other work changes them.',
        cause: `"${other.title}" is still running.`,
        remedy: 'Wait until it has ended, then try again.',
      });
    const signal = AbortSignal.timeout(PREVIEW_MS);
    await requireUnlocked({ hosts: sessions.connected(), changes, signal, by, work: 'Update all hosts' });
  };
  return {
    ...createWitnessCalls(options),
    'update.preview': ({ clusterId, ...wish }) =>
      ask(anyHost(clusterId), 'update.preview', wish, { timeoutMs: PREVIEW_MS }),
    async 'update.begin'({ clusterId, ...order }) {
      await mustBeIdle(clusterId);
      await ask(anyHost(clusterId), 'update.begin', { ...order, by }, { timeoutMs: PREVIEW_MS });
      return {};
    },
    async 'update.continue'({ clusterId, id }) {
      await mustBeIdle(clusterId);
      await ask(anyHost(clusterId), 'update.continue', { id, by });
      return {};
    },
    async 'update.cancel'({ clusterId, id }) {
      await ask(anyHost(clusterId), 'update.cancel', { id, by });
      return {};
    },
  };
}
