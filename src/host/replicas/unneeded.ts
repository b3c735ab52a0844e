import { toErrorInfo } from '../../contract/errors.ts';
import { dayMs, minuteMs } from '../../util/units.ts';
import { type Host } from '../host.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { pollReplicas } from '../store/voters.ts';
import { momentOf } from './loss.ts';
import { type Held } from './records.ts';

/**
 * A replica that is younger than this counts as in use, so no other host is asked whether it was replaced.
 */
export const unusedMs = 10 * minuteMs;
const keptMs = 7 * dayMs;

/**
 * True if the VM has a newer replica on another host than `holder`, which stores this one. A seed (its
 * generation is empty) is kept for a week, in case the VM comes home. The replica of a VM that has left ESXi
 * is kept for a week too, and then counts as replaced even without a newer one.
 */
export async function isReplaced(host: Host, held: Held, holder: string): Promise<boolean> {
  const ageMs = host.clock.now() - (await momentOf(host, held)).at;
  if (ageMs < (held.generation === '' ? keptMs : unusedMs)) return false;
  const current = (await knownCopies(host)).get(held.uuid)?.current;
  const isLongOutdated =
    current !== undefined && current.id !== held.generation && host.clock.now() - current.at > keptMs;
  if (held.vmware !== undefined && isLongOutdated && ageMs > keptMs) return true;
  // The other replica must be complete, get its passes without an error, and lose less than this one.
  const { answers } = await pollReplicas(host);
  return [...answers.values()]
    .flatMap(({ sent }) => sent)
    .some(
      ({ uuid, peer, lossS, copying, error }) =>
        uuid === held.uuid &&
        peer !== holder &&
        (copying ?? error) === undefined &&
        lossS !== undefined &&
        lossS * 1000 < ageMs,
    );
}

/** Returns a handler that logs a failure of tidying up, unless the work was only busy or cancelled. */
export const logTrouble =
  (host: Host) =>
  (error: unknown): void => {
    if (!['busy', 'cancelled'].includes(toErrorInfo(error).kind))
      host.log.warn({ error }, 'cannot tidy up after a replica; retrying');
  };
