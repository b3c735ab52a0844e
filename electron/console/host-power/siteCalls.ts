import { MinimeError } from '../../../src/contract/errors.ts';
import { ask, changeableFirst, type MemberSession, quorateMember } from '../clusters/ask.ts';
import { findCluster, type KnownCluster, requireConfirmation } from '../clusters/clusterRef.ts';
import { requireUnlocked } from '../deploy/index.ts';
import type { CallsOf } from '../dispatch.ts';
import type { Operations } from '../operations/operations.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { HostCallOptions } from '../sessions/vmclClient.ts';
import { runSiteStop } from './siteStop.ts';

interface SiteCallsOptions {
  sessions: Sessions;
  operations: Operations;
  /** Name of the admin at this console, as shown to other admins. */
  editor: string;
}

interface PauseOrder {
  kind: 'ha-pause' | 'ha-resume';
  clusterId: string;
  without: readonly string[] | undefined;
  call: (session: HostSession, options: HostCallOptions) => Promise<unknown>;
}

const titles = { 'ha-pause': 'Pause high availability', 'ha-resume': 'Resume high availability' };

/** The calls that pause a cluster and switch its site off. Any connected host can carry those out. */
export function createSiteCalls({
  sessions,
  operations,
  editor: by,
}: SiteCallsOptions): CallsOf<'ha' | 'site'> {
  const start = ({ kind, clusterId, without = [], call }: PauseOrder): { operationId: string } => {
    const cluster = findCluster(sessions.views(), clusterId);
    const members = connectedMembers(sessions, cluster);
    mustBeSilent(members, without);
    const [{ session }] = members;
    const title = titles[kind];
    const changes = [clusterId, ...cluster.ref.members.map(({ hostId }) => hostId)];
    const operationId = operations.start({
      kind,
      title: `${title} in ${cluster.name}`,
      changes,
      clusterName: cluster.name,
      run: async ({ signal, step }) => {
        // Another console may have paused the cluster for a change that it is making.
        await requireUnlocked({ hosts: sessions.connected(), changes, signal, by, work: title });
        step(kind, { host: null, title, state: 'running' });
        try {
          // The host limits each of its waits itself.
          await call(session, {
            signal,
            timeoutMs: undefined,
            onProgress: (detail) => step(kind, { detail }),
          });
          step(kind, { state: 'done', detail: '' });
        } catch (error) {
          step(kind, { state: signal.aborted ? 'cancelled' : 'failed' });
          throw error;
        }
      },
    });
    return { operationId };
  };
  return {
    'ha.pause': ({ clusterId, minutes, without }) =>
      start({
        kind: 'ha-pause',
        clusterId,
        without,
        call: (session, options) => ask(session, 'ha.pause', { minutes, without, by }, options),
      }),
    'ha.resume': ({ clusterId, without }) =>
      start({
        kind: 'ha-resume',
        clusterId,
        without,
        call: (session, options) => ask(session, 'ha.resume', { without, by }, options),
      }),
    'site.stop'({ clusterId, withinS, confirm }) {
      const cluster = findCluster(sessions.views(), clusterId);
      requireConfirmation(confirm, cluster.name);
      const members = connectedMembers(sessions, cluster);
      const hosts = cluster.ref.members.map(({ nodeName }) => nodeName);
      const operationId = operations.start({
        kind: 'site-stop',
        title: `Shut the site ${cluster.name} down`,
        // A battery does not wait for other work.
        changes: [],
        clusterName: cluster.name,
        run: (operation) => runSiteStop({ hosts, members, request: { withinS, by } }, operation),
      });
      return { operationId };
    },
    async 'site.setUps'({ clusterId, seconds }) {
      const { session } = quorateMember(sessions, findCluster(sessions.views(), clusterId));
      return await ask(session, 'site.setUps', { seconds, by });
    },
  };
}

function connectedMembers(sessions: Sessions, cluster: KnownCluster): [MemberSession, ...MemberSession[]] {
  const [first, ...others] = changeableFirst(sessions, cluster);
  if (first !== undefined) return [first, ...others];
  throw new MinimeError({
    kind: 'unreachable',
    message: `No host of ${cluster.name} is connected.`,
    remedy: 'Connect to any of its hosts, then try again.',
  });
}

/** A host that the others cannot call may still run VMs. Left out, it would be reset or fenced. */
function mustBeSilent(members: readonly MemberSession[], without: readonly string[]): void {
  const up = members.find(({ name }) => without.includes(name));
  if (up !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      host: up.name,
      message: `${up.name} is up, so it cannot be left out.`,
      cause: 'It answers this console over SSH.',
      remedy: `Try again with ${up.name}, or power it off first.`,
    });
}
