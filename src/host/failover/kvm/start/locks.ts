import { pause } from '../../../../util/time.ts';
import { tryLater } from '../model/again.ts';
import { setPhase } from '../model/phase.ts';
import { changed, explain, type RoundState, unixOffset } from '../model/roundState.ts';
import { type DiskLock, type RoundVm, waitsForLock } from '../model/roundVm.ts';
import { lockAwaited, lockStays } from '../model/why.ts';

/*
 * The storage keeps the locks of a dead host until their lease ends, and a VM cannot start while its disk is
 * locked. This file lets such a VM wait for that.
 */

/** The default lease of NFS 4. It is assumed for storage that does not report its own lease. */
const usualLeaseS = 90;
/** How long a VM waits beyond the lease, because a server looks for expired leases only now and then. */
const graceMs = 60_000;
const pollEveryMs = 500;
/**
 * How often the start is repeated if a lock cannot be queried. Only a start then shows whether it has ended.
 */
const startEveryMs = 5000;
const answerMs = 15_000;

/** Matches the errors of a start that meets a lock: QEMU's own, or one of virtlockd or sanlock. */
const lockErrors =
  /Failed to get (shared )?"[^"]+" lock|Failed to lock byte|Lockspace resource .* is locked|Failed to acquire lock/;

export const isLockError = (reason: string): boolean => lockErrors.test(reason);

/** Returns when the lease of the lock runs out, in monotonic time. */
const endOf = ({ since, leaseS = usualLeaseS }: DiskLock): number => since + leaseS * 1000;

/**
 * Call this when a start has met a lock on the VM's disk. That is not a failed start: the VM keeps its host
 * and its room there, and other VMs do not wait for it.
 */
export function awaitLock(state: RoundState, vm: RoundVm, reason: string): void {
  const { world, losses } = state;
  const now = world.clock.elapsed();
  const deadHost = [vm.lostFrom, ...vm.homes].find(
    (host) => host !== undefined && !state.members.includes(host),
  );
  const lostAt = deadHost === undefined ? undefined : losses.get(deadHost)?.detectedAt;
  const path = /using the image \[(\/.*)\]\?/i.exec(reason)?.[1];
  // Normally we query the lock until it has ended, and then start the VM again. A query is useless if QEMU
  // names no file, or if the last query found no lock on this file and the start has still met one. Only
  // another start can tell then, so we wait `startEveryMs` first.
  const isQueryUseless = path === undefined || path === vm.lock?.path;
  // A lease counts from the death of the host that has the lock (`of`), or from now if that is not known.
  vm.lock = {
    since: lostAt === undefined ? now : Math.min(now, lostAt - unixOffset(state)),
    of: deadHost,
    // If the VM has met a lock before, the earlier `since` and `of` stay, so its wait does not begin anew.
    ...vm.lock,
    ...(path === undefined ? {} : { path }),
    isHeld: true,
    next: isQueryUseless ? now + startEveryMs : now,
  };
  setPhase(world.log, vm, 'planned', 'its disk is locked');
  keepWaiting(state, vm, vm.lock);
}

/**
 * Notes until when the VM waits for the lock. If the lock is still there `graceMs` after its lease, the VM is
 * left down for now. A lease that is shorter than the usual one does not shorten that wait.
 */
function keepWaiting(state: RoundState, vm: RoundVm, lock: DiskLock): void {
  const { clock, log } = state.world;
  const patientUntil = Math.max(endOf(lock), lock.since + usualLeaseS * 1000) + graceMs;
  if (clock.elapsed() < patientUntil) {
    vm.why = lockAwaited(lock, endOf(lock) + unixOffset(state));
    return;
  }
  vm.why = lockStays(lock);
  explain(vm, vm.why.cause);
  setPhase(log, vm, 'down', vm.why.cause);
  tryLater(vm, clock.elapsed());
}

/** Watches the locks that VMs wait for. */
export class LockWatch {
  #isLooking = false;

  /** Queries the locks that are due. Returns undefined if none is, or if a query is in progress. */
  poll(state: RoundState, signal: AbortSignal): Promise<void> | undefined {
    const now = state.world.clock.elapsed();
    const due = state.vms.filter((vm) => waitsForLock(vm) && (vm.lock?.next ?? 0) <= now);
    if (due.length === 0 || this.#isLooking) return undefined;
    this.#isLooking = true;
    return lookAt(state, due, signal).finally(() => {
      this.#isLooking = false;
    });
  }
}

/**
 * Asks the planned hosts whether the locks of these VMs are still held. Unless a host says so, the lock
 * counts as ended. That is also safe if the call fails: the VM's start is repeated, and meets the lock again
 * if it is still there.
 */
async function lookAt(state: RoundState, due: readonly RoundVm[], signal: AbortSignal): Promise<void> {
  const { peers, clock } = state.world;
  const ask = async ({
    host,
    lock,
  }: RoundVm): Promise<{ locked?: boolean | undefined; leaseS?: number | undefined }> =>
    host === undefined || lock?.path === undefined
      ? {}
      : await peers.call(host, 'disk.locked', { path: lock.path }, { timeoutMs: answerMs }).catch(() => ({}));
  // The locks of one dead host end together. So one query stands for all VMs that are alike, and these then
  // continue at once, in their sequence.
  const representatives = due.filter((vm) => vm === due.find((other) => isAlike(vm, other)));
  const answers = await Promise.all(representatives.map(ask));
  let isChanged = false;
  for (const vm of due) {
    const { lock } = vm;
    if (lock === undefined || !waitsForLock(vm)) continue;
    const answer = answers[representatives.findIndex((first) => isAlike(first, vm))];
    const isLocked = answer?.locked === true;
    const leaseS = answer?.leaseS;
    isChanged ||= !isLocked || (leaseS !== undefined && leaseS !== lock.leaseS);
    if (leaseS !== undefined) lock.leaseS = leaseS;
    if (isLocked) keepWaiting(state, vm, lock);
    else lock.isHeld = false;
    // `keepWaiting` may have given up.
    isChanged ||= vm.phase === 'down';
  }
  if (isChanged) changed(state);
  else await pause(clock, pollEveryMs, { signal });
}

const folderOf = ({ lock }: RoundVm): string | undefined => lock?.path?.replace(/[^/]*$/, '');

/** True if the two VMs wait for locks of the same dead host in the same folder, or are the same VM. */
const isAlike = (one: RoundVm, other: RoundVm): boolean =>
  one === other ||
  (one.lock?.of !== undefined && one.lock.of === other.lock?.of && folderOf(one) === folderOf(other));
