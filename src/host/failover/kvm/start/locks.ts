import { pause } from '../../../../util/time.ts';
import { tryLater } from '../model/again.ts';
import { setPhase } from '../model/phase.ts';
import { changed, explain, type RoundState, unixOffset } from '../model/roundState.ts';
import { type DiskLock, type RoundVm, waitsForLock } from '../model/roundVm.ts';
import { lockAwaited, lockStays } from '../model/why.ts';

/*
 * The storage keeps the locks of a dead host until their lease ends, and a VM cannot start while its disk is
 * locked. This file lets such a VM wait: `launch` calls `awaitLock` when a start has met a lock, and the
 * round's `LockWatch` then queries the lock until it has ended. The VM is started again after that.
 */

/** The default lease of NFS 4. It is assumed for storage that does not report its own lease. */
const usualLeaseS = 90;
/** How long a VM waits beyond the lease, because a server looks for expired leases only now and then. */
const graceMs = 60_000;
/** The pause after queries that have found no change. */
const pollEveryMs = 500;
/**
 * How often the start is repeated if a lock cannot be queried. A start is then the only test of the lock.
 */
const startEveryMs = 5000;
/** How long a host has to answer a query. */
const answerMs = 15_000;

/** Matches the errors of a start that meets a lock: QEMU's own, or one of virtlockd or sanlock. */
const lockErrors =
  /Failed to get (shared )?"[^"]+" lock|Failed to lock byte|Lockspace resource .* is locked|Failed to acquire lock/;

export const isLockError = (reason: string): boolean => lockErrors.test(reason);

/** Returns when the lease of the lock runs out, in monotonic time. */
const leaseEndOf = ({ since, leaseS = usualLeaseS }: DiskLock): number => since + leaseS * 1000;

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
  // QEMU's error may name the locked file.
  const path = /using the image \[(\/.*)\]\?/i.exec(reason)?.[1];
  // Normally we query the lock until it has ended, and then start the VM again. A query is useless if QEMU
  // names no file, or if the last query found no lock on this file and the start has still met one. Only
  // another start can tell then, so we wait `startEveryMs` first.
  const isQueryUseless = path === undefined || path === vm.lock?.path;
  // A lease counts from the death of the host that has the lock, or from now if that time is not known.
  // `lostAt` is in Unix milliseconds, and the times of a lock are monotonic.
  const leaseBegin = lostAt === undefined ? now : Math.min(now, lostAt - unixOffset(state));
  vm.lock = {
    since: leaseBegin,
    of: deadHost,
    // If the VM has met a lock before, the earlier `since` and `of` stay, so its wait does not begin anew.
    ...vm.lock,
    ...(path === undefined ? {} : { path }),
    isHeld: true,
    next: isQueryUseless ? now + startEveryMs : now,
  };
  setPhase(world.log, vm, 'planned', 'its disk is locked');
  waitOrGiveUp(state, vm, vm.lock);
}

/**
 * Notes until when the VM waits for the lock. If the lock is still there `graceMs` after its lease, the VM is
 * left down for now. A lease that is shorter than the usual one does not shorten that wait.
 */
function waitOrGiveUp(state: RoundState, vm: RoundVm, lock: DiskLock): void {
  const { clock, log } = state.world;
  const giveUpAt = Math.max(leaseEndOf(lock), lock.since + usualLeaseS * 1000) + graceMs;
  if (clock.elapsed() < giveUpAt) {
    vm.why = lockAwaited(lock, leaseEndOf(lock) + unixOffset(state));
    return;
  }
  vm.why = lockStays(lock);
  explain(vm, vm.why.cause);
  setPhase(log, vm, 'down', vm.why.cause);
  tryLater(vm, clock.elapsed());
}

/** Watches the locks that VMs wait for. */
export class LockWatch {
  #isQuerying = false;

  /** Queries the locks that are due. Returns undefined if none is, or if a query is in progress. */
  poll(state: RoundState, signal: AbortSignal): Promise<void> | undefined {
    const now = state.world.clock.elapsed();
    const due = state.vms.filter((vm) => waitsForLock(vm) && (vm.lock?.next ?? 0) <= now);
    if (due.length === 0 || this.#isQuerying) return undefined;
    this.#isQuerying = true;
    return queryLocks(state, due, signal).finally(() => {
      this.#isQuerying = false;
    });
  }
}

/** What a host says about a lock. Both fields are missing if the host was not asked or did not answer. */
interface LockAnswer {
  locked?: boolean | undefined;
  leaseS?: number | undefined;
}

/**
 * Asks the planned hosts whether the locks of these VMs are still held. A lock counts as ended unless a host
 * reports it as held. That is also safe if the call fails: the VM's start is repeated, and meets the lock
 * again if it is still there.
 */
async function queryLocks(state: RoundState, due: readonly RoundVm[], signal: AbortSignal): Promise<void> {
  const { peers, clock } = state.world;
  const ask = async ({ host, lock }: RoundVm): Promise<LockAnswer> => {
    if (host === undefined || lock?.path === undefined) return {};
    return await peers
      .call(host, 'disk.locked', { path: lock.path }, { timeoutMs: answerMs })
      .catch(() => ({}));
  };
  // The locks of one dead host in one folder end together. So only the first VM of each such group is
  // queried, and the whole group then continues at once, in its restart order.
  const representatives = due.filter((vm) => vm === due.find((other) => isSameLockGroup(vm, other)));
  const answers = await Promise.all(representatives.map(ask));
  let isChanged = false;
  for (const vm of due) {
    const { lock } = vm;
    if (lock === undefined || !waitsForLock(vm)) continue;
    const answer = answers[representatives.findIndex((first) => isSameLockGroup(first, vm))];
    if (applyAnswer(state, vm, lock, answer ?? {}) === 'changed') isChanged = true;
  }
  if (isChanged) changed(state);
  else await pause(clock, pollEveryMs, { signal });
}

/** Updates the VM and its lock by a host's answer. The result is `same` if the VM just keeps waiting. */
function applyAnswer(
  state: RoundState,
  vm: RoundVm,
  lock: DiskLock,
  { locked, leaseS }: LockAnswer,
): 'changed' | 'same' {
  const hasNewLease = leaseS !== undefined && leaseS !== lock.leaseS;
  if (hasNewLease) lock.leaseS = leaseS;
  if (locked !== true) {
    lock.isHeld = false;
    return 'changed';
  }
  waitOrGiveUp(state, vm, lock);
  const hasGivenUp = vm.phase === 'down';
  return hasNewLease || hasGivenUp ? 'changed' : 'same';
}

const folderOf = ({ lock }: RoundVm): string | undefined => lock?.path?.replace(/[^/]*$/, '');

/** True if the two VMs wait for locks of the same dead host in the same folder, or are the same VM. */
const isSameLockGroup = (one: RoundVm, other: RoundVm): boolean =>
  one === other ||
  (one.lock?.of !== undefined && one.lock.of === other.lock?.of && folderOf(one) === folderOf(other));
