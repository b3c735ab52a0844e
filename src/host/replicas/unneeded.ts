import { toErrorInfo } from '../../contract/errors.ts';
import { dayMs, minuteMs } from '../../util/units.ts';
import { type Host } from '../host.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { pollReplicas } from '../store/voters.ts';
import { momentOf } from './loss.ts';
import { type Held } from './records.ts';

/*
 * Helps the clean-up of replicas, on Linux hosts (`backup/replication/upkeep.ts`) and on datastores
 * (`onDatastore.ts`), to decide whether a replica that gets no more passes can be deleted.
 */

/**
 * A replica that is younger than this counts as in use, so no other host is asked whether it was replaced.
 */
export const unusedMs = 10 * minuteMs;
const weekMs = 7 * dayMs;

/** True if this replica, which the host `holder` stores, is no longer needed because of a newer one. */
export async function isReplaced(host: Host, held: Held, holder: string): Promise<boolean> {
  const ageMs = host.clock.now() - (await momentOf(host, held)).at;
  // A seed is a replica that no pass has reached yet. It is kept for a week, in case the VM comes home.
  const isSeed = held.generation === '';
  if (ageMs < (isSeed ? weekMs : unusedMs)) return false;

  // The replica of a VM that has left ESXi is kept for a week too. It then counts as replaced even without a
  // newer replica.
  const current = (await knownCopies(host)).get(held.uuid)?.current;
  const isLongOutdated =
    current !== undefined && current.id !== held.generation && host.clock.now() - current.at > weekMs;
  if (held.vmware !== undefined && isLongOutdated && ageMs > weekMs) return true;

  // Otherwise a sender must report a replica on another host that is complete, gets its passes without an
  // error, and would lose less than this replica.
  const { answers } = await pollReplicas(host);
  return [...answers.values()]
    .flatMap(({ sent }) => sent)
    .filter(({ uuid, peer }) => uuid === held.uuid && peer !== holder)
    .filter(({ copying, error }) => copying === undefined && error === undefined)
    .some(({ lossS }) => lossS !== undefined && lossS * 1000 < ageMs);
}

/** Returns a handler that logs a failed clean-up, unless the work was only busy or cancelled. */
export const logTrouble =
  (host: Host) =>
  (error: unknown): void => {
    if (!['busy', 'cancelled'].includes(toErrorInfo(error).kind))
      host.log.warn({ error }, 'cannot tidy up after a replica; retrying');
  };
