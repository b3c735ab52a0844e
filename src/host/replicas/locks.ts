import { MinimeError } from '../../contract/errors.ts';
import { type Host } from '../host.ts';
import { exclusivelyOr, isLocked } from '../util/exclusively.ts';

/*
 * The locks of replicas, and how passes yield them to other work, such as a backup or a start. A pass takes a
 * lock with `givingWay`, and other work with `goingFirst`. The other work announces itself by first taking a
 * second lock, `LOCK-next`. The pass watches that second lock, and ends when it is taken.
 */

type Lock = `backup-${string}`;

/** libvirt runs one job for each VM, so backups, passes, snapshots and moves take turns. */
export const disksLock = (uuid: string): Lock => `backup-${uuid}`;
/** Guards the replica and the old disks that this host stores of a VM. */
export const replicaLock = (uuid: string): Lock => `backup-replica-${uuid}`;

/** How often a pass checks whether other work wants its lock. Most passes end before the first check. */
const checkEveryMs = 1500;
/**
 * How long other work waits for the lock. The wait is long because a pass does not stop while it applies its
 * log.
 */
const waitForPassS = 120;

/**
 * Runs a pass, or upkeep of replicas, under the lock. Rejects with the error `occupied` if the lock is taken.
 * The signal that `work` gets is aborted with that same error as soon as other work wants the lock.
 */
export function givingWay<T>(
  host: Host,
  lock: Lock,
  { occupied, signal }: { occupied: MinimeError; signal: AbortSignal },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return exclusivelyOr(host, lock, { waitS: 1, occupied }, async () => {
    signal.throwIfAborted();
    const stop = new AbortController();
    const cancel = (): void => stop.abort(signal.reason);
    const stopWhenLockIsWanted = async (): Promise<void> => {
      do await host.clock.sleep(checkEveryMs, stop.signal);
      while (!(await isLocked(host, `${lock}-next`)));
      stop.abort(occupied);
    };
    signal.addEventListener('abort', cancel);
    // The watching rejects when `stop` ends its sleep. If it fails for another reason, `work` just keeps the
    // lock until it is done.
    stopWhenLockIsWanted().catch(() => undefined);
    try {
      return await work(stop.signal);
    } finally {
      signal.removeEventListener('abort', cancel);
      stop.abort(occupied);
    }
  });
}

/**
 * Runs `work` under the lock, and makes a pass that holds the lock end. Rejects with `occupied` if other work
 * keeps the lock.
 */
export const goingFirst = <T>(
  host: Host,
  lock: Lock,
  occupied: MinimeError,
  work: () => Promise<T>,
): Promise<T> =>
  exclusivelyOr(host, `${lock}-next`, { waitS: 2, occupied }, () =>
    exclusivelyOr(host, lock, { waitS: waitForPassS, occupied }, work),
  );

/** Held while an admin's start waits for the backup of a VMware VM that is off, which then ends. */
export const startWantedLock = (uuid: string): Lock => `backup-${uuid}-start`;
const waitForBackupS = 20;

/**
 * VMware cannot start a VM while its own disks are read. If other work keeps the lock, `start` is tried all
 * the same.
 */
export async function beforeBackups(
  host: Host,
  { uuid, name }: { uuid: string; name: string },
  start: () => Promise<void>,
): Promise<void> {
  const occupied = disksInUse(name);
  const startAlone = (): Promise<void> =>
    exclusivelyOr(host, disksLock(uuid), { waitS: waitForBackupS, occupied }, start);
  await exclusivelyOr(host, startWantedLock(uuid), { waitS: 2, occupied }, startAlone).catch(
    (error: unknown) => (error === occupied ? start() : Promise.reject(error)),
  );
}

export const disksInUse = (name: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `A backup, a snapshot or a move of ${name} is in progress.`,
    remedy: 'Wait until it has ended, or cancel it.',
  });

export const replicaInUse = (): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: 'Its replica is being prepared or started.',
    remedy: 'Wait until that has ended.',
  });
