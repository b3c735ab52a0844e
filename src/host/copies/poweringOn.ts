import { MinimeError } from '../../contract/errors.ts';
import type { ExclusiveWork, Host } from '../host.ts';
import type { NamedVm } from '../store/register/entry.ts';
import { poll, unconfirmed } from '../store/voters.ts';
import { exclusivelyOr, isLocked } from '../util/exclusively.ts';

/*
 * VMware shows a VM as off for the first seconds of its power-on, and an admin's choice of another copy takes
 * less time than that. So a power-on holds a lock, which the choice looks for.
 */

/**
 * Each start holds one of these locks. There are several so that no start waits for another: a start that
 * hangs on a dead host must not hold up the next.
 */
const locksOf = (uuid: string): ExclusiveWork[] =>
  [1, 2, 3, 4].map((slot) => `power-on-${uuid}-${slot}` as const);

/** Runs `work` under the first of the VM's locks that is free. Rejects with `conflict` if all are taken. */
export async function whilePoweringOn(host: Host, uuid: string, work: () => Promise<void>): Promise<void> {
  const occupied = new MinimeError({ kind: 'conflict', message: 'It is being powered on already.' });
  for (const lock of locksOf(uuid)) {
    try {
      return await exclusivelyOr(host, lock, { waitS: 0, occupied }, work);
    } catch (error) {
      if (error !== occupied) throw error;
    }
  }
  throw occupied;
}

/**
 * True while this host powers the VM on. Testing a lock takes it for a moment, so the locks are tested one at
 * a time, which leaves the others free for a start.
 */
export async function isPoweringOn(host: Host, uuid: string): Promise<boolean> {
  for (const lock of locksOf(uuid)) if (await isLocked(host, lock)) return true;
  return false;
}

/**
 * Rejects if a Linux host is powering the VM on, or may be and does not answer. The caller must hold an
 * order, which keeps further starts away. Call this before looking for copies that run.
 */
export async function mustNotBePoweringOn(host: Host, { uuid, name }: NamedVm): Promise<void> {
  const asked = await poll(host, 'living', (other) =>
    host.peers.call(other, 'copies.working', { uuid }, { timeoutMs: 3000 }),
  );
  if ([...asked.answers.values()].some(({ poweringOn }) => poweringOn)) throw beingPoweredOn(name);
  const silent = unconfirmed(asked);
  if (silent.length > 0)
    throw new MinimeError({
      kind: 'unreachable',
      message: `Minime cannot ask ${silent.join(', ')} whether another copy of ${name} is being started.`,
      remedy: 'Nothing was changed. Try again when it answers, or confirm that it is off.',
    });
}

export const beingPoweredOn = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `Another copy of ${name} is being started on VMware.`,
    remedy:
      'Nothing was changed. Shut that one down first. If its failover cannot start it, choose Leave off.',
  });
