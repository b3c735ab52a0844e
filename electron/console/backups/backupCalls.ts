import type { SeenPlace } from '../../../src/contract/console-api/calls/backupCalls.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import {
  ask,
  askMember,
  type MemberSession,
  memberSession,
  onlineMembers,
  quorateMember,
} from '../clusters/ask.ts';
import { findCluster, knownCluster } from '../clusters/clusterRef.ts';
import { whileLocked } from '../deploy/host-lock/hostLock.ts';
import { installLibguestfs } from '../deploy/installPackages.ts';
import type { CallsOf } from '../dispatch.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { readLogbook } from './logbook.ts';
import { restoreHost } from './restoreHost.ts';

/** The trend of a VM's backups is shown for this many. */
const shownSizes = 14;

/** Other machines are handled in `machine`, disks in `disk`. */
type BackupCalls = Omit<
  CallsOf<'backups'>,
  | 'backups.prepareMachine'
  | 'backups.leaveMachine'
  | 'backups.disks'
  | 'backups.makeDisk'
  | 'backups.leaveDisk'
>;

/** The calls about backups. The hosts do all the work; their sections report the progress of long tasks. */
export function createBackupCalls({ sessions, editor }: { sessions: Sessions; editor: string }): BackupCalls {
  return {
    async 'backups.set'({ clusterId, settings, revision }) {
      const cluster = findCluster(sessions.views(), clusterId);
      const { session } = quorateMember(sessions, cluster);
      const set = await ask(session, 'backup.set', { settings, revision, editedBy: editor });
      // Hosts that miss this call check for themselves within a minute.
      await Promise.allSettled(
        onlineMembers(sessions, cluster).map((member) => ask(member.session, 'backup.due', {})),
      );
      return set;
    },
    async 'backups.look'({ clusterId, folder, make }) {
      const cluster = findCluster(sessions.views(), clusterId);
      const first = quorateMember(sessions, cluster);
      // One host creates the repository; the others then check that they see the same one.
      if (make) await ask(first.session, 'backup.look', { folder, make, onSystemDisk: false });
      return { hosts: await Promise.all(onlineMembers(sessions, cluster).map((each) => look(each, folder))) };
    },
    async 'backups.trust'({ clusterId, ...part }) {
      const cluster = findCluster(sessions.views(), clusterId);
      const first = quorateMember(sessions, cluster);
      const done = await ask(first.session, 'backup.trust', part);
      // If the repository cannot be written, each host needs signatures of its own. One that misses this lists no points.
      const others = onlineMembers(sessions, cluster).filter(({ name }) => name !== first.name);
      await Promise.allSettled(others.map(({ session }) => ask(session, 'backup.trust', part)));
      return done;
    },
    'backups.stored': ({ clusterId, node, folder }) =>
      askMember(sessions, clusterId, node, 'backup.survey', { folder, recent: shownSizes }),
    async 'backups.logbook'({ clusterId, from, to }) {
      const cluster = knownCluster(sessions.views(), clusterId);
      const names = cluster.ref.members.map(({ nodeName }) => nodeName);
      return await readLogbook(onlineMembers(sessions, cluster), names, { from, to });
    },
    async 'backups.ask'({ clusterId, node, request }) {
      return await askMember(sessions, clusterId, node, 'backup.ask', { request, by: editor });
    },
    'backups.cancel': ({ clusterId, node, id }) =>
      askMember(sessions, clusterId, node, 'backup.cancel', { id }),
    'backups.points': ({ clusterId, node, folder, vm }) =>
      askMember(sessions, clusterId, node, 'backup.points', { folder, vm }),
    'backups.restoreHost': (asked) => restoreHost(sessions.views(), asked),
    'backups.changes': ({ clusterId, node, ...part }) =>
      askMember(sessions, clusterId, node, 'backup.changes', part),
    'backups.screen': ({ clusterId, node, ...point }) =>
      askMember(sessions, clusterId, node, 'backup.screen', point),
    'backups.pools': ({ clusterId, node }) => askMember(sessions, clusterId, node, 'backup.pools', {}),
    'backups.previewRestore': ({ clusterId, node, ...restore }) =>
      askMember(sessions, clusterId, node, 'backup.previewRestore', restore),
    async 'backups.installFileTools'({ clusterId, node }) {
      const session = memberSession(sessions, clusterId, node);
      const hostId = session.view().entry.id;
      // Never aborted: an installation that has begun must not be interrupted.
      const request = {
        hosts: sessions.connected(),
        changes: [hostId],
        signal: new AbortController().signal,
        by: editor,
      };
      const reporter = { step: () => undefined, finding: () => undefined };
      await whileLocked({ ...request, work: 'Install libguestfs' }, ({ hosts, signal }) =>
        installLibguestfs(
          { name: node, hostId, remote: hosts.get(hostId) ?? session.remote() },
          { reporter, signal },
        ),
      );
      return {};
    },
    'backups.keep': ({ clusterId, node, ...point }) =>
      askMember(sessions, clusterId, node, 'backup.keep', point),
    'backups.delete': ({ clusterId, node, ...point }) =>
      askMember(sessions, clusterId, node, 'backup.delete', { ...point, by: editor }),
  };
}

async function look({ name: host, session }: MemberSession, folder: string): Promise<SeenPlace> {
  try {
    return { host, place: await ask(session, 'backup.look', { folder, make: false, onSystemDisk: false }) };
  } catch (thrown) {
    return { host, error: toErrorInfo(thrown, { host }) };
  }
}
