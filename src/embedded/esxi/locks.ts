import type { Esxi, EsxiHost, Lock, Run, Store } from './model.ts';

/** The lock on a file, if it counts. A host that reaches the datastore has freed those of its ended VMs. */
export function lockOn(store: Store, path: string): Lock | undefined {
  const lock = store.locks.get(path);
  return lock?.run.phase === 'over' && lock.mount.silence === undefined ? undefined : lock;
}

/**
 * Milliseconds until a lock can be broken: infinite while its holder renews it. Except on NFS 4.1, that time begins
 * only when another host first looks, as this call does. `files`: how many locks that host wants.
 */
export function timeToBreak({ clock, timing, switches }: Esxi, lock: Lock, files: number): number {
  const { silence, store } = lock.mount;
  if (silence === undefined) return Number.POSITIVE_INFINITY;
  const now = clock.elapsed();
  if (store.type === 'nfs41') return Math.max(0, silence.since + timing.nfs41LeaseMs - now);
  if (store.type !== 'nfs') {
    silence.watchedSince ??= now;
    return Math.max(0, silence.watchedSince + timing.vmfsLockMs - now);
  }
  if (lock.watchedSince === undefined || lock.watchedSince < silence.since) lock.watchedSince = now;
  const takes = switches.slowNfsLocks
    ? timing.slowNfsLocksMs
    : Math.min(files * timing.nfsLockMs, timing.nfsLocksMs);
  return Math.max(0, lock.watchedSince + takes - now);
}

/** True if another host's lock keeps `host` from reading this `.vmx`. */
export function hidesVmx(esxi: Esxi, host: EsxiHost, store: Store, path: string): boolean {
  const lock = lockOn(store, path);
  if (!esxi.switches.lockedVmxIsInvalid || lock === undefined || lock.mount.host === host) return false;
  return timeToBreak(esxi, lock, 1) > 0;
}

export const hasItsLocks = (run: Run): boolean =>
  [...run.locks].every(([path, store]) => store.locks.get(path)?.run === run);
