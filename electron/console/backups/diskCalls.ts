import { setTimeout as sleep } from 'node:timers/promises';
import { type BackupDisk, parseDiskPlace } from '../../../src/contract/backups/backupDisk.ts';
import { mustBeUnused } from '../../../src/provision/unused.ts';
import { ask, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster, type KnownCluster } from '../clusters/clusterRef.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';

type DiskCalls = Pick<CallHandlers, 'backups.disks' | 'backups.makeDisk' | 'backups.leaveDisk'>;

/** More than the limits of its steps on the host together. */
const makingMs = 600_000;
const reportMs = 60_000;
const lookAgainMs = 500;
/** Programs that use the disk get time to finish. */
const removalMs = 120_000;

/**
 * The calls about backup disks: one host at a time mounts such a disk, for the whole cluster. Each step of
 * creating one can be repeated.
 */
export function createDiskCalls({ sessions, editor }: { sessions: Sessions; editor: string }): DiskCalls {
  const leader = (clusterId: string): HostSession =>
    quorateMember(sessions, findCluster(sessions.views(), clusterId)).session;
  return {
    'backups.disks': async ({ clusterId }) =>
      await ask(leader(clusterId), 'backupDisk.list', {}, { timeoutMs: removalMs }),
    'backups.makeDisk': async ({ clusterId, name, device }) =>
      await ask(leader(clusterId), 'backupDisk.make', { name, device, by: editor }, { timeoutMs: makingMs }),
    async 'backups.leaveDisk'({ clusterId, folder }) {
      const name = parseDiskPlace(folder);
      if (name === undefined) return {};
      const cluster = findCluster(sessions.views(), clusterId);
      const { session } = quorateMember(sessions, cluster);
      const on = heldDisks(sessions, cluster).find((disk) => disk.name === name)?.on ?? null;
      const holder = onlineMembers(sessions, cluster).find((member) => member.name === on);
      const survey = () =>
        ask(holder?.session ?? session, 'backup.survey', { folder }, { timeoutMs: removalMs });
      if (on !== null) await mustBeUnused(folder, survey);
      await ask(session, 'backupDisk.remove', { name, by: editor }, { timeoutMs: removalMs });
      // Hosts report changes with a delay.
      const isShown = (): boolean => heldDisks(sessions, cluster).some((disk) => disk.name === name);
      for (const end = performance.now() + reportMs; isShown() && performance.now() < end;)
        await sleep(lookAgainMs);
      return {};
    },
  };
}

/** Backup disks of the cluster, as reported by a host with quorum. */
const heldDisks = (sessions: Sessions, cluster: KnownCluster): readonly BackupDisk[] =>
  quorateMember(sessions, cluster).session.view().sections.cluster?.backupDisks ?? [];
