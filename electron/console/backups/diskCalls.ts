import { setTimeout as sleep } from 'node:timers/promises';
import {
  type BackupDisk,
  formatDiskPlace,
  parseDiskPlace,
} from '../../../src/contract/backups/backupDisk.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import {
  type FormattingHost,
  findDisks,
  notMounted,
  prepareDisk,
} from '../../../src/host/backup/targets/cluster-disk/prepareDisk.ts';
import { blockDevices } from '../../../src/provision/blockDevices.ts';
import { mustBeUnused } from '../../../src/provision/unused.ts';
import { ask, type MemberSession, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster, type KnownCluster } from '../clusters/clusterRef.ts';
import { probeOf } from '../deploy/facts/probe.ts';
import { backupDiskUuid } from '../deploy/identity.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';

type DiskCalls = Pick<CallHandlers, 'backups.disks' | 'backups.makeDisk' | 'backups.leaveDisk'>;

/** Pacemaker mounts a disk within seconds. */
const mountTimeoutMs = 60_000;
const lookAgainMs = 500;
/** Programs that use the disk get time to finish. */
const removalMs = 120_000;

/**
 * The calls about backup disks: one host at a time mounts such a disk, for the whole cluster. Each step of
 * creating one can be repeated.
 */
export function createDiskCalls({ sessions, editor }: { sessions: Sessions; editor: string }): DiskCalls {
  return {
    async 'backups.disks'({ clusterId }) {
      const cluster = findCluster(sessions.views(), clusterId);
      const held = heldDisks(sessions, cluster);
      const disks = await findDisks(hostsOf(sessions, cluster));
      return {
        disks: disks.map((disk) => {
          const name = held.find(({ uuid }) => uuid === disk.uuid)?.name;
          return name === undefined ? disk : { ...disk, name };
        }),
      };
    },
    async 'backups.makeDisk'({ clusterId, name: wanted, device }) {
      const cluster = findCluster(sessions.views(), clusterId);
      const { session } = quorateMember(sessions, cluster);
      const hosts = hostsOf(sessions, cluster);
      const empty = { device, uuid: backupDiskUuid(clusterId, device) };
      const uuid = await prepareDisk(hosts, empty, sleep);
      const name = heldDisks(sessions, cluster).find((disk) => disk.uuid === uuid)?.name ?? wanted;
      await ask(session, 'backupDisk.add', { spec: { name, uuid }, by: editor });
      const holder = await holderOf(sessions, cluster, name);
      const folder = formatDiskPlace(name);
      await ask(holder, 'backup.look', { folder, make: true, onSystemDisk: false });
      return { folder };
    },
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
      await pollFor(() => heldDisks(sessions, cluster).every((disk) => disk.name !== name) || undefined);
      return {};
    },
  };
}

/** Backup disks of the cluster, as reported by a host with quorum. */
const heldDisks = (sessions: Sessions, cluster: KnownCluster): readonly BackupDisk[] =>
  quorateMember(sessions, cluster).session.view().sections.cluster?.backupDisks ?? [];

/** Throws `unreachable` unless all hosts of the cluster are connected. */
function hostsOf(sessions: Sessions, cluster: KnownCluster): [FormattingHost, ...FormattingHost[]] {
  const members = onlineMembers(sessions, cluster);
  const missing = cluster.ref.members.find(({ nodeName }) => !members.some(({ name }) => name === nodeName));
  if (missing !== undefined) {
    throw new MinimeError({
      kind: 'unreachable',
      host: missing.nodeName,
      message: `${missing.nodeName} is not connected.`,
      cause: 'A backup disk must be one that all hosts of the cluster see.',
      remedy: `Connect to ${missing.nodeName}, then try again.`,
    });
  }
  const [first, ...others] = members.map(diskHost);
  if (first !== undefined) return [first, ...others];
  throw new MinimeError({ kind: 'unreachable', message: `No host of ${cluster.name} is connected.` });
}

function diskHost({ name, session }: MemberSession): FormattingHost {
  const remote = session.remote();
  const probe = probeOf(remote);
  return {
    name,
    disks: async (reread) => {
      if (reread !== undefined) await probe.exec('blockdev', '--flushbufs', reread);
      const vms = session.view().sections.vms?.vms ?? [];
      const vmDisks = vms.flatMap(({ disks }) => disks.flatMap(({ source }) => source ?? []));
      return { devices: await blockDevices(probe), vmDisks };
    },
    exec: (argv, options) => remote.exec(argv, { ...options, asRoot: true }),
  };
}

/**
 * Waits until the cluster engine has mounted a disk. Resolves with the session of the host that mounted it.
 */
async function holderOf(sessions: Sessions, cluster: KnownCluster, name: string): Promise<HostSession> {
  const disk = (): BackupDisk | undefined => heldDisks(sessions, cluster).find((each) => each.name === name);
  const holder = await pollFor(
    () => onlineMembers(sessions, cluster).find((member) => member.name === disk()?.on)?.session,
  );
  if (holder !== undefined) return holder;
  throw notMounted(name, disk()?.failure);
}

/** Calls `find` until it returns something, since hosts report changes with a delay. Undefined on timeout. */
async function pollFor<T>(find: () => T | undefined): Promise<T | undefined> {
  for (const end = performance.now() + mountTimeoutMs; performance.now() < end; await sleep(lookAgainMs)) {
    const found = find();
    if (found !== undefined) return found;
  }
  return undefined;
}
