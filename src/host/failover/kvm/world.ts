import { randomUUID } from 'node:crypto';
import { getRecord, listRecords, storeRecord } from '../../cluster/history/store.ts';
import type { Message } from '../../cluster/notify/message.ts';
import { notify } from '../../cluster/notify/send.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { judgeDefinitions, judgeRecord, readDiskNote } from '../../cluster/quorum-disk/diskNote.ts';
import { type HomeDisk, withTimeLimit } from '../../cluster/quorum-disk/homeDisk.ts';
import { movedLock } from '../../cluster/quorum-disk/movedVms.ts';
import type { DiskKey } from '../../cluster/quorum-disk/signedFile.ts';
import { type ActivityKind, activityWriter } from '../../cluster/run-files/activity.ts';
import { announcer } from '../../cluster/run-files/announced.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import { pendingRetries, takeRetries } from '../../cluster/run-files/retries.ts';
import { readSiteStop } from '../../cluster/run-files/siteStop.ts';
import { fatesOf } from '../../cluster/survey/fates.ts';
import { surveyThroughEngine } from '../../cluster/survey/throughEngine.ts';
import { configOf, type Host } from '../../host.ts';
import { updateNoteAfterFailover } from '../../protection/sync/run-record/noteDisk.ts';
import { committingDisk } from '../../store/homeState.ts';
import { kvmCopyId, standingOf } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { missingVms } from '../../wanted/vmLists.ts';
import { wantedOn } from '../../wanted/wanted.ts';
import { endAlarm } from '../shared/alarm.ts';
import type { FailoverWorld } from './model/deps.ts';
import { withoutOutdated } from './read/outdated.ts';

/** A quorum disk that takes longer than this to answer is treated as failed. */
const diskMs = 10_000;
/** How long `takeTurn` waits while another failover or rejoin of this host is planning. */
const turnWaitS = 2;

/**
 * Builds the `FailoverWorld` of a real host: everything that `failover` and `rejoin` need from the outside.
 * That interface describes each field. `ownDisk` returns this host's own quorum disk, if it is mounted here.
 */
export async function worldOf(
  host: Host,
  kind: ActivityKind,
): Promise<FailoverWorld & { ownDisk(): Promise<HomeDisk | undefined> }> {
  const { nodeName, clusterId } = await configOf(host);
  const key = await host.clusterKey();
  // Callers compare disks by identity, so each disk keeps its object for as long as it stays mounted.
  const disksByHome = new Map<string, HomeDisk>();
  const mounted = async (): Promise<HomeDisk[]> => {
    const disks = await host.quorumDisks.mounted();
    const homes = new Set(disks.map(({ home }) => home));
    for (const home of disksByHome.keys()) if (!homes.has(home)) disksByHome.delete(home);
    return disks.map(({ home, folder }) => {
      const disk =
        disksByHome.get(home) ?? diskAt(host, { folder, home, clusterId, key }, { isOwn: home === nodeName });
      disksByHome.set(home, disk);
      return disk;
    });
  };
  return {
    self: nodeName,
    clusterId,
    clock: host.clock,
    engine: host.engine,
    peers: host.peers,
    heartbeats: host.heartbeats,
    fates: await fatesOf(host),
    awayDisks: async () => (await mounted()).filter(({ home }) => home !== nodeName),
    ownDisk: async () => (await mounted()).find(({ home }) => home === nodeName),
    isMounted: async (disk) => (await mounted()).includes(disk),
    // A stop of the site pauses only after it has recorded which VMs run, which a slow disk delays.
    isPaused: async () =>
      (await isPaused(host)) || (await readSiteStop(host).catch(() => undefined)) !== undefined,
    noteDisk: async ({ home }) => {
      try {
        await updateNoteAfterFailover(host, home);
      } catch (error) {
        host.log.warn({ error, home }, 'cannot record in the cluster what is on the quorum disk');
      }
    },
    missingVms: () => missingVms(host),
    endAlarm: async (home) => {
      // An alarm is the cluster's note of the VMs that were reported to the admins as down. It must not end
      // while it lacks VMs that this host has reported, which the flag says. A flag that cannot be read
      // counts as not set; that affects only notifications, and no start.
      const isIncomplete = home === nodeName && (await hasFlag(host, 'alarm-unshared').catch(() => false));
      return isIncomplete ? undefined : await endAlarm(host, home);
    },
    isOutdated: async (uuid, mark) =>
      standingOf((await knownCopies(host)).get(uuid), kvmCopyId(mark)) === 'outdated',
    policy: () => policyForFailover(host),
    saveRecord: async (record) => {
      try {
        await storeRecord(host, record);
      } catch (error) {
        host.log.error({ error, id: record.id }, 'cannot save the record of a failover');
      }
    },
    // `getRecord` rejects if this host lacks the record, which is normal. An unreadable record counts as
    // missing too: callers only use it to continue or complete the history.
    storedRecord: (id) => getRecord(host.paths, id).catch(() => undefined),
    records: () =>
      listRecords(host.paths).catch((error: unknown) => {
        host.log.warn({ error }, 'cannot read the records of earlier failovers');
        return [];
      }),
    // If the requests cannot be listed or taken, they stay in their folder, where a later call finds them.
    takeRetries: (uuids) => takeRetries(host, uuids).catch(() => new Map<string, string>()),
    pendingRetries: () => pendingRetries(host).catch(() => []),
    takeTurn: () => takeTurn(host),
    surveyThroughEngine: (others, question) => surveyThroughEngine(host, others, question),
    announce: announcer(host, kind),
    show: activityWriter(host, kind),
    ...notifier(host),
    newId: () => randomUUID(),
    log: host.log,
  };
}

/** Takes this host's lock for planning, and resolves with the function that releases it. */
function takeTurn(host: Host): Promise<() => void> {
  return new Promise((resolve, reject) => {
    // `exclusively` holds the lock until this promise resolves, which is when the caller calls `release`.
    const holdUntilReleased = (): Promise<void> => new Promise((release) => resolve(release));
    host.exclusively('planning', holdUntilReleased, turnWaitS).catch(reject);
  });
}

/**
 * Returns a quorum disk as failovers and rejoins see it: with a time limit, checked against the cluster's
 * note about it, and without outdated copies. `isOwn` is true for this host's own disk.
 */
function diskAt(host: Host, key: DiskKey, { isOwn }: { isOwn: boolean }): HomeDisk {
  const disk = committingDisk(host, key);
  // The cluster notes what each disk holds. A disk that is behind its note holds an old state.
  const note = () => readDiskNote(host.engine, key.home);
  const judged: HomeDisk = {
    ...disk,
    definitions: async () => judgeDefinitions(await disk.definitions(), await note()),
    runRecord: async () => {
      const found = judgeRecord(await disk.runRecord(), await note());
      // `wantedOn` adds the starts that the run record has missed. On this host's own disk, the rejoin adds
      // them later, once it has asked the members about those starts.
      if (isOwn || found.state !== 'good') return found;
      return { ...found, value: { ...found.value, vms: (await wantedOn(host, key, found)).vms } };
    },
  };
  const timeLimited = withTimeLimit(host.clock, diskMs, withoutOutdated(host, judged));
  // A handover writes the disk's list of moved VMs. On this host's own disk the sync writes that list too, so
  // the handover takes the sync's lock. On other disks the list has a lock of its own: a host that records
  // where a VM moved must not wait for a failover, which may wait for an admin.
  const lock = isOwn ? 'sync' : movedLock(key.home);
  return { ...timeLimited, handOver: (vm) => host.exclusively(lock, () => timeLimited.handOver(vm)) };
}

/** Sends the messages of a failover, each as soon as it is created. */
function notifier(host: Host): Pick<FailoverWorld, 'notify' | 'notified'> {
  const inProgress = new Set<Promise<void>>();
  return {
    notify: (message: Message) => {
      const sending = notify(host, message).finally(() => inProgress.delete(sending));
      inProgress.add(sending);
    },
    notified: async () => {
      await Promise.all(inProgress);
    },
  };
}
