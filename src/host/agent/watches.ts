import type { ErrorInfo } from '../../contract/errors.ts';
import { shareMaintenance } from '../actions/migration/calls.ts';
import { followOutOfPause } from '../actions/pause/leftBehind.ts';
import type { SelfTestSchedule } from '../actions/self-test/schedule.ts';
import { UpdateWatch } from '../actions/update/updateWatch.ts';
import { deliverWaiting } from '../cluster/notify/deliver.ts';
import { forgetStarted } from '../cluster/run-files/failedStarts.ts';
import { removeLeftLock } from '../failover/kvm/round/clusterLock.ts';
import type { Host } from '../host.ts';
import type { Watch } from '../ports/watch.ts';
import { LockTest } from '../protection/portability/lockTest.ts';
import { MembersWatch } from '../store/pledging.ts';
import { isOutdatedOnKvm } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import type { KeeperStandby } from '../vmware/standby.ts';
import { watchBitmaps } from './bitmapWatch.ts';
import { CopiesWatch } from './copiesWatch.ts';
import { reportFailedAutostarts } from './failedAutostarts.ts';
import { noteGuestEvent } from './guests/guestEvents.ts';
import { GuestWatcher } from './guests/guestWatch.ts';
import { guestLookMs } from './guests/judgeGuest.ts';
import { UplinkWatcher } from './guests/uplinkWatch.ts';
import { PeriodicLoop } from './periodicLoop.ts';
import { ReplicaWatch } from './replicaWatch.ts';
import { RoutineReports } from './routineReports.ts';
import { RunsTwiceWatch } from './runsTwice.ts';
import { lookAfterSurvivor } from './survivorWatch.ts';
import { UnattendedNotifier } from './unattended.ts';
import { reportUntriedVms, untriedLookMs } from './untriedVms.ts';

export interface WatchOptions {
  /** The same host, but it may answer from its last known state. */
  cachedHost: Host;
  self: string;
  standby: KeeperStandby;
  replicas: ReplicaWatch;
  selfTests: SelfTestSchedule | undefined;
  /** Notes which VMs run, and reports those that a boot has left off. */
  noteRunning: () => Promise<void>;
  isHypervisorLost: () => boolean;
  startOwnVms: () => void;
  requestSync: () => void;
  /** By home: why its failover or rejoin keeps failing. */
  failures: () => ReadonlyMap<string, ErrorInfo>;
  die: (why: string) => void;
}

/** The loops that look out for trouble. They run apart from the sync, which may wait for storage. */
export function beginWatches(
  host: Host,
  {
    cachedHost,
    self,
    standby,
    replicas,
    selfTests,
    noteRunning,
    isHypervisorLost,
    startOwnVms,
    requestSync,
    failures,
    die,
  }: WatchOptions,
): Watch[] {
  const every = (everyMs: number, what: string, run: () => Promise<void>, firstMs = everyMs): PeriodicLoop =>
    new PeriodicLoop({
      clock: host.clock,
      run,
      onFailure: (error) => host.log.warn({ error }, `cannot ${what}`),
      firstMs,
      everyMs,
      requestMs: 1000,
      limitMs: 15 * 60_000,
      onStuck: () => die(`it takes too long to ${what}`),
    });
  const unattended = new UnattendedNotifier(host, self, failures);
  const twice = new RunsTwiceWatch(host, self);
  const copies = new CopiesWatch(host, cachedHost, self);
  const members = new MembersWatch(cachedHost);
  const locks = new LockTest({ ...host, hypervisor: cachedHost.hypervisor });
  const reports = new RoutineReports(host, self);
  const updates = new UpdateWatch(host, cachedHost, self);
  const lookAfter = async (): Promise<void> => {
    if (await unattended.look()) startOwnVms();
    await shareMaintenance(host).catch((error: unknown) =>
      host.log.warn({ error }, 'cannot tell the cluster that this host is in maintenance'),
    );
  };
  const followOthers = async (): Promise<void> => {
    if (unattended.mayBePaused) await followOutOfPause(host);
  };
  const tryLocks = async (): Promise<void> => {
    // The run record says which VMs are protected.
    if (await locks.look()) requestSync();
  };
  const testItself = async (): Promise<void> => {
    // A test would start a libvirt that an admin has stopped.
    if (!isHypervisorLost()) await selfTests?.look();
  };
  const watchers = {
    guests: host.guests && new GuestWatcher(cachedHost, host.guests, self),
    uplinks: host.uplinks && new UplinkWatcher(cachedHost, host.uplinks, self),
  };
  const guestLoops = Object.entries(watchers).flatMap(([what, watcher]) => {
    const look = async (): Promise<void> => {
      // A libvirt that does not answer is a problem of its own.
      if (!isHypervisorLost()) await watcher?.look(await cachedHost.hypervisor.vms());
    };
    return watcher === undefined ? [] : every(guestLookMs, `check the ${what} of the VMs`, look);
  });
  // The witness may fail at any moment after the partner, so the votes follow each change of the engine.
  const votes = every(10_000, 'look after the votes', () => lookAfterSurvivor(host), 2000);
  return [
    votes,
    ...guestLoops,
    cachedHost.hypervisor.watch((event) => {
      if (event.kind === 'changed' && event.guest !== undefined) void noteGuestEvent(host, self, event.guest);
    }),
    host.engine.watch((what) => what === 'state' && votes.request()),
    every(10_000, 'look for VMs that nobody looks after', lookAfter, 2000),
    every(10_000, 'remove a cluster lock that was left', () => removeLeftLock(host, cachedHost.engine, self)),
    every(10_000, 'end a pause that the other hosts have ended', followOthers, 2000),
    every(10_000, 'compare the running VMs with those of other hosts', () => twice.look()),
    every(10_000, 'check the record of copies', () => copies.poll(), 0),
    every(10_000, 'look after the replicas', () => replicas.look(), 0),
    every(10_000, 'bring the other hosts up to date', () => members.look(), 0),
    every(10_000, 'check the keeper of the VMware hosts', () => standby.poll(), 0),
    every(10_000, 'check that libvirt has started its VMs', () =>
      reportFailedAutostarts({ ...host, hypervisor: cachedHost.hypervisor }, self),
    ),
    // The first look comes at once, since a host may be a single one only until it joins the next cluster.
    every(10_000, 'look for VMs that a boot has left off', noteRunning, 0),
    every(10_000, 'check whether restored VMs have started', () =>
      forgetStarted({ ...host, hypervisor: cachedHost.hypervisor }, async (vm) =>
        isOutdatedOnKvm(await knownCopies(host), vm),
      ),
    ),
    every(10_000, 'send the notifications that wait', () => deliverWaiting(host)),
    updates,
    every(10_000, 'look after the update of all hosts', () => updates.look()),
    every(60_000, 'try the locks of the shared storage', tryLocks, 15_000),
    every(120_000, 'send the ping or the summary of backups', () => reports.look()),
    every(untriedLookMs, 'check that other hosts have tried its VMs', () => reportUntriedVms(host, self)),
    ...(host.bitmaps === undefined
      ? []
      : [watchBitmaps({ ...host, hypervisor: cachedHost.hypervisor }, self, isHypervisorLost)]),
    ...(selfTests === undefined ? [] : [every(20_000, 'check whether a self-test is due', testItself)]),
  ];
}
