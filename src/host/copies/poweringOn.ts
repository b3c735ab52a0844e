import { MinimeError } from '../../contract/errors.ts';
import type { Host } from '../host.ts';
import { exclusivelyOr, isLocked } from '../util/exclusively.ts';
import type { NamedVm } from './entry.ts';
import { poll } from './poll.ts';

/* VMware shows a VM as off for the first seconds of its power-on, and an admin's choice of another copy takes less. */

/** Waits for no other start: one that hangs on a dead host must not hold up the next. */
export async function whilePoweringOn(host: Host, uuid: string, work: () => Promise<void>): Promise<void> {
  const occupied = new MinimeError({ kind: 'busy', message: 'It is being powered on already.' });
  await exclusivelyOr(host, `power-on-${uuid}`, { waitS: 0, occupied }, work).catch((error: unknown) =>
    error === occupied ? work() : Promise.reject(error as Error),
  );
}

export const isPoweringOn = (host: Host, uuid: string): Promise<boolean> =>
  isLocked(host, `power-on-${uuid}`);

/** For the holder of an order, which keeps further starts away. Call it before looking for copies that run. */
export async function mustNotBePoweringOn(host: Host, { uuid, name }: NamedVm): Promise<void> {
  const { answers } = await poll(host, 'living', (other) =>
    host.peers.call(other, 'copies.working', { uuid }, { timeoutMs: 3000 }),
  );
  if ([...answers.values()].some(({ poweringOn }) => poweringOn))
    throw new MinimeError({
      kind: 'conflict',
      message: `Another copy of ${name} is being started on VMware.`,
      remedy: 'Nothing was changed. Shut that one down first.',
    });
}
