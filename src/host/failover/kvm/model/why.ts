import type { Why } from '../../../../contract/cluster/failover.ts';
import { hasLostDisk } from '../../../../contract/cluster/lostDisk.ts';
import { listed } from '../../../../contract/listed.ts';
import { notAcceptedWords } from '../../../../contract/vm/replicas.ts';
import type { DiskLock, RoundVm } from './roundVm.ts';

/*
 * This file has the texts that tell an admin why a VM of a round stays down: one cause, and a remedy where
 * there is one. They end up in `why` of the VM's record.
 */

/** Explains a VM that is not started because it may be running on `host`. */
export const mayRunOn = (host: string, cause: string): Why => ({
  cause,
  remedy: `Bring ${host} back. Or fence it, or switch it off and confirm that: the VM then starts elsewhere.`,
});

/** Explains a VM in the phase `refused`. Its last reason says what is wrong with its definition. */
export const notTrusted = ({ reasons }: RoundVm): Why => ({
  cause: reasons.at(-1) ?? 'There is no definition of it that can be trusted.',
  remedy: 'Start its own host, which has the definition, or restore the VM from a backup.',
});

/** The remedy for a VM whose replica on `host` starts only if an admin accepts the loss of data. */
export const acceptLossOn = (host: string): string =>
  `Bring its own host back. Or start it from its replica ("vmcl replica start" on ${host}), which shows what that loses.`;

/**
 * Explains the failed starts of a VM, or returns undefined if no start has failed in this try. A failed start
 * tells the admin more than the fact that no host is left.
 */
export function startsFailed({
  attempts,
  excluded,
}: Pick<RoundVm, 'attempts' | 'excluded'>): Why | undefined {
  const lastFailed = attempts.findLast(({ outcome }) => outcome === 'failed' || outcome === 'hung');
  if (lastFailed === undefined) return undefined;
  // `attempts` also has the starts of earlier tries. `excluded` has only the hosts that failed in this try.
  const isFromThisTry = excluded.some(({ host }) => host === lastFailed.host);
  if (!isFromThisTry) return undefined;
  const { host, reason } = lastFailed;
  // These words show that the host refused to start a replica that would lose too much.
  if (reason?.includes(notAcceptedWords) === true) return { cause: reason, remedy: acceptLossOn(host) };
  const hostsWithSameReason = new Set(attempts.filter((one) => one.reason === reason).map((one) => one.host));
  const reasonText = (reason ?? 'no reason was given').replace(/\.$/, '');
  return {
    cause: `Its start failed on ${listed([...hostsWithSameReason])}: ${reasonText}.`,
    remedy: hasLostDisk(attempts)
      ? 'Bring its disk back, or restore the VM from a backup.'
      : 'Remove that cause. The start is then tried again by itself.',
  };
}

/** `lock.of` is the dead host that left the lock behind, if that is known. */
const lockText = (lock: DiskLock): string =>
  lock.of === undefined ? 'a lock on its disk' : `${lock.of}'s lock`;

/** Explains a VM that waits for a lock on its disk, which should end at `until`, in Unix milliseconds. */
export const lockAwaited = (lock: DiskLock, until: number): Why => ({
  cause: `Waiting for the storage to release ${lockText(lock)}.`,
  until: Math.floor(until),
});

/** Explains a VM that has waited in vain for a lock on its disk. */
export const lockStays = (lock: DiskLock): Why => ({
  cause: `The storage has not released ${lock.of === undefined ? 'a lock' : lockText(lock)} on ${lock.path ?? 'its disk'}.`,
  remedy:
    lock.of === undefined
      ? 'End the program that has the disk open, on whichever host. If a host has died with it, boot that host.'
      : `Boot ${lock.of}, or clear its locks on the storage. NFS 3 keeps them until then; NFS 4 does not.`,
});
